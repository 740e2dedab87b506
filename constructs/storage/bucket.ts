// How a construct names the S3 bucket of its backups.
import { Chart } from "cdk8s";
import { satisfying, text } from "../../internal/validation/schema.ts";
import type { ConfigSource } from "../config/source.ts";
import type { Draft } from "../core/draft.ts";
import { isLate } from "../values/late.ts";

export const credentialKeys = {
  accessKeyId: "AWS_ACCESS_KEY_ID",
  secretAccessKey: "AWS_SECRET_ACCESS_KEY",
} as const;

// A URL can contain a password, so messages do not quote it.
const urlOf = (pattern: RegExp, expected: string): ReturnType<typeof satisfying> =>
  satisfying(expected, (url) => (isLate(url) ? !url.secret : typeof url === "string" && pattern.test(url)), {
    secret: true,
  });

export const bucketUrl = urlOf(
  /^s3:\/\/[a-z\d][a-z\d.-]+[a-z\d](\/\S*)?$/,
  'an S3 URL whose bucket name has at least three characters, such as "s3://backups/shop", or late()',
);
export const bucketFolder = text(/^\w[\w.-]*$/, 'a folder name without "/", such as "shop-db"');
export const bucketService = {
  endpoint: urlOf(/^https?:\/\/[^\s/@]+(\/\S*)?$/, "an http(s) URL without credentials, or late()"),
  region: text(/^[\w-]+$/, 'a region such as "eu-central-1"'),
};
export const restoreTime = satisfying('a time with its zone, such as "2026-12-01T10:00:00Z"', isTime);

/** Reports a Secret that lacks one of the keys, or that the construct's pods cannot read. */
export function checkSecretKeys(
  draft: Draft,
  fieldPath: string,
  secret: ConfigSource,
  needed: readonly string[],
): void {
  const own = Chart.of(draft.construct).namespace;
  const { objectName, keys, namespace = own } = secret;
  const missing = needed.filter((key) => keys?.includes(key) === false);
  if (missing.length > 0) {
    draft.report("config-unreadable", fieldPath, {
      message: `Secret "${objectName}" has no key ${missing.join(" and no key ")}`,
      fix: `Use a Secret with the key${needed.length > 1 ? "s" : ""} ${needed.join(" and ")}`,
    });
  }
  if (namespace === own) return;
  draft.report("config-unreadable", fieldPath, {
    message: `Secret "${objectName}" is in namespace "${String(namespace)}", but pods can read Secrets only from their own`,
    fix: "Create the Secret in a chart with this construct's namespace. To restore across namespaces, name it in from: { url, folder, credentials }",
  });
}

function isTime(value: unknown): boolean {
  const pattern = /^(\d{4}-\d\d-\d\d)T([01]\d|2[0-3]):\d\d:\d\d(\.\d{1,6})?(Z|[+-]\d\d:\d\d)$/;
  const [time, day = ""] = (typeof value === "string" ? pattern.exec(value) : null) ?? [];
  // Date accepts February 30.
  return time !== undefined && !Number.isNaN(Date.parse(time)) && new Date(day).toISOString().startsWith(day);
}
