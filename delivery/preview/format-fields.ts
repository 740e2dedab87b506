import { yamlText } from "../../internal/validation/yaml-text.ts";
import { type FieldChange, formatChanges } from "../diff.ts";

const longestInline = 80;
const contextLines = 2;
/** How far a comparison looks for the next common line, which keeps it linear. */
const lookahead = 200;

/** Formats changed fields. A text of several lines, or a long list, is compared line by line. Each line starts with a sign. */
export function formatFields(changes: readonly FieldChange[]): readonly string[] {
  return changes.flatMap((change) => {
    const { path, before, after } = change;
    if (!isLong(before) && !isLong(after)) return [formatChanges([change])];
    const sign = before === undefined ? "+" : after === undefined ? "-" : "~";
    return [`${sign} ${path}:`, ...withContext(diffLines(linesOf(before), linesOf(after)))];
  });
}

function isLong(value: unknown): boolean {
  if (typeof value === "string") return value.trimEnd().includes("\n");
  return typeof value === "object" && JSON.stringify(value).length > longestInline;
}

function linesOf(value: unknown): readonly string[] {
  if (value === undefined) return [];
  return (typeof value === "string" ? value : yamlText(value, { lineWidth: 0 }).trimEnd()).split("\n");
}

function diffLines(before: readonly string[], after: readonly string[]): readonly string[] {
  const distance = (lines: readonly string[], from: number, line: string | undefined): number => {
    const index = line === undefined ? -1 : lines.slice(from, from + lookahead).indexOf(line);
    return index === -1 ? Infinity : index;
  };
  const lines: string[] = [];
  for (let left = 0, right = 0; left < before.length || right < after.length;) {
    if (before[left] === after[right]) {
      lines.push(`|   ${before[left++] ?? ""}`);
      right++;
    } else if (
      left === before.length ||
      distance(after, right, before[left]) < distance(before, left, after[right])
    )
      lines.push(`+   ${after[right++] ?? ""}`);
    else lines.push(`-   ${before[left++] ?? ""}`);
  }
  return lines;
}

/** Replaces the unchanged lines that are far from any change with an ellipsis. */
function withContext(lines: readonly string[]): readonly string[] {
  const isShown = lines.map((_, index) =>
    lines
      .slice(Math.max(0, index - contextLines), index + contextLines + 1)
      .some((each) => !each.startsWith("|")),
  );
  return lines.flatMap((line, index) =>
    isShown[index] ? [line] : isShown[index - 1] === false ? [] : ["|   …"],
  );
}
