import type { Runner } from "../../../internal/ssh/runner.ts";

const runc = "/usr/local/bin/runc";
const failures = "/run/failed-starts";

/**
 * Makes runc fail the first starts of containers with this name during `work`, as it does under load with cgroup v1.
 * Returns how many starts have failed.
 */
export async function withFailingStarts(
  runner: Runner,
  container: string,
  count: number,
  work: () => Promise<unknown>,
): Promise<number> {
  // containerd's shim reads runc's error from the log in the bundle.
  await runner.run(`set -e
: >${failures}
cat >${runc}.new <<'END'
#!/bin/sh
bundle=$(echo "$*" | sed -n 's/.* create --bundle \\([^ ]*\\).*/\\1/p')
if grep -qsF 'container-name":"${container}"' "$bundle/config.json" && [ "$(wc -l <${failures})" -lt ${count} ]; then
  echo >>${failures}
  echo '{"level":"error","msg":"runc create failed: unable to freeze"}' >>"$bundle/log.json"
  exit 1
fi
exec ${runc}.real "$@"
END
chmod 755 ${runc}.new
cp -a ${runc} ${runc}.real
mv ${runc}.new ${runc}`);
  try {
    await work();
  } finally {
    await runner.run(`cp -a ${runc}.real ${runc}.new && mv ${runc}.new ${runc}`);
  }
  return Number((await runner.run(`wc -l <${failures}`)).stdout);
}
