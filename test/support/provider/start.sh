#!/bin/sh
# Starts a variant of the provider: start.sh NAME ENTRY_POINT [ARGUMENT...]
# It is bundled like the real one, because Pulumi starts it several times per command.
set -eu
root=$(cd "$(dirname "$0")/../../.." && pwd)
bundle="$root/.keelson/provider/$1.mjs"
for own in "$root"/node_modules/node-*64/bin; do node="$own/node"; done
NODE_COMPILE_CACHE="${NODE_COMPILE_CACHE:-$root/.keelson/compile-cache}"
export NODE_COMPILE_CACHE
unset NODE_OPTIONS

if [ ! -f "$bundle" ] || [ -n "$(find "$root" -mindepth 1 \( -name node_modules -o -name '.*' \) -prune -o \
  \( -name '*.ts' -o -name '*.json' \) -newer "$bundle" -print | head -n 1)" ]; then
  "$node" "$root/stacks/provider/build.ts" "$1" "$2" >&2
fi
shift 2
exec "$node" "$bundle" "$@"
