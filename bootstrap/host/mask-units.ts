import { flush } from "./flush.ts";
import { paths } from "./paths.ts";

/** Defines the shell function `off UNIT`, which stops and masks a unit. It is recorded first, so that a reset unmasks it. */
export const maskFunction = `mkdir -p -m 755 /etc/keelson
off() {
  f=/etc/systemd/system/$1
  [ "$f" -ef /dev/null ] && return
  printf '%s\\n' "$1" >>${paths.maskedUnits}
  ${flush(paths.maskedUnits)}
  systemctl stop "$1" || true
  [ ! -f "$f" ] || mv "$f" "$f.keelson"
  systemctl mask --quiet "$1"
}`;

/** For a reset: unmasks those units, reloads systemd, and starts what the next boot would start. */
export const unmaskUnits = `masked=$(cat ${paths.maskedUnits})
for unit in $masked; do
systemctl unmask --quiet "$unit"; [ ! -e "/etc/systemd/system/$unit.keelson" ] || mv "/etc/systemd/system/$unit.keelson" "/etc/systemd/system/$unit"
done
systemctl daemon-reload
for unit in $masked; do case $unit in
*.swap) systemctl start swap.target ;;
*) ! systemctl is-enabled --quiet "$unit" || systemctl start --no-block "$unit" ;;
esac; done`;
