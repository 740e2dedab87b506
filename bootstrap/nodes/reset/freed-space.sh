# Prints the size in KiB and the path of the large things that a reset deletes.
# The other folders of the kubelet are left out, because persistent volumes are mounted there.
#
# Variables:
#   CONTAINERD_DATA_PATH, KUBELET_PATH, SUMS_PATH, BINARIES_PATH  see paths.ts

du -skx "$CONTAINERD_DATA_PATH/" "$KUBELET_PATH"/pods/*/volumes/kubernetes.io~empty-dir
sed -n 's/^[^ ]* [^ ]* //p' "$SUMS_PATH" | grep -E "^$BINARIES_PATH/" |
  while IFS= read -r file; do du -k "$file"; done
