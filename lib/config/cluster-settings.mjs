// The settings of one cluster: from the environment, or from an entry of REDLOCK_CLUSTERS.

import { withCommonFiles } from "./common-files.mjs";
import { readLayouts } from "./layouts.mjs";
import { maskUrl } from "./node-url.mjs";
import { parseNodes } from "./node-urls.mjs";
import { listItems } from "./quotes.mjs";
import { keywordOf, readFlag, readTimeMs, readWord } from "./typed-values.mjs";

const TTL_MS_MIN = 10;
const TTL_MS_MAX = 24 * 60 * 60 * 1000;
const NODE_TIMEOUT_MS_MAX = 10_000;
const CLOCK_ERROR_MS_MAX = 60_000;
const GUARD_MODES = ["full", "connection", "off"];

/**
 * @param {import("./typed-values.mjs").Read} read
 * @param {(path: string) => string} readFile
 * @param {string[]} errors a sentence is added for each mistake
 * @returns {import("./environment.d.mts").ClusterSettings}
 */
export function readClusterSettings(read, readFile, errors) {
  const nodes = withCommonFiles(parseNodes(read("REDLOCK_NODES"), errors), read, errors);
  const timeMs = (name, fallback, min, max) => readTimeMs(name, { fallback, min, max }, read, errors);
  const settings = {
    nodes,
    keyPatterns: readPatterns(read("REDLOCK_KEY_PATTERNS")),
    layouts: readLayouts(read("REDLOCK_LAYOUTS"), readFile, errors),
    nodeTimeoutMs: timeMs("REDLOCK_NODE_TIMEOUT_MS", 50, 1, NODE_TIMEOUT_MS_MAX),
    isNodeTimeoutFixed: read("REDLOCK_NODE_TIMEOUT_MS") !== null,
    maxTtlMs: timeMs("REDLOCK_MAX_TTL_MS", 60_000, TTL_MS_MIN, TTL_MS_MAX),
    clockErrorMs: timeMs("REDLOCK_CLOCK_ERROR_MS", 0, 0, CLOCK_ERROR_MS_MAX),
    refusesLongerTtl: read("REDLOCK_MAX_TTL_MS") !== null,
    // On existing masters the guard would begin with a minute without any lock, so their operator must choose it.
    guard: readWord("REDLOCK_GUARD", GUARD_MODES, nodes === null ? "full" : "off", read, errors),
    isGuardChosen: read("REDLOCK_GUARD") !== null,
    readOnly: readFlag("REDLOCK_READ_ONLY", read, errors),
    // One spelling, since the pages compare with it to ask for more confirmation.
    environment: keywordOf(read("REDLOCK_ENVIRONMENT")) === "production" ? "production" : read("REDLOCK_ENVIRONMENT"),
  };
  if (settings.guard === "off" && !settings.readOnly && nodes?.some((url) => /^sentinels?:/i.test(url))) {
    errors.push(
      "REDLOCK_NODES has masters behind Sentinels, and a failover may lose locks: set REDLOCK_GUARD=full, which keeps the new master " +
        "from voting until they have expired.",
    );
  }
  const { clockErrorMs, maxTtlMs } = settings;
  if (2 * clockErrorMs + 0.01 * maxTtlMs + 2 >= maxTtlMs) {
    errors.push(
      `REDLOCK_CLOCK_ERROR_MS is ${clockErrorMs}, and twice as much is taken off every lock: nothing would be left of one of ` +
        `${maxTtlMs} ms, the longest (REDLOCK_MAX_TTL_MS).`,
    );
  }
  return settings;
}

/**
 * The settings as `NAME=value` lines that may be shown: passwords in URLs are masked.
 *
 * @param {import("./environment.d.mts").ClusterSettings} settings
 * @returns {string[]}
 */
export function clusterLines(settings) {
  const { nodes, keyPatterns, layouts } = settings;
  return [
    `REDLOCK_NODES=${nodes === null ? "(embedded cluster of 5)" : nodes.map(maskUrl).join(" ")}`,
    `REDLOCK_KEY_PATTERNS=${keyPatterns === null ? "(every key that looks like a lock)" : keyPatterns.join(" ")}`,
    `REDLOCK_LAYOUTS=${layouts.length === 0 ? "(those the console knows)" : layouts.map(({ id, pattern }) => `${id} for ${pattern}`).join(", ")}`,
    `REDLOCK_NODE_TIMEOUT_MS=${settings.isNodeTimeoutFixed ? settings.nodeTimeoutMs : "(follows the round trip of each node)"}`,
    `REDLOCK_MAX_TTL_MS=${settings.maxTtlMs}`,
    `REDLOCK_CLOCK_ERROR_MS=${settings.clockErrorMs}`,
    `REDLOCK_GUARD=${settings.guard}`,
    `REDLOCK_READ_ONLY=${settings.readOnly ? 1 : 0}`,
    `REDLOCK_ENVIRONMENT=${settings.environment ?? "(none)"}`,
  ];
}

function readPatterns(text) {
  const patterns = listItems(text ?? "");
  return patterns.length === 0 ? null : [...new Set(patterns)];
}
