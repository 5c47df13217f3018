import { CONFIRMATION_TEXTS, codedIdOf, describeLibrary, type LockDetail, lockWord, nameServer } from "@/lib/contract";
import { type Arguments, type Command, EXIT, type Output, UsageError } from "../command";
import { isUnknownName, printSearch, searchElsewhere } from "../explanations/absent-name";
import { EXACT_OPTION, offerLockTrace } from "../explanations/similar-keys";
import { describeValue, readValue } from "../explanations/value-text";
import { describeClients } from "../output/client-text";
import { describeFacts } from "../output/fact-rows";
import {
  describeDiagnosis,
  describeFindings,
  describeNextStep,
  describeState,
  describeTraceWarning,
  hasMoreSteps,
  labelStatus,
  type Scope,
} from "../output/lock-text";
import { describeLockServers, describeServerFindings } from "../output/servers";
import { plain, printTable, time } from "../output/text";
import { formatName, hasEscapes, resourceOf } from "../resource";
import type { Session } from "../session";
import { observeLock } from "../sessions/observation";
import { describeValueCommand } from "../suggestions/advised-command";
import { holderText, nodesText } from "./list";

export const show: Command = {
  isRead: true,
  defersPast: true,
  takes: "NAME",
  summary: "Show the per-node state of a lock.",
  options: { ...EXACT_OPTION, value: { type: "boolean", help: "also print the key's value; needs an admin" } },
  async run({ words, values, output, signal }, session) {
    // Only `why` prints the blocking tree.
    const lock = { ...(await readLock(session, { words, output, signal })), blocking: undefined };
    const value = values.value === true ? await readValue(lock, session) : undefined;
    const { scope, similarKeys, lines } = await searchElsewhere(lock, isUnknownName(lock), { values, signal }, session);
    printSearch(lines, { values, output });
    const valueLines = value === undefined ? await describeValueCommand(lock, session) : describeValue(value);
    output.answer({ ...lock, similarKeys, value }, () => {
      printLock(lock, scope, value !== undefined, output);
      if (hasMoreSteps(lock))
        output.print(
          plain(`For all steps, run: ${session.formatCommand(["why", lockWord(lock.resource), "--verbose"])}`),
        );
      for (const line of valueLines) output.print(plain(line));
    });
    await offerLockTrace(lock, false, output, session);
    const isValueUnread = value?.values.length === 0 && value.unread.length > 0 && lock.verdict !== "free";
    return isValueUnread ? EXIT.unknown : exitOf(lock);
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

function printLock(lock: LockDetail, scope: Scope | null, hasValue: boolean, output: Output): void {
  const { resource, nodes, quorum, layout, revoked } = lock;
  output.print(`${formatName(resource)}: ${labelStatus(lock)}${scope === null ? "" : ` in ${scope.place}`}`);
  for (const line of [...describeServerFindings(lock), ...describeTraceWarning(lock), ...describeDiagnosis(lock)])
    output.print(plain(line));
  if (revoked) output.print("Revoked by an operator.");
  if (lock.holder !== null && !lock.looksLikeData) {
    const votes = quorum === 1 ? "" : `, on ${nodesText(lock)} nodes; quorum ${quorum}`;
    output.print(`Holder ID: ${plain(holderText(lock))}${votes}`);
  }
  if (lock.confirmedBy !== null) output.print(`Confirmed by: ${CONFIRMATION_TEXTS[lock.confirmedBy]}`);
  const library = describeLibrary(layout);
  if (library !== null) output.print(`${lock.mayNotBeLock ? "Possible library:" : "Library:"} ${plain(library)}`);
  const rows = nodes.map(({ reading, fingerprint, remainingMs, reason, ...place }) => [
    nameServer(place),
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
  for (const line of describeLockServers(lock, false)) output.print(plain(line));
  // The library's row, or the value itself, says more than the value's description.
  const facts = describeFacts(lock, {
    value: hasValue || (library !== null && !lock.mayNotBeLock) ? null : undefined,
    namesHolder: !lock.looksLikeData,
  });
  const details = [describeState, describeClients, describeFindings].flatMap((part) => part(lock));
  for (const line of [...facts, ...details, ...describeNextStep(lock, scope)]) output.print(plain(line));
}

/** So that a script can test for a lock: done = it is held or blocked, refused = free. */
export function exitOf({ verdict }: LockDetail): number {
  if (verdict === "possibly_held") return EXIT.unknown;
  return verdict === "free" ? EXIT.refused : EXIT.done;
}
