import {
  CONCLUSION_IS_OUTDATED,
  CONFIRMATION_TEXTS,
  codedIdOf,
  countOf,
  describeHolder,
  formatAdvice,
  formatLockStatus,
  hasWaiterCount,
  type LockDetail,
  labelAdvice,
  noteRenewing,
  PURPOSES,
  readableKey,
  seenForMs,
} from "@/lib/contract";
import { describeClients, describeConnections } from "../client-text";
import { type Arguments, type Command, EXIT, type Output, UsageError } from "../command";
import { addTracedHolders, deferToRecordedIssue, READING_LIMITS, referToConsole } from "../observation";
import { printPast, printRuleOffer, readPast } from "../ran-twice";
import { formatName, hasEscapes, resourceOf } from "../resource";
import type { Session } from "../session";
import { EXACT_OPTION, findSimilarKeys, offerTrace, type SimilarKeys } from "../similar-keys";
import { plain, printTable, time } from "../text";
import { rangeOptions, readRange } from "../time-range";
import { holderText, nodesText, readingDone, reportGaps, validityText } from "./list";

const TIMELINE_HOLDS_MAX = 25;

/** What "free" applies to, if the lock may be elsewhere. */
interface Scope {
  readonly place: string;
  readonly advice: string;
}

export const show: Command = {
  isRead: true,
  takes: "NAME",
  summary: "Show the per-node state of a lock.",
  options: EXACT_OPTION,
  async run({ words, values, output, signal }, session) {
    // Only `why` prints the blocking tree.
    const lock = { ...(await readLock(session, { words, output, signal })), blocking: undefined };
    const { scope, similarKeys } = await printSimilarKeys(lock, { values, output, signal }, session);
    output.answer({ ...lock, similarKeys }, () => printLock(lock, scope, output));
    noteLimits(lock, { values, output });
    return exitOf(lock);
  },
};

export const why: Command = {
  isRead: true,
  takes: "NAME",
  summary:
    "Explain whether a lock can be acquired now, what blocks it, and why a job under it ran twice. A job's ID or a part of a name finds recorded holds.",
  options: { ...EXACT_OPTION, ...rangeOptions("the latest holds") },
  async run({ words, values, output, signal }, session) {
    const range = readRange(values);
    const lock = await readLock(session, { words, output, signal });
    const { verdict, status, severity, waiting, obstacles, nextChance, hints, evidence, advice, hasBaseline } = lock;
    const { rule, holder, holderValidityMs, formerHolder, holding, waiters, blocking, identityNote } = lock;
    const past = await readPast(lock.resource, range, verdict === "free" && values.exact !== true, session);
    const { overlaps = [] } = past.locks.find(({ resource }) => resource === lock.resource) ?? {};
    const { readSaturation } = await import("@/lib/history");
    const { store, inventory } = session;
    const saturation =
      store.isAvailable && !lock.stuck && advice.action !== "investigate"
        ? await readSaturation(store, lock.resource, lock.readAt, inventory.familyOf).catch(() => undefined)
        : undefined;
    const holders = {
      holder,
      holderValidityMs,
      formerHolder,
      unknownHolder: lock.unknownHolder,
      refusals: lock.refusals,
      sharers: lock.sharers,
      holding,
      overlaps,
      recorded: past,
      saturation,
      alsoHeld: lock.alsoHeld,
      conclusions: lock.trace?.conclusions ?? [],
    };
    const answer = { verdict, status, severity, waiting, obstacles, nextChance, hints, evidence, advice, hasBaseline };
    const { scope, similarKeys } = await printSimilarKeys(lock, { values, output, signal }, session);
    output.answer(
      { ...answer, diagnosis: lock.diagnosis, rule, ...holders, waiters, blocking, identityNote, similarKeys },
      () => {
        printDiagnosis(lock, output);
        if (lock.status !== "free") output.print(`${formatName(lock.resource)}: ${formatLockStatus(lock)}`);
        if (obstacles.length > 1 || nextChance.text !== obstacles[0]?.reason)
          output.print(
            plain(scope === null ? nextChance.text : `For this exact name in ${scope.place}: ${nextChance.text}`),
          );
        if (obstacles.length > 0) output.print("Would each node grant the lock now?");
        for (const { node, canAcquire, reason } of obstacles) {
          const name = obstacles.length === 1 && session.cluster().nodes[0]?.shards ? "Redis Cluster" : node;
          output.print(`  ${name}: ${canAcquire === null ? "unknown" : canAcquire ? "yes" : "no"}. ${plain(reason)}`);
        }
        if (saturation !== undefined)
          output.print(
            `Saturated: held about ${Math.round(100 * saturation.busyShare)}% of the last ${time(saturation.observedMs)}, in ${countOf(saturation.holds, "hold")}. Shorten the work under the lock, or split the resource.`,
          );
        printAssessment(lock, scope, output);
        printPast(past, lock.resource, output);
        printRuleOffer(lock, past, session, { values, output });
      },
    );
    noteLimits(lock, { values, output });
    return exitOf(lock);
  },
};

