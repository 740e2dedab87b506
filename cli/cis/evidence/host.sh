# Reads a host for the CIS controls. It changes nothing and prints no secret: flags and the words of the
# encryption configuration pass allowlists, and of PEM files only the certificates are printed.
#
#   PROC                 the folder /proc
#   PROCESS_NAMES        the processes to read
#   FLAG_NAMES           the only flags that are printed
#   ENCRYPTION_WORDS     the only words of an EncryptionConfiguration that are printed, separated by spaces
#   FILE_GROUPS          for each group of files, its name and its paths as quoted words
#   SERVING_CERTIFICATE  the kubelet's serving certificate

export LC_ALL=C

main() {
  eval "set -- $FILE_GROUPS"
  for group; do eval "print_file_group $group"; done
  section servingCertificate
  certificates "$SERVING_CERTIFICATE"
  found=
  own_network=$(readlink "$PROC/self/ns/net") || fail "the host's network namespace cannot be read"
  for name in $PROCESS_NAMES; do
    short_name=$(printf %.15s "$name")
    for process in "$PROC"/[0-9]*; do
      pid=${process##*/}
      read -r command_name <"$process/comm" && [ "$command_name" = "$short_name" ] || continue
      # Only the host's network namespace counts, so that a tenant's own etcd is not taken for the cluster's.
      [ "$(readlink "$PROC/$pid/ns/net")" = "$own_network" ] || continue
      print_process
      # A process that ended meanwhile would seem to have no flags, and so to use its defaults.
      [ -z "$(arguments)" ] || found="$found $name:$pid"
    done
  done
  section processes
  echo "${found# }"
  section end
}

print_file_group() {
  group=$1
  section "$group"
  shift
  for path; do
    [ -e "$path" ] || continue
    # The files that were read say nothing about the others.
    listing=$(find -H "$path" ! -xtype l -exec stat -L -c '%a %U:%G %f %n' {} +) &&
      printf '%s\n' "$listing" | clean || printf '\036!%s find %s\n' "$group" $?
  done
}

fail() {
  echo "$1" >&3
  exit 1
}

# The configuration formats that `document` prints have no field for a credential.
print_process() {
  # Flags that are missing would count as their defaults.
  if ! words=$({ [ "$name" != etcd ] || etcd_environment; } && arguments); then
    [ ! -e "$PROC/$pid/root" ] || fail "the flags of $name cannot be read"
  fi
  flags=$(printf '%s\n' "$words" | allowed_flags) || fail "the flags of $name cannot be read"
  section "$pid:flags"
  printf '%s\n' "$flags" | clean || fail "the flags of $name cannot be read"
  case $name in
    kube-apiserver) print_api_server ;;
    kube-scheduler) show document config ;;
    etcd)
      show modes data-dir
      show certificates trusted-ca-file
      ;;
    kubelet) print_kubelet ;;
    kube-proxy) print_kube_proxy ;;
  esac
}

print_api_server() {
  for each in authentication-config authorization-config audit-policy-file admission-control-config-file; do
    show document "$each"
  done
  show outline encryption-provider-config
  show certificates client-ca-file
  section "$pid:pod-security"
  admission=$(file_of admission-control-config-file)
  field path "$admission" | while read -r path; do
    file=$(beside "$admission" "$path")
    if field kind "$file" | grep -qx PodSecurityConfiguration; then document "$file"; fi
  done
}

print_kubelet() {
  show modes kubeconfig
  show modes config
  section "$pid:loaded-certificate"
  # The boot time is rounded down to a second.
  [ "$(($(start_time) + 1))" -ge "$(stat -L -c %Y "$SERVING_CERTIFICATE")" ] && echo yes
  config=$(file_of config)
  ca=$(file_of client-ca-file)
  [ -n "$(flag client-ca-file)" ] || ca=$(beside "$config" "$(field clientCAFile "$config")")
  section "$pid:client-ca-file"
  modes "$ca"
}

