#!/bin/bash
# shellcheck shell=bash
# Stages files from a server of /bundles, which is always reached directly. It follows place.sh.

. ./apt-helper.sh

# copy SHA256 FILE URL
copy() {
  if has "$1" "$2"; then return 0; fi
  get "$3" "$2" || exit 1
  if has "$1" "$2"; then return 0; fi
  rm -f "$2"
  echo "$3 has another checksum than $1" >&2
  exit 1
}

# get URL FILE: on a minimal host without curl, bash itself reads plain HTTP, which is fastest.
get() {
  if command -v curl >/dev/null; then
    curl -fsS --retry 3 --connect-timeout 10 -o "$2" "$1"
  elif [[ $1 == http://* ]]; then
    get_with_bash "$1" "$2"
  else
    apt_helper download-file "$1" "$2" >/dev/null
  fi
}

get_with_bash() {
  local rest=${1#http://} port=80 status line
  local host=${rest%%/*}
  if [[ $host == *:* ]]; then port=${host##*:} host=${host%:*}; fi
  exec 3<>"/dev/tcp/$host/$port" || return
  printf 'GET /%s HTTP/1.0\r\nHost: %s\r\n\r\n' "${rest#*/}" "$host" >&3 || return
  IFS= read -r status <&3 || return
  if [[ $status != *" 200"* ]]; then
    echo "$1: $status" >&2
    return 1
  fi
  while IFS= read -r line <&3; do [ -n "${line%?}" ] || break; done
  cat <&3 >"$2" || return
  exec 3>&-
}
