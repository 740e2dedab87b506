# Approves the requests with which workers renew their serving certificates. A node could impersonate
# another, or the API server, with a request of its own making, so only the one that keelson recorded for
# that node is approved. The including script defines `kube`.
#
# Variables:
#   ANNOTATION      the Node's annotation with the expiry of the certificate that its kubelet serves
#   REQUEST_LABEL   marks these requests, with the expiry of the certificate to replace
#   REQUEST_PREFIX  with a Node's name, the ConfigMap that has its request

. ./lease.sh

# A worker restarts its kubelet when it gets the certificate, so the next has to wait for that. The request
# of a worker that has died meanwhile is garbage-collected after an hour.
approve_next_request() {
  list_requests | grep -q ' <none>$' || return 0
  take_lease || return 0
  list_requests >"$work/requests"
  next=
  while read -r name user signer replaces request state; do
    node=${user#system:node:}
    [ "$node" != "$user" ] && [ "$signer" = kubernetes.io/kubelet-serving ] || continue
    if [ "$state" = Approved ] && ! has_replaced "$node" "$replaces"; then
      echo "Waiting: Node $node has yet to load its new serving certificate"
      return 0
    fi
    if [ "$state" = '<none>' ] && [ -z "$next" ] && is_recorded "$node" "$request"; then next=$name; fi
  done <"$work/requests"
  [ -z "$next" ] || kube certificate approve "$next" || fail "cannot approve the signing request $next"
}

# Oldest first.
list_requests() {
  label=$(echo "$REQUEST_LABEL" | sed 's/\./\\./g')
  columns="A:.metadata.name,B:.spec.username,C:.spec.signerName,D:.metadata.labels.$label,E:.spec.request"
  kube get csr --selector "$REQUEST_LABEL" --sort-by .metadata.creationTimestamp --no-headers \
    --ignore-not-found -o "custom-columns=$columns,F:.status.conditions[*].type"
}

# has_replaced NODE EXPIRY: a Node that is gone does not hold up the others.
has_replaced() {
  template="{{index .metadata.annotations \"$ANNOTATION\"}}"
  ends=$(kube get node "$1" --ignore-not-found -o "go-template=$template") || return
  case $ends in
    '') ;;
    [0-9]*) [ "$(date -d "$ends" +%s)" != "$2" ] ;;
    *) return 1 ;;
  esac
}

# is_recorded NODE REQUEST
is_recorded() {
  [ "$(kube get configmap "$REQUEST_PREFIX$1" -o 'jsonpath={.data.request}')" = "$2" ] && return
  echo "Not approving a request of Node $1: it differs from the one that keelson recorded" >&2
  return 1
}
