// The settings of one cluster, and REDLOCK_CLUSTERS, whose entries follow the same rules.

import { CLUSTER_ID } from "@/lib/contract";
import { withCommonFiles } from "./common-files";
import { isObject, readJsonList, shortText } from "./json";
import { FLAGS, fieldName, nearest } from "./names";
import { parseNodes } from "./node-urls";
import { type DisplayedSetting, displayTable, type ReadContext, readTable, readText, type Variables } from "./setting";
import { CLUSTER_SETTINGS } from "./table";

/** Id of the embedded nodes, or of those in `REDLOCK_NODES`. */
export const ONLY_CLUSTER = "main";

const CLUSTERS_MAX = 50;
const LABEL_MAX = 60;

interface NamedCluster {
  readonly config: ReturnType<typeof readCluster>["config"] & { id: string; label: string; nodes: readonly string[] };
  readonly displayed: DisplayedSetting[];
}

export function readCluster(env: Variables, context: ReadContext) {
  const { errors } = context;
  const { values, given } = readTable(CLUSTER_SETTINGS, env, {
    ...context,
    hasPassword: hasPasswordFile(env, context),
  });
  const nodes = withCommonFiles(values, errors);
  // The embedded nodes also demonstrate Drain, which needs the full guard.
  const guard = values.guard ?? (nodes === null ? "full" : "auto");
  const effective = { ...values, nodes, guard, showValues: values.showValues ?? nodes === null };
  // The files are now options of the URLs.
  const { passwordFile: _password, tlsCa: _ca, tlsCert: _cert, tlsKey: _key, ...settings } = effective;
  const { clockErrorMs, maxTtlMs } = settings;
  if (2 * clockErrorMs + 0.01 * maxTtlMs + 2 >= maxTtlMs) {
    errors.push(
      `REDLOCK_CLOCK_ERROR_MS is ${clockErrorMs}. Twice that is subtracted from every TTL, which leaves no validity even at the maximum of ` +
        `${maxTtlMs} ms (REDLOCK_MAX_TTL_MS).`,
    );
  }
  const config = {
    ...settings,
    nodeTimeoutMs: values.nodeTimeoutMs ?? 50,
    isNodeTimeoutFixed: given.has("nodeTimeoutMs"),
    refusesLongerTtl: given.has("maxTtlMs"),
    isGuardChosen: given.has("guard"),
  };
  return { config, displayed: displayTable(CLUSTER_SETTINGS, effective) };
}

function hasPasswordFile(env: Variables, context: ReadContext): boolean {
  return readText(CLUSTER_SETTINGS.passwordFile, env, { ...context, errors: [] }) !== null;
}

/** Cluster settings in `env` apply to the entries that do not set them. */
export function readClusters(text: string, env: Variables, context: ReadContext): NamedCluster[] {
  const { errors } = context;
  const addError = (sentence: string) => errors.push(`REDLOCK_CLUSTERS: ${sentence}`);
  if (env.REDLOCK_NODES || env.REDLOCK_NODES_FILE)
    addError("REDLOCK_NODES is also set. Move its nodes into an entry here, and unset it.");
  const options = { entriesMax: CLUSTERS_MAX, isSecret: true };
  const { list = [], problem, locate } = readJsonList(text, context, "REDLOCK_CLUSTERS", options);
  if (problem !== undefined) addError(problem);
  else if (list.length === 0) addError("the list is empty. Add an entry for each cluster, or unset it.");
  const ids = new Set<string>();
  return list.flatMap((entry, index) => {
    const at = (field?: string): string => locate?.(index, field) ?? "";
    if (!isObject(entry)) {
      addError(`entry ${index + 1}: must be an object: { … }.${at()}`);
      return [];
    }
    const { id, label = id, ...settings } = entry;
    if (typeof id !== "string" || !CLUSTER_ID.test(id)) {
      addError(
        `entry ${index + 1}: id must be a name of up to 32 letters, digits, dots, dashes or underscores.${at("id")}`,
      );
      return [];
    }
    if (ids.has(id)) addError(`the id ${id} is used twice.${at("id")}`);
    ids.add(id);
    const wrong = (shortText("label", LABEL_MAX).safeParse(label).error?.issues ?? []).map(({ message }) => message);
    const cluster = readEntry(id, String(label), settings, env, { ...context, errors: wrong });
    // What is wrong in the environment was said before.
    for (const sentence of wrong.filter((each) => !errors.includes(each)).map(named))
      addError(`${id}: ${sentence}${at(/^\w+/.exec(sentence)?.[0])}`);
    return [cluster];
  });
}

function readEntry(
  id: string,
  label: string,
  fields: Record<string, unknown>,
  env: Variables,
  context: ReadContext,
): NamedCluster {
  const { errors } = context;
  const known = Object.keys(CLUSTER_SETTINGS);
  const own: Record<string, string> = {};
  for (const [name, value] of Object.entries(fields)) {
    const variable = FLAGS.find((flag) => fieldName(flag.variable) === name)?.variable;
    if (variable === undefined) errors.push(`${name} is not a cluster setting. Did you mean ${nearest(name, known)}?`);
    else if (known.some((key) => name === key || name === `${key}File`)) own[variable] = textOf(value);
    else errors.push(`${name} applies to the whole console: set ${variable} in the environment instead.`);
  }
  const usesTls = /\b(rediss|sentinels):/i.test(
    parseNodes(readText(CLUSTER_SETTINGS.nodes, own, { ...context, errors: [] }) ?? "", {
      errors: [],
      hasPassword: hasPasswordFile({ ...env, ...own }, context),
    }).join(" "),
  );
  const inherited = Object.entries(env).filter(
    ([name]) => !name.startsWith("REDLOCK_NODES") && (usesTls || !name.startsWith("REDLOCK_TLS_")),
  );
  const { config, displayed } = readCluster({ ...Object.fromEntries(inherited), ...own }, context);
  if (config.nodes === null && !errors.some((error) => error.includes("REDLOCK_NODES")))
    errors.push('nodes is missing: list the node URLs, such as ["redis://10.0.0.1:6379#a", …].');
  return {
    config: { id, label, ...config, nodes: config.nodes ?? [] },
    displayed: displayed
      .filter(({ name }) => usesTls || !name.startsWith("REDLOCK_TLS_"))
      .map((row) => ({ ...row, cluster: id, isInEntry: row.name in own || `${row.name}_FILE` in own })),
  };
}

/** A value as it would be written in the environment. */
function textOf(value: unknown): string {
  if (typeof value === "string") return value;
  const isTexts = Array.isArray(value) && value.every((item) => typeof item === "string");
  // In quotes, an item may contain commas and spaces.
  return isTexts ? value.map((item) => `"${item.replaceAll('"', '\\"')}"`).join(" ") : JSON.stringify(value);
}

/** With the names that the entry has. */
function named(sentence: string): string {
  return sentence.replace(/\bREDLOCK_[A-Z_]+\b/g, fieldName);
}
