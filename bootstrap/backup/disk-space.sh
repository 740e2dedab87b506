# Makes room for a snapshot of $size bytes in the host's folder. Other amounts are in KiB.
#
#   FOLDER

require_space() {
  [ "$(free_space)" -ge "$(needed_space)" ] ||
    fail "$FOLDER has $(($(free_space) / 1024)) MiB left, but a snapshot of $((size / 1048576)) MiB" \
      "needs $(($(needed_space) / 1024)) MiB: free up space on that disk"
}

# A new snapshot is worth more than an old one. The host gives up what exceeds retention, then what a
# destination also has, and then its oldest snapshots, which the destinations get first if they are up.
make_room() {
  rm -rf "$FOLDER/.new" "$FOLDER/.copy"
  size=$(database_size)
  if [ ! -d "$FOLDER" ] || [ -z "$size" ] || has_room; then return 0; fi
  prune place_0 "" "" || return
  elsewhere=$(for_each_destination list_place "")
  for old in $(expendable); do
    if has_room; then return 0; fi
    if echo "$elsewhere" | grep -qxF "$old"; then place_0 drop "$old"; fi
  done
  # The history stays if other files have filled the disk so far that no snapshot would replace it.
  [ $(($(free_space) + $(expendable_space))) -ge "$(needed_space)" ] || return 0
  for old in $(expendable); do
    if has_room; then return 0; fi
    for_each_destination hand_over "$old"
    place_0 drop "$old"
    echo "deleted $old from $FOLDER to make room"
  done
}

# Nothing is read back: on a full disk, ssh can truncate a download and still exit with 0, and the last copy
# would then be deleted as damaged.
hand_over() { copy_to "$@" upload; }

# The kubelet evicts pods below 15% of free space, so old snapshots must not fill a disk that far. A folder
# that takes less than a twentieth of the disk is not the cause.
has_room() {
  free=$(free_space)
  total=$(df -Pk "$FOLDER" | awk 'END { print $2 }')
  [ "$free" -ge "$(needed_space)" ] || return 1
  [ $((free - size / 1024)) -ge $((total * 15 / 100)) ] ||
    [ "$(du -sk "$FOLDER/" | cut -f 1)" -lt $((total / 20)) ]
}

# The snapshot, its test restore and the archive each take up to $size bytes, and 256 MiB must remain.
needed_space() { echo $((size * 3 / 1024 + 262144)); }

free_space() { df -Pk "$FOLDER" | awk 'END { print $4 }'; }

# The host's snapshots, oldest first, except the latest and those that are marked to stay.
expendable() {
  for file in $(place_0 list | own_snapshots | sed 1d | sort); do
    [ -e "$FOLDER/$file.keep" ] || echo "$file"
  done
}

expendable_space() {
  for file in $(expendable); do du -k "$FOLDER/$file"; done | awk '{ sum += $1 } END { printf "%.0f", sum }'
}
