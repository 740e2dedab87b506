# Backs up each volume to its restic repository. The parameters are the paths to exclude.
# Environment: VOLUMES, KEEP

. ./repository.sh

# A volume shares a repository only with the backups that were there when it was restored. So a new volume
# never becomes the latest backup, and a copy gives way to an original that still runs. IDs sort by age.
check_history() {
  other=$(list_backups | jq -r --arg id "$id" --arg inherited "$(recorded inherited)" '
    any(.hostname == $id) as $is_established
    | map(select(.hostname != $id and (.id[:8] | inside($inherited) | not)))
    | map(select(.hostname < $id or ($is_established | not)))
    | last | .time // empty')
  [ -z "$other" ] || fail "the folder has backups of another volume, the latest from $other" \
    "To get that data back, set \`restore\`. To keep this volume's, set backup.folder to an unused folder"
}

back_up() {
  lock_volume
  ! is_half_restored || fail "a restore was interrupted" \
    "Deploy the app with \`restore\`, which finishes it and deletes the files written since"
  id=$(recorded id)
  ensure_repository
  check_history
  if ! has_data; then
    echo "Volume \"$volume\" has no files, so its backups stay as they are"
    return
  fi
  if [ -z "$id" ]; then
    id=$(date -u +%Y%m%dT%H%M%SZ)-$(head -c 4 /dev/urandom | od -A n -t x1 | tr -d ' ')
    write_record "id $id"
  fi
  # Removes only the locks that a killed run left more than 30 minutes ago.
  restic unlock
  take_snapshot "$@"
  # The ID stands for the host, so this never deletes the backups of an earlier volume.
  restic forget --tag keelson --host "$id" --group-by host --keep-last "$KEEP" --keep-daily "$KEEP" --prune
  restic check --with-cache
  latest=$(latest_own)
  check_owners "$latest"
}

take_snapshot() {
  result=0
  for path in lost+found $record $staging $replaced "$@"; do echo "$PWD/$path"; done |
    with_messages restic backup --tag keelson --host "$id" --exclude-file /dev/stdin . || result=$?
  [ $result = 3 ] || return $result
  if have_only_vanished; then
    echo "The files above were renamed or deleted during the backup, which has all other files"
    return
  fi
  # restic has stored a snapshot without these files, which a restore would take for the latest backup.
  latest=$(latest_own)
  restic forget "$latest"
  fail "restic could not read the files above" \
    "Set backup.user to their owner or to \"root\", or list them in backup.exclude"
}

# restic has one exit code for files that it may not read and for those that are gone when their turn comes.
have_only_vanished() {
  errors=$(grep '^error: ' "$messages") &&
    [ "$(printf '%s\n' "$errors" | grep -cv ': no such file or directory$')" = 0 ]
}

latest_own() {
  list_backups | jq -er --arg id "$id" 'map(select(.hostname == $id)) | last | .id'
}

# One volume's failure does not stop the others. Directly before `||`, a subshell would ignore `set -e`.
status=0
for volume in $VOLUMES; do
  (
    open_volume "back up" "$volume"
    back_up "$@"
  ) &
  wait $! || status=1
done
exit $status
