#!/bin/sh
# Builds dist/ before the package is packed or installed from git. To this script, pnpm's installation from git looks like
# a developer's `npm install`, so it builds unless it is certain that nobody needs the result.
set -eu
cd "$(dirname "$0")/../.."
root=$(pwd -P)
if [ "$(cd "${INIT_CWD:-/}" && pwd -P)" = "$root" ]; then
  # A checkout runs its sources.
  [ "${npm_command:-}" != ci ] || exit 0
  # npm installs the dependencies of a repository that it has fetched, and then calls again.
  [ -z "${_PACOTE_NO_PREPARE_:-}" ] || exit 0
fi
# The locked versions must be bundled. Yarn 1 installs others, and a new clone or a production install has none.
if [ ! -f node_modules/.package-lock.json ] || [ ! -d node_modules/esbuild ]; then
  # npm would inherit the options of the command that runs this script.
  npm ci --prefix "$root" --include=dev --include=optional --no-global --no-dry-run \
    --ignore-scripts --prefer-offline --loglevel=error >&2
fi
for own in "$root"/node_modules/node-*64/bin; do PATH="$own:$PATH"; done
fits='const [a, b] = process.versions.node.split("."); process.exit(a > 22 || (a == 22 && b >= 18) ? 0 : 1)'
if ! node -e "$fits"; then
  echo "Cannot build keelson with Node $(node --version): it needs Node 22.18 or later" >&2
  exit 1
fi
exec node scripts/build.ts
