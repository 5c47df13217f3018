import { nearestName } from "./near-names";
import { ENTRIES, type Entry, type EntryName, OPTIONS, type Option } from "./option-table";
import type { CurrentOptions } from "./option-values";

/**
 * Reports an option that does not have the effect that the program asked for.
 *
 * @param id the same for each repetition of one mistake, whatever the value
 */
export type OptionWarner = (id: string, message: string) => void;

/** One run of `checkOptions`. */
interface Check {
  readonly entryName: EntryName;
  readonly entry: Entry;
  readonly current: CurrentOptions;
  readonly checked: Record<string, unknown>;
  warn(name: string, message: string): void;
}

const ROWS: ReadonlyMap<string, Option> = new Map(Object.entries(OPTIONS));

const SAFETY_NAMES = [...ROWS].filter(([, { belongsIn }]) => belongsIn !== undefined).map(([name]) => name);

const KEYS = [...new Set([...ROWS.keys()].map(keyOf))];

/** Values with which a safety option asks for nothing, so that ignoring it weakens nothing. */
const NO_DEMAND: readonly unknown[] = [null, false, 0, Number.POSITIVE_INFINITY];

/**
 * Checks the options of one entry against `OPTIONS`.
 *
 * @param current the options that already apply. Repeating one never warns, so one object can serve several entries.
 * @returns only the options that the entry uses, each with a valid value. One that is left out gets its default.
 * @throws RangeError or TypeError that names the option
 */
export function checkOptions<Given extends object>(
  entryName: EntryName,
  given: Given | undefined,
  warner: OptionWarner | undefined,
  current: object = {},
): Partial<Given> {
  const entry = ENTRIES[entryName];
  const warn = (name: string, message: string): void =>
    warner?.(`${entry.title} ${name}`, `Redlock options of ${entry.title}: ${message}`);
  if (given === undefined || (given === null && entry.acceptsNull)) return {};
  if (given === null) throw new TypeError(`the options of ${entry.title} must be an object, got null`);
  if (typeof given !== "object") {
    warn("", `they must be an object, got ${typeof given}. The defaults apply.`);
    return {};
  }

  const check: Check = { entryName, entry, current: current as CurrentOptions, checked: {}, warn };
  const values = given as CurrentOptions;
  const { requires, prefix = "" } = entry;
  if (requires !== undefined) ROWS.get(prefix + requires)?.parse(prefix + requires, values[requires], check.current);
  for (const name of listNames(values)) checkName(check, name, values[name]);
  return check.checked as Partial<Given>;
}

/** The property that holds an option: `mode` for `guard.mode`. */
function keyOf(name: string): string {
  return name.slice(name.indexOf(".") + 1);
}

/** With inherited ones. The table's names are probed, since neither a class's getter nor a proxy's property need be enumerable. */
function listNames(values: CurrentOptions): readonly string[] {
  const names: string[] = [];
  for (const name in values) names.push(name);
  for (const name of KEYS) if (values[name] !== undefined && !names.includes(name)) names.push(name);
  return names;
}

function checkName(check: Check, key: string, value: unknown): void {
  const { entryName, entry, current } = check;
  if (value === undefined && !entry.isClosed) return;
  const name = entry.prefix === undefined ? key : entry.prefix + key;
  const option = ROWS.get(name);
  if (option === undefined) rejectMisspelling(entry, key);
  if (value === undefined) return;
  const handling = option?.entries[entryName];

  if (option === undefined) {
    warnOfUnknown(check, name);
  } else if (handling === undefined) {
    warnOfIgnored(check, name, value, option);
  } else if (handling === "fixed") {
    if (value === current[name]) return;
    throw new TypeError(
      `${name} must be set for the engine, not for one call, got ${value} instead of ${current[name]}`,
    );
  } else if (handling === "unused") {
    warnOfIgnored(check, name, option.parse(name, value, current), option);
  } else {
    const parse = (entry.isCompat && option.parseInCompat) || option.parse;
    try {
      check.checked[key] = parse(name, value, current);
    } catch (error) {
      if (handling !== "lenient") throw error;
      const replacement = option.replace?.(value, current);
      if (replacement !== undefined) check.checked[key] = replacement;
      check.warn(name, `${(error as Error).message}. Using ${replacement ?? "the default"}.`);
    }
  }
}

function rejectMisspelling({ strictNames = [], prefix = "" }: Entry, key: string): void {
  const nearest = nearestName(key, strictNames);
  if (nearest !== null) throw new TypeError(`unknown setting ${prefix}${key}: did you mean ${prefix}${nearest}?`);
}

function warnOfUnknown({ entry, entryName, warn }: Check, name: string): void {
  const nearest = nearestName(name, SAFETY_NAMES, { includesShort: true });
  if (nearest !== null) {
    warn(name, `${name} is unknown and has no effect. Did you mean ${nearest}, in ${ROWS.get(nearest)?.belongsIn}?`);
  } else if (entry.isClosed) {
    const known = [...ROWS].filter(([, { entries }]) => entries[entryName] !== undefined).map(([each]) => each);
    warn(name, `${name} is unknown and has no effect. The options are ${known.join(" and ")}.`);
  }
}

function warnOfIgnored({ current, warn }: Check, name: string, value: unknown, { belongsIn }: Option): void {
  if (belongsIn === undefined || NO_DEMAND.includes(value) || value === current[name]) return;
  if (name === "guard" && isSameGuard(value, current.guard)) return;
  warn(name, `${name} has no effect here. It belongs in ${belongsIn}.`);
}

function isSameGuard(given: unknown, current: unknown): boolean {
  const [asked, used]: CurrentOptions[] = [Object(given), Object(current)];
  return asked?.mode === (used?.mode ?? "auto") && (asked.mode === "off" || asked.maxTtlMs === used?.maxTtlMs);
}
