# Runs before restore.sh if a volume's backups used to be elsewhere. A location without backups is then more
# likely a mistake than a new start. Of a StatefulSet, only the first FORMER_PODS pods had any.
# Frozen: it is part of the pods of such apps, so a change restarts them.
# Environment: VOLUME, FORMER_LOCATION, FORMER_PODS

. ./repository.sh

is_new_pod() {
  [ -n "${FORMER_PODS:-}" ] && [ "${POD##*-}" -ge "$FORMER_PODS" ]
}

open_volume restore "$VOLUME"
if ! is_new_pod && ! has_data && [ -z "$(recorded id)$(recorded restored)" ]; then
  count=0
  if has_repository; then count=$(list_backups | jq length); fi
  [ "$count" != 0 ] || fail "there is no backup, but the volume used to be backed up to $FORMER_LOCATION" \
    "Correct backup.to, backup.endpoint and backup.folder. To start empty, deploy once without \`restore\`"
fi
