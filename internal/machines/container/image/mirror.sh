# Serves a fleet its packages and bundles, and forwards its DNS queries to the engine's server.

set -eu
dnsmasq --conf-file=/dev/null --no-hosts
exec busybox httpd -f -h /srv/mirror
