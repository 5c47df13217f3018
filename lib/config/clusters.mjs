// REDLOCK_CLUSTERS: a JSON list of clusters. Their settings have the names of the environment variables in camelCase, and the same rules.
//
// [{ "id": "prod", "label": "Production", "nodes": ["redis://10.0.0.1:6379#a", …], "environment": "production", "maxTtlMs": 30000 }]

import { clusterLines, readClusterSettings } from "./cluster-settings.mjs";
import { NAMES, nearest } from "./environment-names.mjs";
import { isObject, readJsonList } from "./json-list.mjs";
import { readerOf } from "./typed-values.mjs";

const CLUSTERS_MAX = 50;
const LABEL_MAX = 60;
/** In addresses of pages, in options of commands, and as a label of metrics. */
const ID = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,31}$/;

/** The variable of each setting, by its name in camelCase. */
const VARIABLES = new Map(
  Object.entries(NAMES)
    .flatMap(([variable, { secret }]) => (secret ? [variable, `${variable}_FILE`] : [variable]))
    .map((variable) => [inCamelCase(variable), variable]),
);
const OF_CLUSTER = Object.keys(NAMES).filter((variable) => NAMES[variable].ofCluster);

/**
 * @param {Record<string, string | undefined>} env settings of a cluster in it apply to the clusters that do not set them
 * @param {import("./typed-values.mjs").Read} read
 * @param {(path: string) => string} readFile
 * @param {string[]} errors a sentence is added for each mistake
 * @returns {import("./environment.d.mts").NamedCluster[] | null} null when the setting is not set
 */
export function readClusters(env, read, readFile, errors) {
  const text = read("REDLOCK_CLUSTERS");
  if (text === null) return null;
  const addError = (sentence) => errors.push(`REDLOCK_CLUSTERS: ${sentence}`);
  if (env.REDLOCK_NODES || env.REDLOCK_NODES_FILE)
    addError("REDLOCK_NODES is set as well: make its masters an entry here, and unset it.");
  const { list = [], problem } = readJsonList(text, readFile, { entriesMax: CLUSTERS_MAX, isSecret: true });
  if (problem !== undefined) addError(problem);
  else if (list.length === 0) addError("it is empty: write an entry for each cluster, or unset it.");
  const ids = new Set();
  return list.flatMap((entry, index) => {
    if (!isObject(entry)) {
      addError(`entry ${index + 1}: it must be an object: { … }.`);
      return [];
    }
    const { id, label = id, ...settings } = entry;
    if (typeof id !== "string" || !ID.test(id)) {
      addError(`entry ${index + 1}: id must be a name of up to 32 letters, digits, dots, dashes or underscores.`);
      return [];
    }
    if (ids.has(id)) addError(`the id ${id} is used twice.`);
    ids.add(id);
    const wrong = [];
    if (typeof label !== "string" || label === "" || label.length > LABEL_MAX)
      wrong.push(`label must be a text of at most ${LABEL_MAX} characters.`);
    const read = readEntry(settings, env, readFile, wrong);
    // What is wrong in the environment was said before.
    for (const sentence of wrong.filter((each) => !errors.includes(each))) addError(`${id}: ${named(sentence)}`);
    return [{ id, label: String(label), ...read }];
  });
}

function readEntry(settings, env, readFile, wrong) {
  const own = {};
  for (const [name, value] of Object.entries(settings)) {
    const variable = VARIABLES.get(name);
    if (variable === undefined) {
      const known = OF_CLUSTER.map(inCamelCase);
      wrong.push(`${name} is not a setting of a cluster; the nearest name is ${nearest(name, known)}.`);
    } else if (OF_CLUSTER.some((each) => [each, `${each}_FILE`].includes(variable))) own[variable] = textOf(value);
    else wrong.push(`${name} applies to the whole console: set ${variable} in the environment instead.`);
  }
  const usesTls = /\b(rediss|sentinels):/i.test(readerOf(own, readFile, [])("REDLOCK_NODES") ?? "");
  const shared = OF_CLUSTER.filter(
    (variable) =>
      variable !== "REDLOCK_NODES" && own[variable] === undefined && (usesTls || !variable.startsWith("REDLOCK_TLS_")),
  );
  const defaults = Object.fromEntries(shared.map((variable) => [variable, env[variable]]));
  const { nodes, ...read } = readClusterSettings(readerOf({ ...defaults, ...own }, readFile, wrong), readFile, wrong);
  if (nodes === null && !wrong.some((sentence) => sentence.includes("REDLOCK_NODES")))
    wrong.push('nodes is missing: list the masters, as in ["redis://10.0.0.1:6379#a", …].');
  return { ...read, nodes: nodes ?? [], guard: nodes === null ? "off" : read.guard };
}

/** A value as it would be written in the environment. */
function textOf(value) {
  if (typeof value === "string") return value;
  const isTexts = Array.isArray(value) && value.every((item) => typeof item === "string");
  // In quotes, an item may contain commas and spaces.
  return isTexts ? value.map((item) => `"${item.replaceAll('"', '\\"')}"`).join(" ") : JSON.stringify(value);
}

/** With the names that the entry has. */
function named(sentence) {
  return sentence.replace(/\bREDLOCK_[A-Z_]+\b/g, inCamelCase);
}

function inCamelCase(variable) {
  return variable
    .replace(/^REDLOCK_/, "")
    .toLowerCase()
    .replace(/_([a-z])/g, (_, letter) => letter.toUpperCase());
}

/**
 * The settings of one cluster as lines that may be shown.
 *
 * @param {import("./environment.d.mts").NamedCluster} cluster
 * @returns {string[]}
 */
export function namedClusterLines({ id, label, ...settings }) {
  const lines = clusterLines(settings).map((line) => `${id}: ${line.replace(/^\w+/, inCamelCase)}`);
  return [`REDLOCK_CLUSTERS: ${id} (${label})`, ...lines.map((line) => `  ${line}`)];
}
