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
  remove $staging
  # Root fails on attributes that it lacks the capabilities to set, such as SELinux labels.
  # The flag exists since 0.18.
  case $(restic restore --help) in
    *--include-xattr*) set -- --include-xattr 'user.*' --include-xattr 'system.posix_acl_*' ;;
  esac
  restic restore --no-lock --target $staging "$@" "$chosen"
  sync -f .
  write_record "state clearing" "restored $request" ${OVERWRITE:+"overwrote $OVERWRITE"} \
    "inherited $(echo "$backups" | jq -r 'map(.id[:8]) | join(" ")')"
}

# Each step can be repeated, so the next start finishes what a killed one began.
replace_files() {
  if [ "$(recorded state)" = clearing ]; then
    for entry in ./* ./.[!.]* ./..?*; do
      case ${entry#./} in lost+found | "$record" | "$staging") ;; *) remove "$entry" ;; esac
    done
    sync -f .
    write_record "state moving"
  fi
  for entry in "$staging"/* "$staging"/.[!.]* "$staging"/..?*; do move_up "$entry"; done
  remove $staging
  sync -f .
  write_record "state done"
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
if is_settled; then exit 0; fi
lock_volume
if is_half_restored; then replace_files; fi
if is_settled; then exit 0; fi
if has_data && ! may_overwrite; then
  fail "the volume has data, and nothing was changed" \
    "To replace the data, set restore.overwrite to a new value, such as today's date. To keep it, remove \`restore\`"
fi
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
