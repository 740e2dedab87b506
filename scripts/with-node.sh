#!/bin/sh
# Runs a script with this repository's own Node, after installing the locked dependencies if they are missing or old.
set -eu
root=$(cd "$(dirname "$0")/.." && pwd)
cd "$root"
stamp=node_modules/.keelson-lock
lock=.keelson/install.lock

installed() {
  cmp -s package-lock.json "$stamp" 2>/dev/null
}

# Two installations at once would each delete what the other one has unpacked.
take_lock() {
  mkdir -p .keelson
  deadline=$(($(date +%s) + 3600))
  reported=
  # A symbolic link appears at once with its content, the owner.
  until ln -s "pid-$$" "$lock" 2>/dev/null; do
    sleep 1
    owner=$(readlink "$lock" || true)
    if [ -n "$owner" ] && ! kill -0 "${owner#pid-}" 2>/dev/null; then
      rm -f "$lock"
    elif [ "$(date +%s)" -gt "$deadline" ]; then
      echo "Cannot install npm dependencies: the lock \"$root/$lock\" has been held for an hour" >&2
      echo "Stop the other installation. If none is running, remove that file" >&2
      exit 1
    elif [ -n "$owner" ] && [ "$owner" != "$reported" ]; then
      echo "Waiting for process ${owner#pid-} to install npm dependencies. Its lock is \"$root/$lock\"" >&2
      reported=$owner
    fi
  done
  trap 'rm -f "$lock"' EXIT
  trap 'exit 130' INT TERM
}

if ! installed; then
  take_lock
  if ! installed; then
    echo "Installing npm dependencies" >&2
    INIT_CWD="$root" npm ci --no-fund --no-audit --loglevel=error >&2
    cp package-lock.json "$stamp"
  fi
  rm -f "$lock"
  trap - EXIT INT TERM
fi
# npm installs only the Node package that fits this computer (scripts/node/package.json).
for own in "$root"/node_modules/node-*64/bin; do PATH="$own:$root/node_modules/.bin:$PATH"; done
# Compiling the sources once is half of a start.
NODE_COMPILE_CACHE="${NODE_COMPILE_CACHE:-$root/.keelson/compile-cache}"
export PATH NODE_COMPILE_CACHE
exec node "$@"
