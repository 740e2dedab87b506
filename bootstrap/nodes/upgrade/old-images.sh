# Unpins old system images, and pins the kept ones, which an earlier upgrade may have unpinned. A pulled image
# also has a name with its digest, and stays pinned as long as any of its names is.
#
#   KEPT, OLD  the names of the images, separated by spaces
#   BINARIES_PATH

contains() {
  case " $1 " in
    *" $2 "*) return 0 ;;
    *) return 1 ;;
  esac
}

# digests_of NAMES
digests_of() {
  printf '%s\n' "$images" | while read -r name _ digest _; do
    ! contains "$1" "$name" || printf '%s ' "$digest"
  done
}

set_pin() {
  "$BINARIES_PATH/ctr" -n k8s.io images label "$1" "io.cri-containerd.pinned=$2" </dev/null >/dev/null
}

set -e
images=$("$BINARIES_PATH/ctr" -n k8s.io images list)
kept_digests=$(digests_of "$KEPT")
old_digests=$(digests_of "$OLD")
printf '%s\n' "$images" | while read -r name _ digest _; do
  if contains "$KEPT" "$name"; then
    set_pin "$name" pinned
  elif contains "$old_digests" "$digest" && ! contains "$kept_digests" "$digest"; then
    set_pin "$name" ""
  fi
done
