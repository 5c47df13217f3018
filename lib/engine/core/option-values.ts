// Parsers for the values in `option-table.ts`. Each throws a TypeError or RangeError that names the option.

/** Longest `clientName` and `label`, in UTF-16 units. */
const TEXT_LENGTH_MAX = 200;

/** The options that already apply where an entry is called, by name. */
export type CurrentOptions = Readonly<Record<string, unknown>>;

export type Parser = (name: string, value: unknown, current: CurrentOptions) => unknown;

/** Rejects `Date.now() + 5000` and the like: 13 digits. `Number.MAX_SAFE_INTEGER` and Infinity still mean no limit. */
export function checkNoTimestamp(name: string, ms: number): void {
  const isTimestamp = ms >= 1e12 && ms < 1e13;
  if (!isTimestamp) return;
  throw new RangeError(
    `${name} is a duration in milliseconds, such as 5000, but got ${ms}, which looks like a timestamp`,
  );
}

export function numberFrom(least: number, most: number): Parser {
  return (name, value) => parseNumber(name, value, { least, most, isInteger: false });
}

/** Also accepts Infinity if that is `most`. */
export function integerFrom(least: number, most: number): Parser {
  return (name, value) => parseNumber(name, value, { least, most, isInteger: true });
}

interface Range {
  readonly least: number;
  readonly most: number;
  readonly isInteger: boolean;
}

function parseNumber(name: string, value: unknown, { least, most, isInteger }: Range): number {
  if (typeof value !== "number") throw new TypeError(`${name} must be a number, got ${typeof value}`);
  if (name.endsWith("Ms")) checkNoTimestamp(name, value);
  const isWhole = !isInteger || Number.isInteger(value) || value === Number.POSITIVE_INFINITY;
  if (value >= least && value <= most && isWhole) return value;
  throw new RangeError(
    `${name} must be ${isInteger ? "an integer" : "a number"} from ${least} to ${most}, got ${value}`,
  );
}

export function parseFlag(name: string, value: unknown): boolean {
  if (typeof value === "boolean") return value;
  throw new TypeError(`${name} must be true or false, got ${typeof value}`);
}

/** A label often comes from job data, so a missing, numeric or long one must not fail the acquire. */
export function parseLabel(name: string, value: unknown): string | undefined {
  if (value === null || value === "") return undefined;
  if (typeof value === "number" || typeof value === "bigint") return parseLabel(name, String(value));
  if (typeof value !== "string") throw new TypeError(`${name} must be a string, got ${typeof value}`);
  if (value.length <= TEXT_LENGTH_MAX) return value;
  return `${value.slice(0, TEXT_LENGTH_MAX - 1).replace(/[\uD800-\uDBFF]$/, "")}…`;
}

export function parseIntent(name: string, value: unknown): string {
  if (value === "leader" || value === "expire") return value;
  throw new TypeError(`${name} must be "leader" or "expire", got ${typeof value === "string" ? value : typeof value}`);
}

export function parseClientName(name: string, value: unknown): string {
  if (typeof value !== "string") throw new TypeError(`${name} must be a string, got ${typeof value}`);
  if (value.length >= 1 && value.length <= TEXT_LENGTH_MAX) return value;
  throw new RangeError(`${name} must have 1 to ${TEXT_LENGTH_MAX} characters, got ${value.length}`);
}

/** Does not use `instanceof`, so that a polyfill or a signal from another realm is accepted. */
export function parseSignal(name: string, value: unknown): unknown {
  if (typeof Object(value).addEventListener === "function") return value;
  throw new TypeError(`${name} must be an AbortSignal, got ${typeof value}`);
}

export function parseCallback(name: string, value: unknown): unknown {
  if (typeof value === "function") return value;
  throw new TypeError(`${name} must be a function, got ${typeof value}`);
}

/** The guard's own options have their own rows. */
export function parseGuard(name: string, value: unknown): unknown {
  if (typeof value === "object" && value !== null) return value;
  throw new TypeError(
    `${name} must be an object such as { mode: "full" }, got ${value === null ? null : typeof value}`,
  );
}

export function parseGuardMode(name: string, value: unknown): string {
  if (value === "auto" || value === "full" || value === "connection" || value === "off") return value;
  throw new TypeError(`${name} must be auto, full, connection, off, got ${value}`);
}
