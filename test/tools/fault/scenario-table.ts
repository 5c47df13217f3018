import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { writeMarkedText } from "../../support/marked-text.mjs";
import { CLIENTS, type ClientKind } from "./clients";
import { type Scenario, type ScenarioOutcome, shown } from "./scenario";
import type { ScenarioCell } from "./scenario-run";

export const TITLES: Readonly<Record<ClientKind, string>> = {
  engine: "this engine, no option set",
  "engine-full": "this engine, guard `full`",
  "engine-off": "this engine, guard `off`",
  "redlock-5": "redlock 5",
  "redlock-4": "redlock 4",
  sesamecare: "sesamecare",
};

/**
 * One row per scenario, one column per client.
 *
 * @param isBrief one word per cell, for the documentation
 */
export function scenarioTable(cells: readonly ScenarioCell[], isBrief = false): string {
  const clients = CLIENTS.filter((kind) => cells.some(({ client }) => client === kind));
  const scenarios = [...new Set(cells.map(({ scenario }) => scenario))];
  const rows = scenarios.map((scenario) => {
    const own = clients.map((client) => cells.find((cell) => cell.client === client && cell.scenario === scenario));
    const words = own.map((cell) => (cell === undefined ? "" : inWords(cell.outcome, isBrief)));
    const name = isBrief ? scenario.name : `${scenario.name} (ttl ${settingsOf(scenario)})`;
    return `| ${[name, ...words].join(" | ")} |`;
  });
  const head = ["Scenario", ...clients.map((client) => TITLES[client])].join(" | ");
  return [`| ${head} |`, `|---|${"---|".repeat(clients.length)}`, ...rows].join("\n");
}

function settingsOf({ ttlMs, a }: Scenario): string {
  const limitMs = a?.commandTimeoutMs ?? null;
  return `${ttlMs / 1000} s${limitMs === null ? "" : `, limit ${shown(limitMs)}`}`;
}

/**
 * How often each client of a table of scenarios was safe, in Markdown.
 *
 * @param table as {@link scenarioTable} makes it
 */
export function scenarioSummary(table: string): string {
  const [head = [], , ...rows] = table.split("\n").map((line) => line.split("|").map((word) => word.trim()));
  const lines = head.slice(2, -1).map((client, index) => {
    const words = rows.map((row) => row[index + 2] ?? "").filter((word) => word !== "–");
    const violated = words.filter((word) => word.startsWith("**V**")).length;
    const notLive = words.filter((word) => word.startsWith("**L**")).length;
    return `| ${[client, words.length - violated - notLive, violated, notLive].join(" | ")} |`;
  });
  const heading = `| ${rows.length} known faults | correct | two holders, or an expired lock | no reply, or blocked without a holder |`;
  return [heading, "|---|---:|---:|---:|", ...lines].join("\n");
}

/**
 * Writes the table of all scenarios and clients into this folder's README.md, and its summary into docs/guarantees.md.
 *
 * @throws Error when a scenario could not be played: the table would have a hole
 */
export function writeScenarioTable(root: string, cells: readonly ScenarioCell[]): void {
  const hole = cells.find(({ outcome }) => outcome.kind === "broken" || outcome.kind === "not_available");
  if (hole !== undefined) {
    throw new Error(
      `the documentation was not updated: ${hole.client}, "${hole.scenario.name}": ${inWords(hole.outcome)}`,
    );
  }
  const libraries = [
    ...["redlock-5", "redlock-4"].map((name) => `redlock ${versionOf(root, name)}`),
    `@sesamecare-oss/redlock ${versionOf(root, "@sesamecare-oss/redlock")}`,
    `ioredis ${versionOf(root, "ioredis")}`,
  ];
  const setup = `Measured with redis-server ${serverVersion()}, ${libraries.join(", ")}:`;
  const table = scenarioTable(cells, true);
  writeMarkedText(join(root, "test/tools/fault/README.md"), { scenarios: `${setup}\n\n${table}` });
  writeMarkedText(join(root, "docs/guarantees.md"), { summary: scenarioSummary(table) });
}

function versionOf(root: string, name: string): string {
  const text = readFileSync(join(root, "node_modules", name, "package.json"), "utf8");
  return (JSON.parse(text) as { readonly version: string }).version.replace(/^v/, "");
}

function serverVersion(): string {
  return (
    /v=([\d.]+)/.exec(execFileSync("redis-server", ["--version"], { encoding: "utf8" }))?.[1] ?? "of unknown version"
  );
}

function inWords(outcome: ScenarioOutcome, isBrief = false): string {
  switch (outcome.kind) {
    case "ok":
      return isBrief || outcome.note === "" ? "ok" : `ok, ${outcome.note}`;
    case "refused":
      return isBrief ? "refuses" : `refuses: ${outcome.note}`;
    case "violated":
      return isBrief ? "**V**" : `**V** ${outcome.note}`;
    case "not_live":
      return isBrief ? "**L**" : `**L** ${outcome.note}`;
    case "not_applicable":
      return "–";
    case "not_available":
      return `not available here: ${outcome.note}`;
    case "broken":
      return `the scenario failed: ${outcome.note}`;
    default:
      return outcome satisfies never;
  }
}
