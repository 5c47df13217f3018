import type { KeyReading } from "@/lib/masters";

/**
 * What kind of string a key has, or the size of its collection. `long` is a string that is too long to be read, and
 * `tooLargeSize` the size of a collection whose elements are too large.
 */
export type ValueShape = "json" | "number" | "long" | number | { readonly tooLargeSize: number };

/** JSON is detected by the start and the end of a value alone, since the test runs for every key of a scan. */
const JSON_START = /^(?:\{\s*["}]|\[\s*(?:["{[\]]|(?:-?[\d.]+|true|false|null)\s*[,\]]))/;
const JSON_END = /[}\]]\s*$/;
const NUMBER = /^-?\d{1,19}(?:\.\d+)?$/;

/** Undefined for any other string, and for a collection of unknown size. */
export function findValueShape({ type, value, elements }: KeyReading): ValueShape | undefined {
  if (type !== "string") return elements?.isTooLarge ? { tooLargeSize: elements.size } : elements?.size;
  if (value === null) return "long";
  if (JSON_START.test(value) && JSON_END.test(value)) return "json";
  return NUMBER.test(value) ? "number" : undefined;
}
