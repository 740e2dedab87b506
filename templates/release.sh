#!/bin/bash
# release.sh BRANCH [--approve]: takes the release through its waves, and keeps the lock on that branch.
# Ends with 10 if a wave waits for approval, otherwise as keelson fleet up does.
set -euo pipefail
branch=$1
shift
lock=fleet.lock.json
events=$(mktemp)

# The program is this commit's; what the clusters run is in the newest lock.
git fetch --quiet origin "$branch"
git checkout --quiet FETCH_HEAD -- $lock
status=0
npm run --silent up -- --json "$@" | tee "$events" || status=$?

# Also after a failure, and on top of what was merged meanwhile.
git fetch --quiet origin "$branch"
git reset --quiet FETCH_HEAD
if ! git diff --quiet -- $lock; then
  git -c user.name=keelson -c user.email=keelson@localhost commit --quiet -m "Record what the fleet runs [skip ci]" -- $lock
  git push --quiet origin "HEAD:refs/heads/$branch"
fi
if [ $status = 2 ] && grep -q '"type":"approval"' "$events"; then exit 10; fi
exit $status
