// The answer of `why` about one lock, for scripts and for people.

import { countOf, type HoldList, hasEvidence, isAssumedHeld, type KeyValue, type LockDetail } from "@/lib/contract";
import type { Arguments } from "../command";
import { describeClients, describeConnections, describeHolderProcess } from "../output/client-text";
import { describeFacts } from "../output/fact-rows";
import {
  describeAdvice,
  describeDiagnosis,
  describeFindings,
  describeNextStep,
  describeState,
  describeStatus,
  describeTraceWarning,
  hasMoreSteps,
  type Scope,
} from "../output/lock-text";
import { describeLockServers, describeServerFindings } from "../output/servers";
import { plain, time } from "../output/text";
import { formatName } from "../resource";
import type { Session } from "../session";
import { READING_LIMITS, readRecordedSaturation } from "../sessions/observation";
import { describeAdvisedCommand, describeTraceFirst, describeValueCommand } from "../suggestions/advised-command";
import { describeNumberLock } from "../suggestions/number-lock";
import { describeFinishCommands } from "../suggestions/other-keys";
import type { AbsentName } from "./absent-name";
import { adviseOnPast, describeFates, describeRuleOffer, endsUnfinished, type Past, printPast } from "./ran-twice";
import { addSameValue } from "./same-value";
import { mayReadValue } from "./value-default";
import { describeValue, formatShortValue, readShownValue } from "./value-text";

/** How a lock's name relates to what was typed. */
export interface Naming extends Pick<AbsentName, "scope" | "similarKeys"> {
  /** See `isUnknownName`. */
  readonly isUnknown: boolean;
  /** Other locks contain the name, or have it as their holder. */
  readonly hasMatches: boolean;
  /** It was found by a part of its name, or by its holder. */
  readonly isMatch?: boolean;
}

export interface Explanation {
  readonly fields: object;
  /** Its advice has the command for a trace. */
  readonly offersTrace: boolean;
  /** @param rising the lines about the servers' errors and evictions */
  print(rising: readonly string[]): void;
}

const CHECK_MATCHES = "Advice: No key has this exact name. Run why with the full name of a lock above.";
const TAKE_NEXT_STEP = "Advice: If a job ran twice, take the next step above. The lock needs no other action now.";

export function findOwnHolds(lock: LockDetail, { locks }: Past): Past["locks"][number] | undefined {
  return locks.find(({ resource }) => resource === lock.resource);
}

