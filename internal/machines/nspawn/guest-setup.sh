# Gives a machine the kernel interfaces and the address that a computer of its own would have.
#
#   ADDRESS, GATEWAY, MAC_ADDRESS
#   IPV6_ADDRESS, IPV6_GATEWAY  empty for a machine with only IPv4

for group in /sys/fs/cgroup/*; do
  if mountpoint -q "$group"; then mount -o remount,bind,rw "$group"; fi
done
mount -o remount,bind,rw /proc/sys
mount -o remount,bind,rw /sys
mount --make-rshared /
ip link set lo up
ip address replace "$ADDRESS/24" dev host0
ip link set host0 address "$MAC_ADDRESS" up
ip route replace default via "$GATEWAY"
if [ -n "$IPV6_ADDRESS" ]; then
  ip -6 address replace "$IPV6_ADDRESS/64" dev host0 nodad
  ip -6 route replace default via "$IPV6_GATEWAY"
fi
