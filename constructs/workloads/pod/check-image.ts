import { show } from "../../core/check.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { Draft } from "../../core/draft.ts";
import { describeFindings } from "../../core/finding.ts";
import { findUnresolvable } from "../../core/late-findings.ts";
import { asString, isLate, type Late, lateChecked } from "../../values/late.ts";

const component = "[a-z0-9]+(?:(?:\\.|_{1,2}|-+)[a-z0-9]+)*";
const imagePattern = new RegExp(
  `^(?:[a-zA-Z0-9.-]+(?::\\d+)?/)?${component}(?:/${component})*` +
    "(?::(?<tag>\\w[\\w.-]{0,127}))?(?:@(?<digest>sha256:[a-f0-9]{64}))?$",
);

/**
 * Returns the value for an object's image field. A late image is validated once it is known, before any object gets it.
 * `checkMore` adds rules for it.
 */
export function checkedImage(
  { construct }: Draft,
  fieldPath: string,
  image: string | Late<string>,
  checkMore: (draft: Draft, image: string) => void = () => undefined,
): string {
  if (!isLate(image)) return image;
  const checked = lateChecked(image, (known) => {
    const draft = new Draft(construct);
    checkImage(draft, fieldPath, known ?? null);
    if (!draft.hasErrors) checkMore(draft, String(known));
    if (!draft.hasErrors) return;
    const findings = describeFindings(draft.findings.filter(({ excuse }) => excuse === undefined));
    throw new KeelsonError(
      "KEELSON_INVALID_CONSTRUCT",
      `Cannot deploy "${construct.node.path}": its late image is not valid\n${findings}`,
    );
  });
  return asString(checked);
}

/** Validates an image reference, and reports one that is not pinned to a tag or digest. */
export function checkImage(draft: Draft, fieldPath: string, image: unknown): void {
  if (isLate(image)) {
    checkLateImage(draft, fieldPath, image);
    return;
  }
  const match = typeof image === "string" ? imagePattern.exec(image) : null;
  if (typeof image !== "string" || match === null) {
    draft.report("invalid-value", fieldPath, {
      message: `${show(image)} is not a valid image reference`,
      fix: 'Use registry/repository:tag, such as "ghcr.io/acme/web:1.4.2". Wrap a Pulumi Output in late()',
    });
    return;
  }
  const { tag, digest } = match.groups ?? {};
  const unset = image.split(/[:/@]/).find((word) => ["undefined", "null", "NaN"].includes(word));
  if (unset !== undefined) {
    draft.report("variable-unset", fieldPath, {
      message: `image ${show(image)} contains "${unset}", probably from an unset variable`,
      fix: "Set the variable that the image reference is built from, or throw an error when it is missing",
    });
  }
  if (digest === undefined && (tag === undefined || tag === "latest")) {
    draft.report("image-unpinned", fieldPath, {
      message: `image ${show(image)} is not pinned, so it can change between pulls`,
      fix: "Use a tag other than latest, or a digest",
    });
  }
}

function checkLateImage(draft: Draft, fieldPath: string, image: Late<unknown>): void {
  findUnresolvable(draft, fieldPath, image);
  if (!image.secret) return;
  draft.report("late-secret-exposed", fieldPath, {
    message: "an image reference cannot be a secret, because anyone who can read the pod can see it",
    fix: "Use late(). If the Output is secret only because it depends on a password, use late(pulumi.unsecret(output))",
  });
}
