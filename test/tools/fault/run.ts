import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand, say } from "../../support/console/command";
import { type FaultArguments, faultArguments, USAGE } from "./arguments";
import { hasGuard, LIBRARIES } from "./clients";
import type { DefaultClientKind } from "./default-clients";
import { outfitFor } from "./outfit";
import { runRandom } from "./random-run";
import { closingLine, describeExcepted, describeViolation, whyBlind } from "./report";
import { runRestarts } from "./restarts-run";
import { judgeRestarts } from "./restarts-verdict";
import { isExcepted, isRed, runScenarios } from "./scenario-run";
import { scenarioTable, writeScenarioTable } from "./scenario-table";
import type { SingleFault } from "./single-faults";
import { hasFailed, runSingleFaults, singleTable } from "./single-run";

/** Where the bundled parts are. */
export interface Bundle {
  readonly root: string;
  readonly worker: string;
  readonly holder: string;
  readonly application: string;
}

/**
 * The fault checker's command.
 *
 * @returns exit code: 0 = nothing violated, 1 = violations, 2 = it saw too little to say
 */
export function runFaultChecker(argv: readonly string[], bundle: Bundle): Promise<number> {
  return runCommand({ parse: () => faultArguments(argv), usage: USAGE }, (asked, signal) => {
    if (asked.singleFaults !== null) return runSingle(asked, asked.singleFaults, { ...bundle, signal });
    if (asked.isRestarts) return runWithRestarts(asked, { ...bundle, signal });
    if (asked.scenario !== null) return runScripted(asked, asked.scenario, { ...bundle, signal });
    return runRandomly(asked, bundle, signal);
  });
}

const EXIT_CODES = { passed: 0, failed: 1, inconclusive: 2 } as const;

/** The client of `--single` or `--restarts`, whose arguments refuse the mode `full`. */
function chooseClient({ client }: FaultArguments): DefaultClientKind {
  return client === null || client === "engine-full" ? "engine" : client;
}

async function runSingle(
  asked: FaultArguments,
  faults: readonly SingleFault[],
  context: Bundle & { readonly signal: AbortSignal },
): Promise<number> {
  const { ttlMs, seed } = asked;
  // The verdict is about this client. The others are for comparison.
  const judged = chooseClient(asked);
  const clients = asked.client === null ? [judged, ...LIBRARIES] : [judged];
  const folder = mkdtempSync(join(tmpdir(), "redlock-fault-"));
  say(`One Redis, ttl ${ttlMs} ms, seed ${seed}\n`);
  const cells = await runSingleFaults({ ...context, faults, clients, ttlMs, seed, folder });
  say(`${singleTable(cells)}\n`);
  const failed = cells.filter((cell) => cell.client === judged && hasFailed(cell));
  if (failed.length === 0) {
    rmSync(folder, { recursive: true, force: true });
    say(`PASSED: ${judged} had no overlap, and granted locks again after each fault`);
    return EXIT_CODES.passed;
  }
  say(`The logs are kept in ${folder}`);
  say(`FAILED: ${judged} in ${failed.map(({ fault }) => fault.name).join(", ")}`);
  return EXIT_CODES.failed;
}

async function runWithRestarts(
  asked: FaultArguments,
  context: Bundle & { readonly signal: AbortSignal },
): Promise<number> {
  const { nodes, workers, ttlMs, seconds, seed } = asked;
  const client = chooseClient(asked);
  const folder = mkdtempSync(join(tmpdir(), "redlock-fault-"));
  say(`${client}: nodes ${nodes}, processes ${workers}, ttl ${ttlMs} ms, ${seconds} s, seed ${seed}`);
  const history = await runRestarts({ ...context, client, nodes, workers, ttlMs, seconds, seed, folder }).catch(
    (cause) => {
      throw new Error(`The run broke off; its logs are in ${folder}`, { cause });
    },
  );
  const { kind, lines } = judgeRestarts(history);
  if (kind === "passed") rmSync(folder, { recursive: true, force: true });
  else say(`The logs are kept in ${folder}`);
  for (const line of lines) say(line);
  return EXIT_CODES[kind];
}

async function runRandomly(wished: FaultArguments, bundle: Bundle, signal: AbortSignal): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-fault-"));
  const outfit = await outfitFor(wished, join(folder, "shim"));
  for (const shortage of outfit.shortages) say(shortage);
  if (outfit.asked === null) {
    rmSync(folder, { recursive: true, force: true });
    return 2;
  }
  const { asked, shim } = outfit;
  const { client, nodes, workers, contenders, ttlMs, nemeses, seconds, seed } = asked;
  say(
    `${client ?? "engine"}: ${nodes} nodes, ${workers} processes of ${contenders} clients, ttl ${ttlMs} ms, ` +
      `${nemeses.join(",") || "no nemesis"}, ${seconds} s, seed ${seed}`,
  );
  const places = { ...bundle, folder, shim };
  const { violations, excepted, grants, faults, startMs } = await runRandom(asked, places, signal).catch((cause) => {
    throw new Error(`The run broke off; what there is of its history is in ${folder}`, { cause });
  });
  for (const violation of violations) say(`\n${describeViolation(violation, faults, startMs)}`);
  if (excepted.length > 0) say(`\n${describeExcepted(excepted)}`);
  const summary = { violations: violations.length, grants, faults: faults.length, seed };
  // A plan of clock steps alone has only a few long ones, so their number means nothing.
  const blind = whyBlind(summary, { seconds, hasNemeses: nemeses.some((kind) => kind !== "clock-step") });
  if (blind !== null) say(blind);
  if (violations.length === 0 && blind === null) {
    rmSync(folder, { recursive: true, force: true });
  } else {
    writeFileSync(join(folder, "violations.json"), JSON.stringify(violations, null, 2));
    say(`\nThe history is kept in ${folder}`);
  }
  say(closingLine(summary));
  if (violations.length > 0) return 1;
  return blind === null ? 0 : 2;
}

async function runScripted(
  asked: FaultArguments,
  scenario: string,
  { root, holder, signal }: Bundle & { readonly signal: AbortSignal },
): Promise<number> {
  const { client, nodeTimeoutMs, seed } = asked;
  const folder = mkdtempSync(join(tmpdir(), "redlock-fault-"));
  const onPlayed = ({ played, planned }: { readonly played: number; readonly planned: number }): void => {
    if (process.stderr.isTTY)
      process.stderr.write(played < planned ? `\r${played} of ${planned} played` : "\r\u001b[K");
  };
  try {
    const request = { client, scenario, nodeTimeoutMs, root, holder, folder, signal, onPlayed };
    const { cells, grants } = await runScenarios(request);
    say(scenarioTable(cells));
    if (asked.isForReadme) writeScenarioTable(root, cells);
    // The exit code depends on the chosen client, by default the engine with either guard. The others are for comparison.
    const red = cells.filter((cell) => (client !== null || hasGuard(cell.client)) && isRed(cell));
    for (const cell of red.filter(isExcepted)) say(`Only --guard full prevents two holders in: ${cell.scenario.name}`);
    const violations = red.filter((cell) => !isExcepted(cell)).length;
    say(closingLine({ violations, grants, faults: cells.length, seed }));
    return violations === 0 ? 0 : 1;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