/** Only then can the lock be part of a chain or a deadlock, which is worth reading all locks. */
function isHolderWaiting({ holder, resource }: LockDetail, { inventory: { clients } }: Session): boolean {
  const others = [...clients.listAwaited()].filter((name) => name !== resource);
  return others.some((name) => clients.listWaiters(name).some(({ id }) => id === holder?.client?.id));
}

async function readLock(
  session: Session,
  { words, output, signal }: Pick<Arguments, "words" | "output" | "signal">,
): Promise<LockDetail> {
  const { readHoldsOf } = await import("@/lib/history");
  const resource = resourceOf(words[0]);
  const range = { from: 0, to: Date.now(), limit: TIMELINE_HOLDS_MAX };
  const holds = session.store.isAvailable ? readHoldsOf(session.store, resource, range).catch(() => []) : undefined;
  const read = (): Promise<LockDetail> =>
    session.inventory.lookup.detail(resource, undefined, holds, session.context.caller.person);
  let lock = await read();
  if (isHolderWaiting(lock, session)) {
    await session.inventory.start();
    await readingDone(session, output, signal);
    await session.inventory.listClients();
    reportGaps(session, output);
    lock = await read();
  }
  if (lock.verdict === "free" && hasEscapes(words[0] ?? "")) {
    throw new UsageError(
      "Escapes in a name are not decoded, so the lock that you mean may be held. Use the ~ID that list prints. " +
        `For the key with literal backslashes, use ${codedIdOf(lock.resource)}.`,
    );
  }
  const [traced = lock] = await addTracedHolders([lock], session);
  if (traced.holder?.connection) lock = { ...traced, unknownHolder: undefined };
  lock = deferToRecordedIssue(lock, (await holds)?.[0]);
  const { addAlsoHeld } = await import("@/lib/locks");
  const { caller, cluster } = session.context;
  return addAlsoHeld(lock, caller.person, { namesakes: session.inventory.namesakes, rules: cluster.rules });
}

function printDiagnosis({ diagnosis: { headline, facts } }: LockDetail, output: Output): void {
  if (headline !== null) output.print(`${plain(headline)}.`);
  for (const fact of facts) output.print(`${headline === null ? "" : "- "}${plain(fact)}`);
}

function printAssessment(lock: LockDetail, scope: Scope | null, output: Output): void {
  const { rule, formerHolder } = lock;
  if (lock.holderValidityMs !== 0 && !lock.mayNotBeLock) output.print(`Validity: ${validityText(lock)}`);
  const renewing = noteRenewing(lock);
  if (renewing !== null) output.print(`${renewing}, so the TTL does not say when it will be available.`);
  if (formerHolder) output.print(`Former holder: ${plain(describeHolder(formerHolder))}`);
  if (rule)
    output.print(
      `Rule: ${readableKey(rule.pattern)} marks this key as ${rule.kind === "locks" ? "a lock" : "not a lock"}.`,
    );
  if (lock.purpose !== "mutex") output.print(`Purpose: ${PURPOSES[lock.purpose].label}`);
  if (rule?.expectedHoldMs) output.print(`Expected hold time: ${time(rule.expectedHoldMs)}`);
  if (rule?.runbookUrl) output.print(`Runbook: ${plain(rule.runbookUrl)}`);
  if (lock.mayNotBeLock && !rule) output.print("Possible lock: nothing confirms that this key is a lock.");
  const ageMs = lock.holder === null || lock.holding?.acquiredAt ? 0 : seenForMs(lock);
  if (ageMs >= 1000) output.print(`First seen ${time(ageMs)} ago.`);
  for (const { fingerprint, label, firstSeenAt } of lock.sharers ?? []) {
    const seenMs = lock.readAt - firstSeenAt;
    output.print(
      `Holder ${plain(label ?? fingerprint)}: ${seenMs < 1000 ? "age unknown" : `first seen ${time(seenMs)} ago`}`,
    );
  }
  for (const line of [...describeClients(lock), ...describeConnections(lock)]) output.print(line);
  for (const { at, text, isOutdated } of lock.trace?.conclusions ?? [])
    output.print(
      `Inferred from a trace ${time(lock.readAt - at)} ago: ${plain(text)}${isOutdated ? ` ${CONCLUSION_IS_OUTDATED}` : ""}`,
    );
  if (lock.trace && hasWaiterCount(lock.trace))
    output.print(
      `Last trace, ${time(lock.readAt - lock.trace.at)} ago: ${countOf(lock.trace.waiters, "connection")} refused.`,
    );
  for (const text of lock.hints) output.print(`- ${plain(text)}`);
  if (lock.alsoHeld !== undefined) output.print(`Hint: ${plain(lock.alsoHeld)}`);
  const advice =
    (lock.advice.action === "none" && scope?.advice) || formatAdvice(lock.advice, labelAdvice(lock.advice, lock));
  output.print(`Advice: ${plain(advice)}`);
}

