// Merges the sources of settings, and reports values that would otherwise select other masters or another database unnoticed.

import { bareText } from "./quotes";

const MASTERS = ["REDLOCK_NODES", "REDLOCK_NODES_FILE", "REDLOCK_CLUSTERS", "REDLOCK_CLUSTERS_FILE"];
/** The settings that select masters or a database. Those in one group are alternatives. */
const GROUPS = [
  MASTERS,
  ["REDLOCK_DATABASE_URL", "REDLOCK_DATABASE_URL_FILE"],
  ["REDLOCK_DATA_DIR"],
  ["REDLOCK_CONSOLE_URL"],
];
export const TARGET_SETTINGS = GROUPS.flat();
export const COMMAND_LINE = "the command line";
export const ENVIRONMENT = "the environment";

interface Layer {
  readonly source: string;
  readonly settings: readonly (readonly [string, string])[];
}

interface Merged {
  readonly values: Map<string, string>;
  readonly sources: Map<string, string>;
  readonly errors: string[];
  readonly warnings: string[];
}

/** @param layers highest precedence first */
export function mergeSources(layers: readonly Layer[]): Merged {
  const values = new Map<string, string>();
  const sources = new Map<string, string>();
  const empty: { name: string; source: string; unset: string[] }[] = [];
  for (const { source, settings } of layers) {
    const hasMastersOption = MASTERS.some((name) => sources.get(name) === COMMAND_LINE);
    const isOverridden = (name: string) =>
      (hasMastersOption && MASTERS.includes(name)) ||
      // A secret can be set as NAME or as NAME_FILE. Either of them takes precedence over both in a later source.
      [name, `${name}_FILE`, name.replace(/_FILE$/, "")].some((form) => sources.has(form));
    const effective = settings.filter(([name]) => !isOverridden(name));
    for (const [name, value] of effective.filter(([, value]) => value.trim() !== "")) {
      values.set(name, value);
      sources.set(name, source);
    }
    for (const [name, value] of effective) {
      const group = name === "REDLOCK_ENV_FILE" ? TARGET_SETTINGS : GROUPS.find((names) => names.includes(name));
      if (group === undefined || bareText(value) !== "") continue;
      const unset = group.filter((each) => bareText(values.get(each) ?? "") === "");
      if (name === "REDLOCK_ENV_FILE" || unset.length === group.length) empty.push({ name, source, unset });
    }
  }
  const errors: string[] = [];
  const warnings: string[] = [];
  // An empty value is often an unset shell variable, so what a later source names may not be what the user meant.
  for (const { name, source, unset } of empty) {
    const fallback = unset.find((each) => bareText(values.get(each) ?? "") !== "");
    const problem = `${name} is empty in ${source}`;
    if (source === COMMAND_LINE) errors.push(`${problem}: give the option a value.`);
    else if (fallback === undefined) warnings.push(`${problem}, so the default applies.`);
    else errors.push(`${problem}, but ${sources.get(fallback)} sets ${fallback}. Give ${name} a value, or unset it.`);
  }
  if (
    sources.get("REDLOCK_NODES") === COMMAND_LINE &&
    /(^|,)\s*(,\s*[a-z]+:\/\/|$)/i.test(values.get("REDLOCK_NODES") ?? "")
  )
    warnings.push("--nodes has an empty entry. A missing node changes the quorum.");
  return { values, sources, errors, warnings };
}