export async function explainLock(
  read: LockDetail,
  past: Past,
  { scope, similarKeys, isUnknown, hasMatches, isMatch = false }: Naming,
  { values, output }: Arguments,
  session: Session,
): Promise<Explanation> {
  const isVerbose = values.verbose === true;
  const own = findOwnHolds(read, past);
  const overlaps = own?.overlaps ?? [];
  const mayBeSaturated = !read.stuck && read.advice.action !== "investigate";
  const saturation = mayBeSaturated ? (own?.saturation ?? (await readRecordedSaturation(read, session))) : undefined;
  const traceFirst = isVerbose || values.trace ? [] : await describeTraceFirst(read, session);
  // The value and the command's hold ID are read before the scan, so that they belong to the same hold as the facts.
  const [value, advised] = await Promise.all([
    readShownValue(read, values, session),
    values.json === true || traceFirst.length > 0 ? [] : describeAdvisedCommand(read, session, !isVerbose),
  ]);
  const next = values.trace && advised.some((line) => line.includes(" --trace")) ? [] : advised;
  const finish = values.json === true ? [] : await describeFinishCommands(read, session);
  const { lock, mayShareValue } = await addSameValue(read, values, session);
  const fields = { ...selectFields(lock), overlaps, recorded: past, saturation, value };
  if (values.json === true) return { fields, offersTrace: false, print() {} };

  const hasIssue = lock.diagnosis.headline !== null;
  const isFree = lock.verdict === "free";
  const hasUnreadNodes = lock.nodes.some(({ reading }) => reading === "unknown");
  const isPlainlyHeld = lock.verdict === "held" && !(hasUnreadNodes && isAssumedHeld(lock));
  const mayMeanOther = hasMatches || Boolean(similarKeys?.keys.length);
  // Without a database, no console records holds for this command.
  const mayRecord = session.direct?.cluster.store.isInMemory !== true;
  const mayOfferRule = isVerbose || (lock.advice.steps === undefined && mayRecord) || lock.confirmedBy !== null;
  const ruleOffer =
    !lock.looksLikeData && !mayMeanOther && mayOfferRule ? await describeRuleOffer(lock, past, session) : [];
  const numberLock = await describeNumberLock(lock, session);
  const isRedisCluster = lock.n === 1 && (await session.readCluster()).nodes[0]?.shards !== undefined;
  const { row, lines: valueLines } = await wordValue(lock, value, values, session);
  const isFirstReading = session.direct !== null && (lock.firstSeenAt ?? 0) >= performance.timeOrigin;
  const isUnobserved = session.direct !== null && !lock.trace && !lock.holder?.client && !lock.looksLikeData;
  const traceHint =
    isUnobserved && !isFree && traceFirst.length === 0 && !values.trace ? "To see who uses it, add --trace. " : "";
  // The ID of a job that has ended asks about the past, as a range does.
  const hasRange = "from" in values || "to" in values;
  const asksAboutPast = isVerbose || own === undefined || (isFree && (isMatch || endsUnfinished(own))) || hasRange;
  const isAboutPast = own !== undefined && (hasRange || isFree) && !hasIssue && lock.advice.action === "none";
  const pastAdvice = isAboutPast && (overlaps.some(hasEvidence) ? TAKE_NEXT_STEP : adviseOnPast(own, hasRange));
  const print = (lines: readonly string[]): void => lines.map(plain).forEach(output.print);
  return {
    fields,
    offersTrace: [...traceFirst, ...next].some((line) => line.includes(" --trace")),
    print(rising) {
      print([...describeServerFindings(lock), ...describeTraceWarning(lock)]);
      if (hasIssue) print(describeDiagnosis(lock));
      if (lock.status !== "free" || !isUnknown) print([`${formatName(lock.resource)}: ${describeStatus(lock)}`]);
      if (!hasIssue) print(describeDiagnosis(lock));
      if (isVerbose || (!isPlainlyHeld && !lock.looksLikeData))
        print(describeAvailability(lock, scope, isRedisCluster));
      print(describeLockServers(lock, isVerbose));
      print(rising);
      // Below a list of matches, the facts would seem to be about them.
      if (!mayMeanOther)
        print(
          describeFacts(lock, {
            value: row,
            namesHolder: value !== undefined,
            isVerbose,
            isFirstReading,
            mayShareValue,
          }),
        );
      print(valueLines);
      if (isVerbose || (!hasIssue && (lock.verdict !== "held" || lock.rule))) print(describeState(lock));
      print(isVerbose ? [...describeClients(lock), ...describeConnections(lock)] : describeHolderProcess(lock));
      print([...describeSaturation(saturation), ...describeFindings(lock)]);
      if (own !== undefined) print(describeFates(own, asksAboutPast));
      if (asksAboutPast || (overlaps.length > 0 && (!hasIssue || next.length === 0))) {
        printPast(past, lock.resource, output);
        print([""]);
      } else if (overlaps.length > 0) print(["A job under this lock may have run twice: --verbose explains why."]);
      else if (isFree && own.holds.length > 0) print(["For its recorded holds, add --verbose."]);
      const describe = isVerbose ? describeAdvice : describeNextStep;
      if (hasMatches && lock.advice.action === "none") print([CHECK_MATCHES]);
      else if (pastAdvice) print([pastAdvice]);
      else if (traceFirst.length > 0) print(traceFirst);
      else if (isVerbose || numberLock.length === 0) print(describe(lock, scope));
      print(numberLock.length > 0 ? numberLock : [...next, ...finish, ...ruleOffer]);
      if (!isVerbose && hasMoreSteps(lock)) print([`${traceHint}For all steps, add --verbose.`]);
      if (isVerbose && !isFree && session.direct !== null) output.note(READING_LIMITS);
    },
  };
}

/** The text of the row "Value", as `FactOptions` takes it, and the lines for a value that does not fit there. */
async function wordValue(
  lock: LockDetail,
  value: KeyValue | undefined,
  values: Arguments["values"],
  session: Session,
): Promise<{ readonly row?: string | null; readonly lines: readonly string[] }> {
  if (value !== undefined) {
    const row = formatShortValue(value);
    return { row, lines: row === null ? describeValue(value) : [] };
  }
  if (values["no-value"] === true || lock.nodes.every(({ type }) => type === null)) return { lines: [] };
  if (session.direct !== null && lock.facts && (await mayReadValue(lock.resource, session)))
    return { row: `${lock.facts.value.text}; --value prints it`, lines: [] };
  return { lines: await describeValueCommand(lock, session) };
}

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
  "progress",
  "pendingAlert",
  "rule",
  "holder",
  "owners",
  "holderValidityMs",
  "formerHolder",
  "unknownHolder",
  "refusals",
  "sharers",
  "holding",
  "alsoHeld",
  "restartWarning",
  "traceWarning",
  "servers",
  "unfinishedWarning",
  "related",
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
  const answers = Map.groupBy(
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
