// The output of `config`.

import type { EnvironmentResult } from "./config";
import { fieldName } from "./names";
import type { Settings } from "./sources";

interface ListedSetting {
  readonly name: string;
  /** Secrets are masked. */
  readonly value: string;
  /** "the command line", "the environment", a file, "REDLOCK_CLUSTERS" or "default". */
  readonly source: string;
  readonly cluster?: string;
}

/** Every setting in effect, with its source. */
export function listSettings({ displayed, sources }: Settings): ListedSetting[] {
  return displayed.map(({ isInEntry, ...row }) => ({
    ...row,
    source: isInEntry ? "REDLOCK_CLUSTERS" : (sources.get(row.name) ?? sources.get(`${row.name}_FILE`) ?? "default"),
  }));
}

/** Every setting in effect as `NAME=value`. */
export function maskedLines({ config, displayed }: EnvironmentResult): string[] {
  const clusters = (config.clusters ?? []).flatMap(({ id, label }) => [
    `REDLOCK_CLUSTERS: ${id} (${label})`,
    ...displayed
      .filter(({ cluster }) => cluster === id)
      .map(({ name, value }) => `  ${id}: ${fieldName(name)}=${value}`),
  ]);
  return [
    ...clusters,
    ...displayed.filter(({ cluster }) => cluster === undefined).map(({ name, value }) => `${name}=${value}`),
  ];
}

/** `maskedLines`, followed by a comment for each source. */
export function settingsLines(settings: Settings): string[] {
  const sources = new Map(settings.sources);
  for (const { name, cluster, isInEntry } of settings.displayed)
    if (isInEntry) sources.set(`${cluster}.${fieldName(name)}`, "REDLOCK_CLUSTERS");
  const comments = [...new Set(sources.values())].map((source) => {
    const names = [...sources.keys()].filter((name) => sources.get(name) === source);
    return `# set in ${source}: ${names.join(", ")}`;
  });
  return [...maskedLines(settings), comments.length > 0 ? "# defaults, except:" : "# all defaults", ...comments];
}
