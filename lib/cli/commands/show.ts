import { CONFIRMATION_TEXTS, codedIdOf, describeLibrary, formatLockStatus, type LockDetail } from "@/lib/contract";
import { describeClients, describeConnections } from "../client-text";
import { type Arguments, type Command, EXIT, type Output, UsageError } from "../command";
import {
  describeAdvice,
  describeDiagnosis,
  describeFacts,
  describeFindings,
  describeState,
  type Scope,
} from "../lock-text";
import { observeLock, READING_LIMITS } from "../observation";
import { formatName, hasEscapes, resourceOf } from "../resource";
import type { Session } from "../session";
import { EXACT_OPTION, findSimilarKeys, offerTrace, type SimilarKeys } from "../similar-keys";
import { plain, printTable, time } from "../text";
import { holderText, nodesText } from "./list";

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
    noteLimits(lock, output, session);
    return exitOf(lock);
  },
};

export async function readLock(
  session: Session,
  { words, output, signal }: Pick<Arguments, "words" | "output" | "signal">,
): Promise<LockDetail> {
  const lock = await observeLock(resourceOf(words[0]), session, { output, signal });
  if (lock.verdict === "free" && hasEscapes(words[0] ?? "")) {
    throw new UsageError(
      "Escapes in a name are not decoded, so the lock that you mean may be held. Use the ~ID that list prints. " +
        `For the key with literal backslashes, use ${codedIdOf(lock.resource)}.`,
    );
  }
  return lock;
}

export async function printSimilarKeys(
  lock: LockDetail,
  given: Pick<Arguments, "values" | "output" | "signal">,
  session: Session,
): Promise<{ readonly scope: Scope | null; readonly similarKeys?: SimilarKeys }> {
  // Clients that wait for the name, or rely on it, show that it is the right one.
  if (lock.verdict !== "free" || lock.waiters.count || lock.formerHolder) return { scope: null };
  const write = given.values.json === true ? given.output.note : given.output.print;
  const { lines, similarKeys } = await findSimilarKeys(lock.resource, given, session);
  for (const line of lines) write(line);
  const { defaultCluster } = session;
  if (lines.length === 0 && defaultCluster === null) return { scope: null, similarKeys };
  const { nodes } = await session.readCluster();
  const databases = [...new Set(nodes.map(({ database }) => `database ${database}`))].join(" and ");
  const place = defaultCluster === null ? databases : `${databases} of ${defaultCluster}`;
  const advice = [`No key has this exact name in ${place}.`];
  if (similarKeys?.keys.length) advice.push("Check the keys listed above.");
  if (similarKeys?.complete === false) advice.push("The lock may have a prefix or be in another database.");
  if (defaultCluster !== null) advice.push("Other clusters were not read: select one with --cluster.");
  return { scope: { place, advice: advice.join(" ") }, similarKeys };
}

export function noteLimits({ verdict }: LockDetail, output: Output, session: Session): void {
  if (verdict === "free") output.note(offerTrace(session));
  else if (session.direct !== null) output.note(READING_LIMITS);
}

function printLock(lock: LockDetail, scope: Scope | null, output: Output): void {
  const { resource, nodes, quorum, layout, revoked } = lock;
  output.print(`${formatName(resource)}: ${formatLockStatus(lock)}${scope === null ? "" : ` in ${scope.place}`}`);
  for (const line of describeDiagnosis(lock)) output.print(plain(line));
  if (revoked) output.print("Revoked by an operator.");
  if (lock.holder !== null && !lock.looksLikeData) {
    const votes = quorum === 1 ? "" : `, on ${nodesText(lock)} nodes; quorum ${quorum}`;
    output.print(`Holder ID: ${plain(holderText(lock))}${votes}`);
  }
  if (lock.confirmedBy !== null) output.print(`Confirmed by: ${CONFIRMATION_TEXTS[lock.confirmedBy]}`);
  const library = describeLibrary(layout);
  if (library !== null) output.print(`${lock.mayNotBeLock ? "Possible library:" : "Library:"} ${plain(library)}`);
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
  const details = [describeFacts, describeState, describeClients, describeConnections, describeFindings].flatMap(
    (part) => part(lock),
  );
  for (const line of [...details, ...describeAdvice(lock, scope)]) output.print(plain(line));
}

/** So that a script can test for a lock: done = it is held or blocked, refused = free. */
export function exitOf({ verdict }: LockDetail): number {
  if (verdict === "possibly_held") return EXIT.unknown;
  return verdict === "free" ? EXIT.refused : EXIT.done;
}
