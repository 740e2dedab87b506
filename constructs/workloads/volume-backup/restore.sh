# Restores a volume, as the first init container of each pod that mounts it. It exits with 0 only if the app may start.
# Frozen: it is part of the pods of apps that have `restore`, so a change restarts them.
# Environment: VOLUME, WHEN_EMPTY, AT, OVERWRITE

. ./repository.sh

# A grep that fails prints no count.
may_overwrite() {
  [ -n "$OVERWRITE" ] && [ "$(record_lines | grep -cxF "overwrote $OVERWRITE")" = 0 ]
}

# The state is read last, because another pod records it before the first file appears.
is_settled() {
  if [ "$WHEN_EMPTY" = true ]; then
    has_data || [ -n "$(recorded id)$(recorded restored)" ] || return 1
  else
    [ "$(recorded restored)" = "$request" ] && ! may_overwrite || return 1
  fi
  ! is_half_restored
}

read_backups() {
  backups=[]
  if has_repository; then backups=$(list_backups); fi
  chosen=$(echo "$backups" |
    jq -r --arg at "$AT" 'map(select($at == "" or .time[:19] <= $at)) | last | .id[:8] // empty')
}

# The old files stay until all new ones are on the disk, so a failed download loses nothing.
download() {
  check_owners "$chosen"
  # Root fails on attributes that it lacks the capabilities to set, such as SELinux labels.
  # The flag exists since 0.18.
  case $(restic restore --help) in
    *--include-xattr*) set -- --include-xattr 'user.*' --include-xattr 'system.posix_acl_*' ;;
  esac
  restic restore --no-lock --target $staging "$@" "$chosen"
  sync -f .
  may_overwrite || each_entry remove_empty
  write_record "state clearing" "restored $request" ${OVERWRITE:+"overwrote $OVERWRITE"} \
    "inherited $(echo "$backups" | jq -r 'map(.id[:8]) | join(" ")')"
}

# Each step can be repeated, so the next start finishes what a killed one began.
replace_files() {
  if [ "$(recorded state)" = clearing ]; then
    each_entry remove
    sync -f .
    write_record "state moving"
  fi
  for entry in "$staging"/* "$staging"/.[!.]* "$staging"/..?*; do move_up "$entry"; done
  # This fails if the listing has missed a file.
  [ ! -e $staging ] || rmdir $staging
  sync -f .
  write_record "state done"
}

# each_entry COMMAND: runs it for each of the app's files and directories in the volume's root.
each_entry() {
  for entry in ./* ./.[!.]* ./..?*; do
    case ${entry#./} in lost+found | "$record" | "$staging") ;; *) "$1" "$entry" ;; esac
  done
}

# A listing can miss files after an I/O error, but rmdir cannot.
remove_empty() {
  [ -e "$1" ] || return 0
  if find "$1" -mindepth 1 -depth -type d -exec rmdir {} \; && rmdir "$1"; then return; fi
  remove $staging
  refuse_data
}

refuse_data() {
  fail "the volume has data, and nothing was changed" \
    "To replace the data, set restore.overwrite to a new value, such as today's date. To keep it, remove \`restore\`"
}

# A directory must be writable to be emptied or moved.
remove() {
  if [ -d "$1" ] && [ ! -L "$1" ]; then
    find "$1" -type d -user "$(id -u)" ! -perm -700 -exec chmod u+rwx {} \;
  fi
  rm -rf "$1"
}

move_up() {
  if [ -d "$1" ] && [ ! -L "$1" ] && [ ! -w "$1" ]; then
    chmod u+w "$1"
    mv "$1" .
    chmod u-w "./${1#*/}"
  elif [ -e "$1" ] || [ -L "$1" ]; then
    mv "$1" .
  fi
}

open_volume restore "$VOLUME"
request="$location ${AT:-latest}"
# Only the lock's read of the record can tell whether a download belongs to an unfinished restore.
if is_settled && [ ! -e $staging ]; then exit 0; fi
lock_volume
if is_half_restored; then replace_files; fi
remove $staging
if is_settled; then exit 0; fi
if has_data && ! may_overwrite; then refuse_data; fi
if [ "$WHEN_EMPTY" = true ]; then ensure_repository; fi
read_backups
if [ -z "$chosen" ] && [ "$WHEN_EMPTY" = true ]; then
  echo "There is no backup in $location, so the volume starts empty"
  exit 0
fi
[ -n "$chosen" ] || fail "there is no backup${AT:+ from ${AT}Z or earlier}" \
  "Check the bucket, the credentials, the folder and restore.at. To start without a backup, remove \`restore\`"
download
replace_files
echo "Restored backup $chosen"
