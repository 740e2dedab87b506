import {
  anything,
  dependingOn,
  list,
  onDemand,
  oneOf,
  satisfying,
  text,
} from "../../../internal/validation/schema.ts";
import { isConfigSource, isConfigValue } from "../../config/source.ts";
import { check, integer, objectLiteral, someProperties } from "../../core/check.ts";
import type { Draft } from "../../core/draft.ts";
import { findUnresolvable } from "../../core/late-findings.ts";
import { checkSize } from "../../core/size.ts";
import {
  bucketFolder,
  bucketService,
  bucketUrl,
  checkSecretKeys,
  credentialKeys,
  restoreTime,
} from "../../storage/bucket.ts";
import { checkImage } from "../pod/check-image.ts";
import { isSchedule } from "../scheduled-job/schedule.ts";
import type { VolumeBackupProps } from "./props.ts";
import { type Restic, resticOf } from "./restic.ts";
import { restorePlanOf } from "./restore.ts";

/**
 * Validates `backup` and `restore`. `owner` has the construct's defaults, and `accessModes` are those of its claims.
 */
export function checkVolumeBackup(
  draft: Draft,
  props: VolumeBackupProps<unknown>,
  owner: Pick<Restic, "folder" | "user">,
  accessModes: readonly unknown[],
): void {
  const { backup } = props;
  if ((backup === undefined && props.restore === undefined) || !check(draft, "", props, schema)) return;
  const restore = restorePlanOf(owner, props, "");
  if (backup !== undefined) checkRestic(draft, "backup", resticOf(owner, backup));
  if (restore !== undefined && !draft.hasErrors && isLocated(draft, restore))
    checkRestic(draft, "restore", restore);
  if (
    backup !== undefined &&
    accessModes.some((mode) => mode === "ReadWriteOncePod" || mode === "ReadOnlyMany")
  ) {
    draft.report("invalid-value", "backup", {
      message:
        "the backup pod must mount the volume for writing while the app runs, which its access mode does not allow",
      fix: 'Use accessMode: "ReadWriteOnce" or "ReadWriteMany"',
    });
  }
  if (accessModes.length > 0) return;
  draft.report("invalid-value", backup === undefined ? "restore" : "backup", {
    message: "the service has no volumes of its own",
    fix: "Set backup and restore on the Volume that it mounts",
  });
}

function isLocated(draft: Draft, restore: Partial<Restic>): boolean {
  if (restore.url !== undefined && restore.credentials !== undefined && restore.password !== undefined)
    return true;
  draft.report("invalid-value", "restore", {
    message: "the location of the backups is incomplete",
    fix: "Set backup, or set restore: { from: { url, credentials, password } }",
  });
  return false;
}

function checkRestic(draft: Draft, property: "backup" | "restore", restic: Restic): void {
  const { image, resources, user, credentials, password, url, endpoint } = restic;
  const place = property === "backup" ? property : "restore.from";
  if (image !== undefined) checkImage(draft, `${property}.image`, image);
  if (resources !== undefined) checkSize(draft, `${property}.resources`, resources);
  findUnresolvable(draft, place, { [property === "backup" ? "to" : "url"]: url, endpoint });
  checkSecretKeys(draft, `${place}.credentials`, credentials, Object.values(credentialKeys));
  checkSecretKeys(draft, `${place}.password`, password.source, [password.key]);
  if (user !== undefined) return;
  draft.report("invalid-value", `${property}.user`, {
    message:
      "restic must run as the owner of the volume's files, which keelson cannot read from the app's image",
    fix: 'Set it to the app\'s UID and GID, such as "999:999". `kubectl exec <pod> -- id` prints them',
  });
}

const schema = onDemand(() => {
  const secrets = {
    credentials: satisfying(
      "a Secret, a SecretRef or a StoredSecret",
      (value) => isConfigSource(value) && value.kind === "secret",
      { secret: true },
    ),
    password: satisfying(
      'the key of a Secret, such as secret.value("RESTIC_PASSWORD")',
      (value) => isConfigValue(value) && value.source.kind === "secret",
      { secret: true },
    ),
  };
  const location = { ...bucketService, folder: bucketFolder };
  const user = satisfying(
    'a UID above 0, "UID:GID" or "root"',
    (value) =>
      ["string", "number"].includes(typeof value) && /^(root|[1-9]\d{0,8}(:\d{1,9})?)$/.test(String(value)),
  );
  const container = { user, image: anything, resources: anything };
  const request = objectLiteral(
    {},
    {
      ...container,
      from: objectLiteral({}, { url: bucketUrl, ...secrets, ...location }),
      at: restoreTime,
      overwrite: text(/^\w[\w .:-]{0,62}$/, 'a label that allows one overwrite, such as "2026-12-01"'),
    },
  );
  const backup = objectLiteral(
    { to: bucketUrl, ...secrets },
    {
      ...location,
      ...container,
      schedule: satisfying('a cron schedule such as "0 2 * * *" or "@hourly"', isSchedule),
      keep: integer(1, 1000),
      exclude: list(
        text(/^[^/\s$][^\n$]*$/, 'a path relative to the volume\'s root and without "$", such as "cache"'),
      ),
      dump: dumpSchema,
      nodes: anything,
      patch: objectLiteral(
        {},
        { container: anything, cronJob: anything, serviceAccount: anything, networkPolicy: anything },
      ),
    },
  );
  const restore = dependingOn<unknown>((value) => (typeof value === "string" ? oneOf("whenEmpty") : request));
  return someProperties({}, { backup, restore });
});

/** Without a command of its own, a dump would start the app's server and never complete. */
const dumpSchema = satisfying(
  'a container with a command or args, such as { command: ["bin/dump"] }',
  (value) => typeof value === "object" && value !== null && ("command" in value || "args" in value),
  { secret: true },
);
