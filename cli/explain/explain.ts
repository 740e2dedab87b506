import { readFile } from "node:fs/promises";
import { KeelsonError } from "../../errors.ts";
import { adviceFor } from "../doctor/cloud-refusals.ts";

/**
 * What the manual says about the code of an error or a finding. The package brings both pages.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT with codes that are like it
 */
export async function explain(code: string): Promise<string> {
  const [errors = "", findings = ""] = await Promise.all(
    ["errors", "findings"].map((page) => readFile(new URL(`../../docs/${page}.md`, import.meta.url), "utf8")),
  );
  const known = new Map([...errorsIn(errors), ...findingsIn(findings)]);
  const wanted = code.trim().toLowerCase().replaceAll("_", "-");
  const found = known.get(wanted) ?? known.get(`keelson-${wanted}`) ?? adviceFor(code);
  if (found !== undefined) return found;
  const parts = wanted.split("-").filter((part) => part !== "" && part !== "keelson");
  const alike = [...known.keys()].filter((each) => parts.some((part) => each.includes(part)));
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot explain "${code}": there is no such code`, {
    fix: `Give one of ${(alike.length > 0 ? alike : [...known.keys()]).map(spelled).join(", ")}`,
  });
}

type Explained = readonly (readonly [code: string, text: string])[];

/** Each error has a heading of its own. */
function errorsIn(page: string): Explained {
  return [...page.matchAll(/^## (KEELSON_\w+)\n([^]*?)(?=^## |$(?![^]))/gm)].map(
    ([, code = "", text = ""]) => [code.toLowerCase().replaceAll("_", "-"), text.trim()],
  );
}

/** Each finding is a row, below the heading that says what it stops. */
function findingsIn(page: string): Explained {
  const tables = page.matchAll(/^## (Errors|Errors that can be excused|Warnings)\n([^]*?)(?=^## )/gm);
  return [...tables].flatMap(([, heading = "", table = ""]) => {
    const severity = heading === "Warnings" ? "warning" : "error";
    const excuse = heading === "Errors" ? "" : "\nIt can be excused with a reason.";
    const rows = [...table.matchAll(/^\| `([a-z0-9-]+)` \| (.+) \|$/gm)];
    return rows.map(([, code = "", meaning = ""]) => [code, `${severity}: ${meaning}${excuse}`] as const);
  });
}

/** Errors are written in capitals. */
function spelled(code: string): string {
  return code.startsWith("keelson-") ? code.toUpperCase().replaceAll("-", "_") : code;
}
