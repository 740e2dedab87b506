/**
 * Shell functions for the bucket that the variables `s3_*` name. They need the functions of `hmac`.
 *
 * `s3 METHOD KEY QUERY UPLOAD OUTPUT [RANGE]` sends one request, signed with AWS Signature Version 4. curl can sign since 7.75, but an upload
 * only since 7.87, which supported distributions lack. Only a 2xx status is success: `curl --fail` would accept the redirect with which
 * S3 answers for a bucket in another region.
 *
 * `s3_list PREFIX` prints the last path segment of each key. PREFIX is percent-encoded.
 */
export const s3Client = String.raw`s3() {
command -v curl >/dev/null || { echo "curl is not installed on $(uname -n): install it" >&2; return 1; }
time=$(date -u +%Y%m%dT%H%M%SZ)
day=$(echo "$time" | cut -d T -f 1)
scope=$day/$s3_region/s3/aws4_request
sum=$(if [ -n "$4" ]; then cat "$4"; fi | digest | hex)
request=$(printf '%s\n' "$1" "$s3_base/$2" "$3" "host:$s3_host" "x-amz-content-sha256:$sum" "x-amz-date:$time" "" "host;x-amz-content-sha256;x-amz-date" "$sum")
signing=$s3_key
for part in "$day" "$s3_region" s3 aws4_request; do signing=$(printf %s "$part" | hmac "$signing" | hex); done
signature=$(printf '%s\n%s\n%s\n%s' AWS4-HMAC-SHA256 "$time" "$scope" "$(printf %s "$request" | digest | hex)" | hmac "$signing" | hex)
url=$s3_scheme//$s3_host$s3_base/$2
[ -z "$3" ] || url=$url?$3
: >"$5"
status=$({
printf 'header = "%s"\n' "x-amz-date: $time" "x-amz-content-sha256: $sum" "Authorization: AWS4-HMAC-SHA256 Credential=$s3_id/$scope, SignedHeaders=host;x-amz-content-sha256;x-amz-date, Signature=$signature"
[ -z "$4" ] || printf 'upload-file = "%s"\n' "$4"
[ $# -lt 6 ] || printf 'range = "%s"\n' "$6"
} | curl --silent --show-error --globoff --connect-timeout 20 --speed-limit 1 --speed-time 120 --retry 3 --request "$1" --config - --output "$5" --write-out '%{http_code}' "$url") || return
case $status in 2??) return ;; esac
code=$(xml_value Code "$5" | tr -cd A-Za-z0-9)
case $status$code in
3* | *AuthorizationHeaderMalformed) echo "the bucket answered $status $code: check that its region is $s3_region" ;;
*) echo "the bucket answered $status $code" ;;
esac >&2
return 1
}
xml_value() { tr '<' '\n' <"$2" | sed -n "s/^$1>//p" | sed 's/&lt;/</g; s/&gt;/>/g; s/&quot;/"/g; s/&amp;/\&/g'; }
percent_encode() { tr -d '\n' | od -An -v -tu1 | awk '{ for (i = 1; i <= NF; i++) { c = sprintf("%c", $i + 0); if (c ~ /[-A-Za-z0-9._~]/) printf "%s", c; else printf "%%%02X", $i } }'; }
s3_list() {
from=
while :; do
s3 GET "" "$from""list-type=2&prefix=$1" "" "$scratch/answer" || return
grep -q '<ListBucketResult' "$scratch/answer" || { echo "the answer to a listing is not from S3" >&2; return 1; }
xml_value Key "$scratch/answer" | sed 's|.*/||'
[ "$(xml_value IsTruncated "$scratch/answer")" = true ] || return 0
next="continuation-token=$(xml_value NextContinuationToken "$scratch/answer" | percent_encode)&"
case $next in "$from" | *'=&') echo "the listing is truncated and names no next page" >&2; return 1 ;; esac
from=$next
done
}`;
