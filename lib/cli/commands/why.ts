import { countOf, groupedBy, type HoldList, type LockDetail } from "@/lib/contract";
import { findAdvisedCommand } from "../advised-command";
import { describeClients, describeConnections, describeHolderProcess } from "../client-text";
import type { Command } from "../command";
import {
  describeAdvice,
  describeDiagnosis,
  describeFacts,
  describeFindings,
  describeState,
  describeStatus,
  type Scope,
} from "../lock-text";
import { readRecordedSaturation } from "../observation";
import { printPast, printRuleOffer, readPast } from "../ran-twice";
import { formatName } from "../resource";
import { EXACT_OPTION } from "../similar-keys";
import { plain, time } from "../text";
import { rangeOptions, readRange } from "../time-range";
import { exitOf, noteLimits, printSimilarKeys, readLock } from "./show";

export const why: Command = {
  isRead: true,
  takes: "NAME",
  summary: "Say what is wrong with a lock and what to do, or why a job ran twice. A job's ID finds its holds.",
  options: {
    verbose: { type: "boolean", help: "also print the waiters, each node's answer and the recorded holds" },
    ...EXACT_OPTION,
    ...rangeOptions("the latest holds"),
  },
  async run(given, session) {
    const { values, output } = given;
    const range = readRange(values);
    const lock = await readLock(session, given);
    const past = await readPast(lock.resource, range, lock.verdict === "free" && values.exact !== true, session);
    const own = past.locks.find(({ resource }) => resource === lock.resource);
    const overlaps = own?.overlaps ?? [];
    const mayBeSaturated = !lock.stuck && lock.advice.action !== "investigate";
    const saturation = mayBeSaturated ? (own?.saturation ?? (await readRecordedSaturation(lock, session))) : undefined;
    const { scope: searched, similarKeys } = await printSimilarKeys(lock, given, session);
    // Recorded holds show that the name is a lock's full name.
    const isRightName = Boolean(own?.holds.length) && !similarKeys?.keys.length && session.defaultCluster === null;
    const scope = isRightName ? null : searched;
    const next = values.json === true ? null : await findAdvisedCommand(lock, session);
    const isRedisCluster = lock.n === 1 && (await session.readCluster()).nodes[0]?.shards !== undefined;
    const isVerbose = values.verbose === true;
    const hasIssue = lock.diagnosis.headline !== null;
    // Other names are found only for a job's ID, which asks about the past as a range does.
    const asksAboutPast = isVerbose || own === undefined || "from" in values || "to" in values;
    const print = (lines: readonly string[]): void => lines.map(plain).forEach(output.print);

    noteLimits(lock, output, session);
    output.answer({ ...selectFields(lock), overlaps, recorded: past, saturation, similarKeys }, () => {
      print(describeDiagnosis(lock));
      if (lock.status !== "free" || isRightName) print([`${formatName(lock.resource)}: ${describeStatus(lock)}`]);
      if (isVerbose || (lock.verdict !== "held" && !lock.looksLikeData))
        print(describeAvailability(lock, scope, isRedisCluster));
      print(describeFacts(lock));
      if (isVerbose || (!hasIssue && (lock.verdict !== "held" || lock.rule))) print(describeState(lock));
      print(isVerbose ? [...describeClients(lock), ...describeConnections(lock)] : describeHolderProcess(lock));
      print([...describeSaturation(saturation), ...describeFindings(lock)]);
      if (asksAboutPast || (overlaps.length > 0 && (!hasIssue || next === null))) {
        printPast(past, lock.resource, output);
        print([""]);
      } else if (overlaps.length > 0) print(["A job under this lock may have run twice: --verbose explains why."]);
      else if (lock.verdict === "free" && own.holds.length > 0) print(["For its recorded holds, add --verbose."]);
      print(describeAdvice(lock, scope));
      if (
        !lock.looksLikeData &&
        !similarKeys?.keys.length &&
        (isVerbose || lock.advice.steps === undefined || lock.confirmedBy !== null)
      )
        printRuleOffer(lock, past, session, output);
      if (next !== null) print([`${next.label}:`, `  ${next.command}`]);
    });
    return exitOf(lock);
  },
};

const JSON_FIELDS = [
  "verdict",
  "facts",
  "looksLikeData",
  "status",
  "severity",
  "waiting",
  "obstacles",
  "nextChance",
  "hints",
  "evidence",
  "advice",
  "hasBaseline",
  "diagnosis",
  "rule",
  "holder",
  "holderValidityMs",
  "formerHolder",
  "unknownHolder",
  "refusals",
  "sharers",
  "holding",
  "alsoHeld",
  "waiters",
  "blocking",
  "identityNote",
] as const;

function selectFields(lock: LockDetail): object {
  const fields = Object.fromEntries(JSON_FIELDS.map((name) => [name, lock[name]]));
  return { ...fields, conclusions: lock.trace?.conclusions ?? [] };
}

/** Whether a client could acquire the lock now. Nodes with the same answer share a line. */
function describeAvailability(
  { obstacles, nextChance }: LockDetail,
  scope: Scope | null,
  isRedisCluster: boolean,
): string[] {
  const summary = scope === null ? nextChance.text : `For this exact name in ${scope.place}: ${nextChance.text}`;
  if (obstacles.every(({ canAcquire, reason }) => canAcquire === true || reason === nextChance.text)) return [summary];
  const answers = groupedBy(
    obstacles,
    ({ canAcquire, reason }) => `${canAcquire === null ? "unknown" : canAcquire ? "yes" : "no"}. ${reason}`,
  );
  const lines = [...answers].map(
    ([answer, nodes]) => `  ${isRedisCluster ? "Redis Cluster" : nodes.map(({ node }) => node).join(", ")}: ${answer}`,
  );
  return [summary, "Would each node grant the lock now?", ...lines];
}

function describeSaturation(saturation: HoldList["saturation"]): string[] {
  if (saturation === undefined) return [];
  const { busyShare, observedMs, holds } = saturation;
  return [
    `Saturated: held about ${Math.round(100 * busyShare)}% of the last ${time(observedMs)}, in ${countOf(holds, "hold")}. Shorten the work under the lock, or split the resource.`,
  ];
}
