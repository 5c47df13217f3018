import { countOf, groupedBy, type HoldList, type LockDetail } from "@/lib/contract";
import { type AbsentName, isUnknownName, printSearch, searchElsewhere } from "../absent-name";
import { describeAdvisedCommand, describeValueCommand } from "../advised-command";
import { describeClients, describeConnections, describeHolderProcess } from "../client-text";
import type { Arguments, Command } from "../command";
import {
  describeAdvice,
  describeDiagnosis,
  describeFacts,
  describeFindings,
  describeState,
  describeStatus,
  type Scope,
} from "../lock-text";
import { describeHolderMatches, describeMatch, findMatches, type Matches } from "../meant-lock";
import { observeLock, readRecordedSaturation } from "../observation";
import { offerOtherDatabases } from "../other-databases";
import { describeRuleOffer, endsUnfinished, hasRecords, type Past, printPast, readPast } from "../ran-twice";
import { formatName } from "../resource";
import type { Session } from "../session";
import { EXACT_OPTION, scanForSimilarKeys } from "../similar-keys";
import { plain, time } from "../text";
import { rangeOptions, readRange } from "../time-range";
import { exitOf, noteLimits, readLock } from "./show";

export const why: Command = {
  isRead: true,
  takes: "NAME",
  summary:
    "Say what is wrong with a lock and what to do, or why a job ran twice. NAME can also be a part of the name, or a job's ID.",
  options: {
    verbose: { type: "boolean", help: "also print the waiters, each node's answer and the recorded holds" },
    ...EXACT_OPTION,
    ...rangeOptions("the latest holds"),
  },
  async run(given, session) {
    const { values, output } = given;
    const range = readRange(values);
    const lock = await readLock(session, given);
    const { resource } = lock;
    const maySearch = values.exact !== true;
    const past = await readPast(resource, range, lock.verdict === "free" && maySearch, session);
    const own = findOwnHolds(lock, past);
    const isUnknown = isUnknownName(lock) && !(own && hasRecords(own));
    const elsewhere = await searchElsewhere(lock, isUnknown, given, session, scanForSimilarKeys);
    // A key may have this name in another database, or remain after its holders.
    const hasKey =
      lock.nodes.some(({ type }) => type !== null) ||
      elsewhere.similarKeys?.keys.some((key) => key.resource === resource);
    const { matches, complete } =
      isUnknown && maySearch && !hasKey ? await findMatches(resource, elsewhere, past, session) : NO_MATCHES;
    const typed = await explain(
      lock,
      past,
      { ...elsewhere, isUnknown, hasMatches: matches.length > 0 },
      given,
      session,
    );
    const fields = { ...typed.fields, similarKeys: elsewhere.similarKeys };

    const [match, ...others] = matches;
    if (match === undefined || others.length > 0) {
      printSearch([...elsewhere.lines, ...describeHolderMatches(matches).map(plain)], given);
      await noteLimits(lock, output, session);
      output.answer(fields, typed.print);
      return exitOf(lock);
    }

    const meant = await observeLock(match.resource, session, given);
    const answer = await explain(meant, await readPast(match.resource, range, false, session), MEANT, given, session);
    const offers = offerOtherDatabases(elsewhere.similarKeys?.keys ?? [], session);
    printSearch([plain(describeMatch(resource, match, complete, session)), ...offers], given);
    await noteLimits(meant, output, session);
    output.answer({ ...fields, explained: { ...match, complete, ...answer.fields } }, answer.print);
    return exitOf(lock);
  },
};

/** How a lock's name relates to what was typed. */
interface Naming extends Pick<AbsentName, "scope" | "similarKeys"> {
  /** See `isUnknownName`. */
  readonly isUnknown: boolean;
  /** Other locks contain the name, or have it as their holder. */
  readonly hasMatches: boolean;
  /** It was found by a part of its name, or by its holder. */
  readonly isMatch?: boolean;
}

const CHECK_MATCHES = "Advice: No key has this exact name. Run why with the full name of a lock above.";
const NO_MATCHES: Matches = { matches: [], complete: false };
const MEANT: Naming = { scope: null, isUnknown: false, hasMatches: false, isMatch: true };

function findOwnHolds(lock: LockDetail, { locks }: Past): Past["locks"][number] | undefined {
  return locks.find(({ resource }) => resource === lock.resource);
}

/** The answer about one lock, for scripts and for people. */
async function explain(
  lock: LockDetail,
  past: Past,
  { scope, similarKeys, isUnknown, hasMatches, isMatch = false }: Naming,
  { values, output }: Arguments,
  session: Session,
): Promise<{ readonly fields: object; print(): void }> {
  const own = findOwnHolds(lock, past);
  const overlaps = own?.overlaps ?? [];
  const mayBeSaturated = !lock.stuck && lock.advice.action !== "investigate";
  const saturation = mayBeSaturated ? (own?.saturation ?? (await readRecordedSaturation(lock, session))) : undefined;
  const next = values.json === true ? [] : await describeAdvisedCommand(lock, session);
  const valueCommand = values.json === true ? [] : await describeValueCommand(lock, session);
  const ruleOffer = values.json === true ? [] : await describeRuleOffer(lock, past, session);
  const isRedisCluster = lock.n === 1 && (await session.readCluster()).nodes[0]?.shards !== undefined;
  const isVerbose = values.verbose === true;
  const hasIssue = lock.diagnosis.headline !== null;
  const isFree = lock.verdict === "free";
  const mayMeanOther = hasMatches || Boolean(similarKeys?.keys.length);
  // The ID of a job that has ended asks about the past, as a range does.
  const asksAboutPast =
    isVerbose ||
    own === undefined ||
    (isFree && (isMatch || endsUnfinished(own))) ||
    "from" in values ||
    "to" in values;
  const print = (lines: readonly string[]): void => lines.map(plain).forEach(output.print);
  return {
    fields: { ...selectFields(lock), overlaps, recorded: past, saturation },
    print() {
      print(describeDiagnosis(lock));
      if (lock.status !== "free" || !isUnknown) print([`${formatName(lock.resource)}: ${describeStatus(lock)}`]);
      if (isVerbose || (lock.verdict !== "held" && !lock.looksLikeData))
        print(describeAvailability(lock, scope, isRedisCluster));
      // Below a list of matches, "Held: No" would seem to be about them.
      if (!mayMeanOther) print(describeFacts(lock));
      if (isVerbose || (!hasIssue && (lock.verdict !== "held" || lock.rule))) print(describeState(lock));
      print(isVerbose ? [...describeClients(lock), ...describeConnections(lock)] : describeHolderProcess(lock));
      print([...describeSaturation(saturation), ...describeFindings(lock)]);
      if (asksAboutPast || (overlaps.length > 0 && (!hasIssue || next.length === 0))) {
        printPast(past, lock.resource, output);
        print([""]);
      } else if (overlaps.length > 0) print(["A job under this lock may have run twice: --verbose explains why."]);
      else if (isFree && own.holds.length > 0) print(["For its recorded holds, add --verbose."]);
      print(hasMatches && lock.advice.action === "none" ? [CHECK_MATCHES] : describeAdvice(lock, scope));
      const mayOfferRule = isVerbose || lock.advice.steps === undefined || lock.confirmedBy !== null;
      if (!lock.looksLikeData && !mayMeanOther && mayOfferRule) print(ruleOffer);
      print([...valueCommand, ...next]);
    },
  };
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
