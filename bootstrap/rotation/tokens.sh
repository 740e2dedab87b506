# Finds the service account tokens on a host that a former key signed. A projected volume may also hold tokens
# of other issuers, which no rotation changes.
#
#   FORMER_KEY_IDS  the `kid` of each former key
#   CNI_CONFIG_PATH, KUBELET_PATH, POD_LOGS_PATH

plugin_token=$CNI_CONFIG_PATH/calico-token

list_stale_tokens() {
  {
    pod_tokens
    ls "$plugin_token" 2>/dev/null
  } | while read -r token; do
    if is_stale "$token"; then echo "$token"; fi
  done
}

# Gives the CNI plugin its pod's new token, if there is one yet, and lists what is still stale.
renew_plugin_token() {
  if [ -e "$plugin_token" ] && is_stale "$plugin_token"; then
    pod_tokens | while read -r token; do
      if ! is_stale "$token" && is_of_canal "$token"; then
        (umask 077 && cat "$token" >"$plugin_token.new" && mv -f "$plugin_token.new" "$plugin_token")
        break
      fi
    done
  fi
  list_stale_tokens
}

pod_tokens() { grep -ls '^eyJ' "$KUBELET_PATH"/pods/*/volumes/kubernetes.io~projected/*/*; }

# Any pod can mount a file that claims to be Canal's token. The kubelet names log folders NAMESPACE_POD_UID.
is_of_canal() {
  below=${1#"$KUBELET_PATH"/pods/}
  ls -d "$POD_LOGS_PATH"/kube-system_canal-*_"${below%%/*}" >/dev/null 2>&1 &&
    has_text 2 "$1" ':kube-system:canal"'
}

is_stale() {
  for key_id in $FORMER_KEY_IDS; do
    if has_text 1 "$1" "\"kid\":\"$key_id\""; then return 0; fi
  done
  return 1
}

# has_text PART FILE TEXT: whether the header (1) or the claims (2) of a token contain a text.
has_text() {
  encoded=$(cut -d . -f "$1" <"$2" | tr '_-' '/+')
  case $(printf '%s===' "$encoded" | base64 -d 2>/dev/null) in
    *"$3"*) return 0 ;;
    *) return 1 ;;
  esac
}