async function printSimilarKeys(
  lock: LockDetail,
  given: Pick<Arguments, "values" | "output" | "signal">,
  session: Session,
): Promise<{ readonly scope: Scope | null; readonly similarKeys?: SimilarKeys }> {
  // Clients that wait for the name, or rely on it, show that it is the right one.
  if (lock.verdict !== "free" || lock.waiters.count || lock.formerHolder) return { scope: null };
  const write = given.values.json === true ? given.output.note : given.output.print;
  const { lines, similarKeys } = await findSimilarKeys(lock.resource, given, session);
  for (const line of lines) write(line);
  const { cluster } = session.context;
  const { defaultCluster } = session;
  if (lines.length === 0 && defaultCluster === null) return { scope: null, similarKeys };
  const databases = [...new Set(cluster.masters.map(({ database }) => `database ${database}`))].join(" and ");
  const place = defaultCluster === null ? databases : `${databases} of ${defaultCluster}`;
  const advice = [`No key has this exact name in ${place}.`];
  if (similarKeys?.keys.length) advice.push("Check the keys listed above.");
  if (similarKeys?.complete === false) advice.push("The lock may have a prefix or be in another database.");
  if (defaultCluster !== null) advice.push("Other clusters were not read: select one with --cluster.");
  return { scope: { place, advice: advice.join(" ") }, similarKeys };
}

function noteLimits(
  { id, verdict, waiters }: LockDetail,
  { values, output }: Pick<Arguments, "values" | "output">,
): void {
  if (verdict !== "free") output.note(`${READING_LIMITS}\n${referToConsole(`/locks/${id}`)}`);
  if (verdict === "free" || !waiters.visible) output.note(offerTrace(values));
}

function printLock(lock: LockDetail, scope: Scope | null, output: Output): void {
  const { resource, nodes, quorum, layout, revoked } = lock;
  output.print(`${formatName(resource)}: ${formatLockStatus(lock)}${scope === null ? "" : ` in ${scope.place}`}`);
  printDiagnosis(lock, output);
  if (revoked) output.print("Revoked by an operator.");
  if (lock.holder !== null) {
    const votes = quorum === 1 ? "" : `, on ${nodesText(lock)} nodes; quorum ${quorum}`;
    output.print(`Holder: ${plain(holderText(lock))}${votes}`);
  }
  if (lock.confirmedBy !== null) output.print(`Confirmed by: ${CONFIRMATION_TEXTS[lock.confirmedBy]}`);
  if (layout !== null) output.print(`${lock.mayNotBeLock ? "Possible library:" : "Library:"} ${plain(layout.label)}`);
  const rows = nodes.map(({ node, reading, fingerprint, remainingMs, reason }) => [
    node,
    reading === "token"
      ? (fingerprint ?? "")
      : reading === "free"
        ? "no key"
        : reading === "unknown"
          ? "unknown"
          : "other type",
    reading === "free" || reading === "unknown" ? "" : remainingMs === null ? "no TTL" : time(remainingMs),
    reason ?? "",
  ]);
  printTable(["NODE", "KEY", "TTL", ""], rows, output);
  printAssessment(lock, scope, output);
}

/** So that a script can test for a lock: done = it is held or blocked, refused = free. */
function exitOf({ verdict }: LockDetail): number {
  if (verdict === "possibly_held") return EXIT.unknown;
  return verdict === "free" ? EXIT.refused : EXIT.done;
}
