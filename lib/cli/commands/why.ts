import type { LockDetail } from "@/lib/contract";
import type { Arguments, Command } from "../command";
import { isUnknownName, printSearch, searchElsewhere } from "../explanations/absent-name";
import { type Explanation, explainLock, findOwnHolds, type Naming } from "../explanations/explain-lock";
import {
  describeHolderMatches,
  describeMatch,
  describePrefixes,
  findMatches,
  type Matches,
} from "../explanations/meant-lock";
import { describeOtherDatabaseMatch, withOtherDatabaseMatch } from "../explanations/other-database-match";
import { hasRecords, readPast } from "../explanations/ran-twice";
import { formatRising, readLockRising, readWithRising } from "../explanations/rising";
import { EXACT_OPTION, offerLockTrace, scanForSimilarKeys } from "../explanations/similar-keys";
import { explainWithTrace, traceLock } from "../explanations/traced-answer";
import { NO_VALUE_OPTION } from "../explanations/value-default";
import { rangeOptions, readRange } from "../input/time-range";
import { plain } from "../output/text";
import type { Session } from "../session";
import { observeLock } from "../sessions/observation";
import { offerOtherDatabases } from "../suggestions/other-databases";
import { exitOf, readLock } from "./show";

const NO_MATCHES: Matches = { matches: [], complete: false };
const MEANT: Naming = { scope: null, isUnknown: false, hasMatches: false, isMatch: true };

export const why: Command = {
  isRead: true,
  actionOption: "trace",
  takes: "NAME",
  summary:
    "Say what is wrong with a lock and what to do, or why a job ran twice. NAME can also be a part of the name, or a job's ID.",
  options: {
    verbose: { type: "boolean", help: "also print all steps, the waiters, each node's answer and the recorded holds" },
    trace: { type: "boolean", help: "also watch the lock's commands with MONITOR, for up to 30s; needs an admin" },
    value: {
      type: "boolean",
      help: "print the value even if it is long, or the key may not be a lock; needs an admin",
    },
    ...NO_VALUE_OPTION,
    ...EXACT_OPTION,
    ...rangeOptions("the latest holds"),
  },
  async run(given, session) {
    const { values, output } = given;
    const range = readRange(values);
    const lock = await readWithRising(await readLock(session, given), session, given.signal);
    const { resource } = lock;
    const maySearch = values.exact !== true;
    const past = await readPast(resource, range, lock.verdict === "free" && maySearch, session);
    const own = findOwnHolds(lock, past);
    const isUnknown = isUnknownName(lock) && !(own && hasRecords(own));
    const elsewhere = await searchElsewhere(lock, isUnknown, given, session, scanForSimilarKeys);
    const { similarKeys } = elsewhere;
    // A key may have this name in another database, or remain after its holders.
    const hasKey =
      lock.nodes.some(({ type }) => type !== null) || similarKeys?.keys.some((key) => key.resource === resource);
    const { matches, complete } =
      isUnknown && maySearch && !hasKey ? await findMatches(resource, elsewhere, past, session) : NO_MATCHES;
    const naming = { ...elsewhere, isUnknown, hasMatches: matches.length > 0 };
    const named = await explainLock(lock, past, naming, given, session);

    const answer = async (lines: readonly string[], found?: Meant, match?: object): Promise<number> => {
      printSearch(lines.map(plain), given);
      const read = found ?? { ...named, lock, naming, session };
      const shown = values.trace === true ? await addTrace(read, given) : read;
      const [typed, meant] = found ? [named, shown] : [shown, undefined];
      const explained = meant && { ...match, ...meant.fields };
      const rising = await readLockRising(shown.lock, session, given.signal);
      const risingLines = await formatRising(rising, session);
      output.answer({ ...typed.fields, similarKeys, explained, rising }, () => shown.print(risingLines));
      if (values.trace !== true && !shown.offersTrace)
        await offerLockTrace(shown.lock, risingLines.length > 0, output, session);
      return exitOf(found ? lock : shown.lock);
    };

    const [match, ...others] = matches;
    if (match !== undefined && others.length === 0) {
      const offers = offerOtherDatabases(similarKeys?.keys ?? [], session);
      const meant = await explainMatch(match.resource, given, session);
      return answer([describeMatch(resource, match, complete, session), ...offers], meant, { ...match, complete });
    }
    const inOtherDatabase =
      isUnknown && match === undefined
        ? await withOtherDatabaseMatch(resource, elsewhere, session, async (key, other) => {
            const found = { resource: key.resource, matchedBy: "name", database: key.database };
            const lines = describeOtherDatabaseMatch(resource, key, elsewhere, session);
            const meant = await explainMatch(key.resource, given, other);
            return answer(lines, meant, { ...found, complete: similarKeys?.complete === true });
          })
        : null;
    return (
      inOtherDatabase ??
      answer([...elsewhere.lines, ...describeHolderMatches(matches), ...describePrefixes(resource, matches)])
    );
  },
};

/** The answer about the lock that a name stands for. */
type Meant = Explanation & { readonly lock: LockDetail; readonly naming: Naming; readonly session: Session };

async function explainMatch(resource: string, given: Arguments, session: Session): Promise<Meant> {
  const lock = await observeLock(resource, session, given);
  const past = await readPast(resource, readRange(given.values), false, session);
  return { lock, naming: MEANT, session, ...(await explainLock(lock, past, MEANT, given, session)) };
}

/** Traces the lock, and explains it anew with the holder and the waiters that the trace saw. */
async function addTrace(before: Meant, given: Arguments): Promise<Meant> {
  const { session } = before;
  const trace = await traceLock(before.lock, given, session);
  if (trace === null) return before;
  const lock = await observeLock(before.lock.resource, session, given);
  const past = await readPast(lock.resource, readRange(given.values), false, session);
  const isUsed = trace.commands.length > 0 || Boolean(trace.joined?.clients.length);
  const naming = isUsed ? { ...MEANT, isMatch: before.naming.isMatch === true } : before.naming;
  const read = await explainLock(lock, past, naming, given, session);
  return { ...before, lock, ...(await explainWithTrace(read, lock, trace, given, session)) };
}
