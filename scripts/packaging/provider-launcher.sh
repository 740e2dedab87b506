#!/bin/sh
# Starts keelson's provider with the first Node on the PATH that is new enough. Unlike the launcher in a
# checkout, this one never rebuilds the provider.
set -eu
here=$(dirname "$(readlink -f "$0")")
node=$(command -v node || true)
# Unlike a script, --version does not start Node's runtime.
case ${node:+$("$node" --version)} in
  "" | v?.* | v1?.* | v2[01].* | v22.?.* | v22.1[0-7].*)
    echo "Cannot start keelson's provider: Node 22.18 or later is not on the PATH" >&2
    exit 1
    ;;
  *) ;;
esac
export NODE_COMPILE_CACHE="${NODE_COMPILE_CACHE:-$here/../../../.keelson/compile-cache}"
unset NODE_OPTIONS
exec "$node" "$here/../main.js" "$@"
