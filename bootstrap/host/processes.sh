# Finds the processes of the host and its static pods.

# host_processes NAME: prints their IDs. Any pod can give a process any name, and a hosted control plane has
# the same ones, so only the host's network namespace counts. The kernel truncates names to 15 characters.
host_processes() {
  grep -lsx "$(printf %.15s "$1")" /proc/[0-9]*/comm | while read -r comm; do
    process=${comm%/comm}
    if [ "$process/ns/net" -ef /proc/self/ns/net ]; then echo "${process##*/}"; fi
  done
}
