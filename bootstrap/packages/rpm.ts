import { paths } from "../host/paths.ts";

/**
 * Shell that sets `$recent` to the packages that rpm has recorded since keelson's installation began, dependencies included. rpm
 * does not flush their files.
 */
export const recentPackages = `recent=$(rpm -qa --qf '%{INSTALLTIME} %{NAME}\\n' | while read -r time name; do
[ "$name" = gpg-pubkey ] || [ "$time" -lt "$(stat -c %Y ${paths.installing})" ] || echo "$name"; done)`;
