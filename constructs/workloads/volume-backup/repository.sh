# What backup.sh and restore.sh share. They run in restic's image, with BusyBox and jq.
# Frozen: it is part of the pods of apps that have `restore`, so a change restarts them.
# Environment: MOUNTS, BUCKET_URL, ENDPOINT, FOLDER, POD, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY
# Environment: RESTIC_CACHE_DIR

set -eu
# shellcheck disable=SC3040 # BusyBox has it
set -o pipefail

# The volume's own record, in lines of "key value" that are only ever appended. It is not part of any backup.
record=.keelson-backup
staging=.keelson-restore
replaced=.keelson-replaced
messages=$RESTIC_CACHE_DIR.messages

fail() {
  printf 'Cannot %s: %s\n  Fix: %s\n' "$task" "$1" "$2" >&2
  exit 1
}

# open_volume VERB NAME: enters the volume, and selects its repository. Each pod of a StatefulSet has its own.
open_volume() {
  cd "$MOUNTS/$2"
  location=${BUCKET_URL%/}/$FOLDER${POD:+/$2-${POD##*-}}
  task="$1 volume \"$2\" ($location)"
  export RESTIC_REPOSITORY="s3:${ENDPOINT%/}/${location#s3://}"
  # restic would look for other credentials, such as the node's.
  if [ -z "$AWS_ACCESS_KEY_ID" ] || [ -z "$AWS_SECRET_ACCESS_KEY" ]; then
    fail "the bucket's credentials are empty" "Set both keys in the Secret"
  fi
}

# Without the lock, an unreadable record looks empty. So only the lines that lock_volume has read may lead to a change.
record_lines() {
  printf '%s\n' "${locked_lines-$(cat $record 2>/dev/null)}"
}

recorded() {
  record_lines | sed -n "s/^$1 //p" | tail -n 1
}

write_record() {
  locked_lines=$(printf '%s\n' "$locked_lines" "$@")
  printf '%s\n' "$@" >>$record
  sync $record
}

# Holds until the process ends. The file is writable for the pods' fsGroup, so that `user` can change.
# An empty one is removed again, because some databases initialize only an empty directory.
lock_volume() {
  until [ $record -ef /proc/self/fd/9 ]; do
    (umask 002 && : >>$record)
    exec 9>>$record
    flock -n 9 || { echo "Waiting for another backup or restore of this volume" && flock 9; }
  done
  # The record exists now. A listing without it has ended at an I/O error, which BusyBox does not report.
  if ! locked_lines=$(cat $record) || [ -z "$(find . -maxdepth 1 -name $record)" ]; then
    fail "the volume or its file $record is unreadable, and nothing was changed" \
      "Check the volume's disk, and the permissions of that file"
  fi
  trap '[ -n "$locked_lines" ] || rm -f $record' EXIT
}

# Empty directories do not count, because the kubelet creates them for a subPath. An unreadable one does.
has_data() {
  [ -n "$(find . \( -path ./lost+found -o -path ./$record -o -path ./$staging -o -path ./$replaced \) -prune \
    -o ! -type d -print 2>&1 | head -n 1)" ]
}

is_half_restored() {
  case $(recorded state) in clearing | moving) return 0 ;; *) return 1 ;; esac
}

# Keeps a copy of a command's stderr. It is also shown at once, because restic retries for up to 15 minutes.
with_messages() {
  { "$@" 2>&1 >&3 | tee "$messages" >&2; } 3>&1
}

# Only a clear "no" means that there is no repository. restic has an exit code for that since 0.17.
has_repository() {
  with_messages restic cat config --no-lock >/dev/null && return
  case $?:$(cat "$messages") in 10:* | 1:*"specified key does not exist"*) return 1 ;; esac
  fail "restic cannot open the repository" "Check the endpoint, the credentials and the password"
}

# Some S3 servers answer an unknown access key with "not found". Only a write proves that there are no backups.
ensure_repository() {
  has_repository || restic init ||
    fail "restic cannot create the repository" "Check the bucket, the endpoint and the credentials"
}

# Prints a JSON array, the oldest first. The times are in UTC.
list_backups() {
  with_messages restic snapshots --no-lock --json --tag keelson | jq '. // [] | sort_by(.time)' || return
  # restic leaves out what it cannot read, and still exits with 0.
  ! grep -qE 'could not load snapshot|Ignoring "' "$messages" || fail "restic cannot read all backups" \
    "Check the bucket. If the snapshot above is damaged for good, delete its file from snapshots/"
}

# check_owners SNAPSHOT: without root, restic silently gives a restored file its own user or group.
# Directories of root are the kubelet's, for a subPath.
check_owners() {
  [ "$(id -u)" != 0 ] || return 0
  foreign=$(restic ls --no-lock --json "$1" | jq -r --argjson uid "$(id -u)" --arg groups " $(id -G) " '
    select(has("path") and (.type != "dir" or .uid != 0))
    | select(.uid != $uid or (" \(.gid) " | inside($groups) | not))
    | "\"\(.path)\" belongs to \(.uid):\(.gid)"' | sed -n 1p)
  [ -z "$foreign" ] || fail "$foreign, and a restore as $(id -u):$(id -g) cannot keep that owner" \
    "Set \`user\` in backup or restore to that UID:GID, or to \"root\" if the files have several owners"
}
