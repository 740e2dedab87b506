import { contains, nthAddress, overlaps, parseCidr } from "../../../clusters/cidr.ts";

/** Whether the text is a CIDR block without host bits. */
export function isRange(range: unknown): boolean {
  return parseCidr(String(range)) !== undefined;
}

export function prefixLength(range: unknown): number {
  return Number(String(range).split("/")[1]);
}

export function inRange(range: unknown, address: unknown): boolean {
  const parsed = parseCidr(String(range));
  return parsed !== undefined && contains(parsed, String(address));
}

export function rangesOverlap(left: unknown, right: unknown): boolean {
  return overlaps(parseCidr(String(left))!, parseCidr(String(right))!);
}

export function isWithin(inner: unknown, outer: unknown): boolean {
  return rangesOverlap(inner, outer) && prefixLength(inner) >= prefixLength(outer);
}

/** The address of a range's gateway. */
export function firstAddress(range: unknown): string {
  return nthAddress(parseCidr(String(range))!, 1);
}

/** The lowest address of an IPv4 range that is not taken, from the offset `first` on. Undefined if there is none. */
export function freeAddress(range: unknown, taken: readonly unknown[], first = 1): string | undefined {
  const parsed = parseCidr(String(range))!;
  for (let index = first; index < 2 ** (32 - parsed[1]) - 1; index++)
    if (!taken.includes(nthAddress(parsed, index))) return nthAddress(parsed, index);
  return undefined;
}
