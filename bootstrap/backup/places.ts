import { createHash } from "node:crypto";
import type { CompleteBackup, S3Place, SshPlace } from "../../clusters/settings/backup.ts";
import { command, quote } from "../../remote/quote.ts";
import { paths } from "../host/paths.ts";
import type { WantedFile } from "../host/view.ts";

type Place = CompleteBackup["copies"][number];

/** What a place is called in messages; it holds no secret. Pure. */
export function nameOf(place: Place): string {
  if ("s3" in place) return `s3://${[place.s3.bucket, place.s3.prefix].filter(Boolean).join("/")}`;
  const { user = "root", address, folder } = place.ssh;
  return `${user}@${address}:${folder}`;
}

/**
 * The file with which a host reaches the places where copies of snapshots go: a shell function for each, `place_1` and so on, which is told
 * `put FILE NAME`, `get NAME FILE`, `list` or `drop NAME`. It stands on the functions of `hmac`. Pure.
 */
export function placesFile(places: readonly Place[], folder: string): WantedFile {
  const functions = places.map((place, index) => {
    const body = "s3" in place ? s3Function(place.s3) : sshFunction(place.ssh);
    return `place_${String(index + 1)}() {\n${body}\n}\n`;
  });
  return { path: `${folder}/places`, content: `umask 077\n${s3Request}\n${functions.join("")}`, mode: 0o600 };
}

/** ssh takes a key from a file alone. What comes half must not be taken for a snapshot. */
function sshFunction({ address, port = 22, user = "root", folder, hostKey, privateKey }: SshPlace): string {
  const options = ["BatchMode=yes", "IdentitiesOnly=yes", "StrictHostKeyChecking=yes", "ConnectTimeout=20"];
  const known = port === 22 ? address : `[${address}]:${String(port)}`;
  const ssh = command`ssh -p ${port} ${options.flatMap((option) => ["-o", option])}`;
  return `keys=$(mktemp -d ${paths.run}/ssh.XXXXXX) || return
printf '%s\\n' ${quote(privateKey.trimEnd())} >"$keys/id"
printf '%s\\n' ${quote(`${known} ${hostKey.trim()}`)} >"$keys/known"
to() { ${ssh} -i "$keys/id" -o UserKnownHostsFile="$keys/known" ${quote(`${user}@${address}`)} "$1"; }
case $1 in
put) to "umask 077; mkdir -p ${folder} && cat >${folder}/.$3 && { sync ${folder}/.$3 2>/dev/null || true; } && mv ${folder}/.$3 ${folder}/$3" <"$2" ;;
get) to "cat ${folder}/$2" >"$3" ;;
list) to "ls ${folder} 2>/dev/null || true" </dev/null ;;
drop) to "rm -f ${folder}/$2" </dev/null ;;
esac
set -- $?
rm -rf "$keys"
return "$1"`;
}

function s3Function({ bucket, prefix = "", region = "us-east-1", endpoint, ...access }: S3Place): string {
  const amazon = `https://${bucket.includes(".") ? "" : `${bucket}.`}s3.${region}.amazonaws.com`;
  const { protocol, host } = new URL(endpoint ?? amazon);
  const base = endpoint === undefined && !bucket.includes(".") ? "" : `/${bucket}`;
  const start = prefix === "" ? "" : `${prefix}/`;
  const settings = Object.entries({
    s3_scheme: protocol,
    s3_host: host,
    s3_base: base,
    s3_region: region,
    s3_id: access.accessKeyId,
    s3_key: hmacKey(`AWS4${access.secretAccessKey}`),
  }).map(([name, value]) => `${name}=${quote(value)}`);
  return `${settings.join(" ")}
case $1 in
put) s3 PUT "${start}$3" "" "$2" ;;
get) s3 GET "${start}$2" "" "" >"$3" ;;
list) s3 GET "" "list-type=2&prefix=${encodeURIComponent(start)}" "" | grep -o '<Key>[^<]*' | sed 's/.*[>/]//' ;;
drop) s3 DELETE "${start}$2" "" "" ;;
esac`;
}

/** A key that is longer than a block of SHA-256 is replaced by its digest. */
function hmacKey(text: string): string {
  const key = Buffer.from(text);
  return (key.length > 64 ? createHash("sha256").update(key).digest() : key).toString("hex");
}

/**
 * A request to a bucket, signed by AWS's Signature Version 4 with its content: method, name, query, file. curl signs by itself since 7.75, but
 * what it uploads only since 7.87, which distributions in use lack.
 */
const s3Request = `s3() {
time=$(date -u +%Y%m%dT%H%M%SZ)
scope=\${time%T*}/$s3_region/s3/aws4_request
sum=$(if [ -n "$4" ]; then cat "$4"; fi | digest | hex)
request=$(printf '%s\\n' "$1" "$s3_base/$2" "$3" "host:$s3_host" "x-amz-content-sha256:$sum" "x-amz-date:$time" "" "host;x-amz-content-sha256;x-amz-date" "$sum")
signing=$s3_key
for part in "\${time%T*}" "$s3_region" s3 aws4_request; do signing=$(printf %s "$part" | hmac "$signing" | hex); done
signature=$(printf '%s\\n%s\\n%s\\n%s' AWS4-HMAC-SHA256 "$time" "$scope" "$(printf %s "$request" | digest | hex)" | hmac "$signing" | hex)
{
printf 'header = "%s"\\n' "x-amz-date: $time" "x-amz-content-sha256: $sum" "Authorization: AWS4-HMAC-SHA256 Credential=$s3_id/$scope, SignedHeaders=host;x-amz-content-sha256;x-amz-date, Signature=$signature"
[ -z "$4" ] || printf 'upload-file = "%s"\\n' "$4"
} | curl --fail --silent --show-error --connect-timeout 20 --retry 3 --request "$1" --config - "$s3_scheme//$s3_host$s3_base/$2\${3:+?$3}"
}`;