print_kube_proxy() {
  show document config
  file=$(file_of kubeconfig)
  [ -z "$(flag config)" ] || file=$(inside "$(field kubeconfig "$(file_of config)")")
  section "$pid:kubeconfig"
  # The kubelet creates ..data in the volumes that it fills from the API.
  [ -e "$(dirname "$file")/..data" ] || modes "$file"
}

section() { printf '\036%s\n' "$1"; }

# Keeps a file's content from starting a section.
clean() { tr -d '\036'; }

# show PRINTER FLAG: a section with the file that a flag names.
show() {
  section "$pid:$2"
  "$1" "$(file_of "$2")"
}

modes() { stat -L -c '%a %U:%G %f %n' "$@" | clean; }

certificates() { sed -n '/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p' "$1" | clean; }

document() { grep -v '^[[:space:]]*#' "$1" | clean; }

# Prints a file with an x in place of each word that is not allowed.
outline() {
  awk -v words=" $ENCRYPTION_WORDS " '{
    line = ""; rest = $0
    while (match(rest, /[^][ \t\r{},:#"\047]+/)) {
      word = substr(rest, RSTART, RLENGTH)
      line = line substr(rest, 1, RSTART - 1) (index(words, " " word " ") ? word : "x")
      rest = substr(rest, RSTART + RLENGTH)
    }
    print line rest
  }' "$1"
}

arguments() { tr '\n\0' ' \n' <"$PROC/$pid/cmdline"; }

# Prints etcd's environment variables as flags.
etcd_environment() {
  environment=$(tr '\n\0' ' \n' <"$PROC/$pid/environ") || return
  printf '%s\n' "$environment" |
    awk -F= '/^ETCD_[A-Z_]+=./ { print "--" tolower(substr($1, 6)) substr($0, length($1) + 1) }'
}

# Turns arguments, one per line, into `NAME=VALUE` for the allowed flags.
allowed_flags() {
  awk -v names=" $FLAG_NAMES " '
    function flush() { if (open != "") print open "=true"; open = "" }
    /^-./ {
      flush(); sub(/^--?/, "")
      at = index($0, "="); name = at ? substr($0, 1, at - 1) : $0; gsub(/_/, "-", name)
      if (name !~ / / && index(names, " " name " ")) { if (at) print name substr($0, at); else open = name }
      next
    }
    open != "" { print open "=" $0; open = "" }
    END { flush() }'
}

flag() { printf '%s\n' "$flags" | sed -n "s/^$1=//p" | tail -n 1; }

file_of() { inside "$(flag "$1")"; }

# Resolves a path as the process sees it, because a container may mount a file from any host path.
inside() {
  case $1 in
    '') echo /nonexistent/file ;;
    /*) printf '%s\n' "$PROC/$pid/root$1" ;;
    *) printf '%s\n' "$PROC/$pid/cwd/$1" ;;
  esac
}

# beside FILE PATH: resolves a path that a configuration file names.
beside() {
  case $2 in
    /* | '') inside "$2" ;;
    *) printf '%s\n' "$(dirname "$1")/$2" ;;
  esac
}

# field NAME FILE: prints the values of a field in YAML or JSON.
# shellcheck disable=SC2020 # Each of the three characters ends a line.
field() { document "$2" | tr ',{}' '\n\n\n' | tr -d '"\047\r' | sed -n "s/^[ -]*$1: *\([^ ]*\).*/\1/p"; }

start_time() {
  awk '
    $1 == "btime" { boot = $2 }
    /^[0-9]+ \(/ { sub(/.*\) /, ""); printf "%.0f\n", boot + $20 / 100 }' "$PROC/stat" "$PROC/$pid/stat"
}

# Without its tools the script would find no flags, and their defaults would be evaluated.
for tool in awk find grep readlink sed stat tr; do
  if ! command -v "$tool" >/dev/null; then
    echo "$tool is not installed" >&2
    exit 1
  fi
done
main 3>&2 2>/dev/null </dev/null
