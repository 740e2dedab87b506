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
  # A snapshot that keelson did not take may have these names, which belong to the volume.
  for name in lost+found $record $staging $replaced; do remove "$staging/$name"; done
  sync -f .
}

# Each attempt has its own, because the app may have created the same names again since the last one.
create_place_for_old_files() {
  mkdir -p $replaced
  aside=$(mktemp -d $replaced/XXXXXX)
}

# From this record on, the volume is unusable until replace_files has finished.
begin_replacement() {
  may_overwrite || each_entry remove_empty
  create_place_for_old_files
  trap '' TERM
  write_record "state clearing" "restored $request" ${OVERWRITE:+"overwrote $OVERWRITE"} \
    "inherited $(echo "$backups" | jq -r 'map(.id[:8]) | join(" ")')"
}

resume_replacement() {
  if [ "$(recorded state)" = clearing ]; then
    each_entry check_movable
    create_place_for_old_files
  fi
  trap '' TERM
  replace_files
}

# Only renames, so that it ends within a deleted pod's grace period: the next pod may have no `restore`.
# Each step can be repeated, so the next start finishes what a killed one began.
replace_files() {
  if [ "$(recorded state)" = clearing ]; then
    move_entries . "$aside"
    sync . "$aside"
    write_record "state moving"
  fi
  move_entries $staging .
  # This fails if the listing has missed a file.
  [ ! -e $staging ] || rmdir $staging
  sync -f .
  write_record "state done"
  stop_with_pod
}

# A container's first process ignores SIGTERM unless it has a handler. The shell runs that between two commands.
stop_with_pod() {
  trap 'exit 143' TERM
}

# A pattern without matches expands to itself.
is_app_entry() {
  case ${1##*/} in lost+found | "$record" | "$staging" | "$replaced") return 1 ;; esac
  [ -e "$1" ] || [ -L "$1" ]
}

# each_entry COMMAND: runs it for each of the app's files and directories in the volume's root.
each_entry() {
  for entry in ./* ./.[!.]* ./..?*; do
    if is_app_entry "$entry"; then "$1" "$entry"; fi
  done
}

# A listing can miss files after an I/O error, but rmdir cannot.
remove_empty() {
  if find "$1" -mindepth 1 -depth -type d -exec rmdir {} \; && rmdir "$1"; then return; fi
  remove $staging
  refuse_data
}

refuse_data() {
  fail "the volume has data, and nothing was changed" \
    "To replace the data, set restore.overwrite to a new value, such as today's date. To keep it, remove \`restore\`"
}

# A directory must be writable to be emptied or moved.
is_read_only_directory() {
  [ -d "$1" ] && [ ! -L "$1" ] && [ ! -w "$1" ]
}

# With the sticky bit, only the owner of an entry or of the directory may move it.
# shellcheck disable=SC3065,SC3067 # BusyBox has -k and -O
check_movable() {
  is_read_only_directory "$1" || { [ -k . ] && [ ! -O . ]; } || return 0
  case $(id -u) in 0 | "$(stat -c %u "$1")") return 0 ;; esac
  # The container runtime creates an empty directory, as root, for a mount inside the volume.
  rmdir "$1" 2>/dev/null || fail "\"${1#.}\" belongs to another user, so it cannot be replaced" \
    "Set \`user\` in restore to \"root\""
}

remove() {
  if [ -d "$1" ] && [ ! -L "$1" ]; then
    find "$1" -type d -user "$(id -u)" ! -perm -700 -exec chmod u+rwx {} \;
  fi
  rm -rf "$1"
}

remove_old_files() {
  remove $replaced || fail "the backup is restored, but some old files in $replaced cannot be deleted" \
    "Set \`user\` in restore to \"root\", or delete that directory yourself"
}

# move_entries FROM TO: in batches, because a process for each entry would take minutes in a large directory.
move_entries() {
  from=$1 to=$2
  set --
  for entry in "$from"/* "$from"/.[!.]* "$from"/..?*; do
    is_app_entry "$entry" || continue
    if is_read_only_directory "$entry"; then
      chmod u+w "$entry"
      mv "$entry" "$to"
      chmod u-w "$to/${entry##*/}"
    else
      set -- "$@" "$entry"
    fi
    if [ $# = 100 ]; then
      mv "$@" "$to"
      set --
    fi
  done
  [ $# = 0 ] || mv "$@" "$to"
}

stop_with_pod
open_volume restore "$VOLUME"
request="$location ${AT:-latest}"
# Only the lock's read of the record can tell whether a download belongs to an unfinished restore.
if is_settled && [ ! -e $staging ] && [ ! -e $replaced ]; then exit 0; fi
lock_volume
if is_half_restored; then resume_replacement; fi
remove $staging
remove_old_files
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
if may_overwrite; then each_entry check_movable; fi
download
begin_replacement
replace_files
echo "Restored backup $chosen"
remove_old_files
