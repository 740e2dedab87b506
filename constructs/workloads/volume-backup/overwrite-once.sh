# Runs before restore.sh if `restore.overwrite` is set. restore.sh takes a record that it cannot read for one without
# the label, and would replace the files again. So the consent stands only if the record is known to lack the label.
# Frozen: it is part of the pods of such apps, so a change restarts them.
# Environment: VOLUME, OVERWRITE

. ./repository.sh

# `test -e` cannot tell a missing file from an I/O error, but a listing of the folder can.
read_record() {
  names=$(ls -A) || return
  if has_line "$names" $record; then cat $record; fi
}

# has_line TEXT LINE: uses no other process, whose failure would look like a "no".
has_line() {
  newline='
'
  case $newline$1$newline in *"$newline$2$newline"*) return 0 ;; *) return 1 ;; esac
}

open_volume restore "$VOLUME"
lines=$(read_record) || fail "the record of its restores is unreadable, and nothing was changed" \
  "Check the volume's disk, and the permissions of $record. To start with the files as they are, remove \`restore\`"
if has_line "$lines" "overwrote $OVERWRITE"; then OVERWRITE=; fi
