import {
  countOf,
  describeAssumedHeld,
  describeRenewing,
  type ExactKey,
  formatAssumedStatus,
  isAssumedHeld,
  isInvalidFilter,
  LIKE_DATA,
  type LockList,
  type LockState,
  looksLikeToken,
  mayLackLocks,
  readableKey,
  readLockPages,
  STATE_VALUES,
  searchWords,
} from "@/lib/contract";
import { type Command, EXIT, type Output, UsageError, type Values } from "../command";
import { offerKeySearch } from "../explanations/similar-keys";
import { formatClient, formatConnection } from "../output/client-text";
import { reportGaps } from "../output/gaps";
import { validityText } from "../output/lock-text";
import { plain, printTable, time } from "../output/text";
import { formatName } from "../resource";
import type { Session } from "../session";
import {
  addTracedHolders,
  findHistoryTerms,
  listClientNotes,
  READING_LIMITS,
  readAllKeys,
} from "../sessions/observation";

/** The options that narrow a search. */
export const SEARCH_OPTIONS = {
  exclude: { type: "string", takes: "TERMS", help: "leave out the locks that match any of these search terms" },
  family: { type: "string", takes: "FAMILY", help: "only the locks of this family, such as 'order:*:lock'" },
} as const;

/** The values of `SEARCH_OPTIONS` that were given. */
export function readSearchOptions({ exclude, family }: Values): { exclude?: string; family?: string } {
  return { ...(typeof exclude === "string" && { exclude }), ...(typeof family === "string" && { family }) };
}

export const list: Command = {
  isRead: true,
  takes: "[SEARCH…]",
  summary: "List locks. SEARCH uses the console's search syntax, such as is:problem or 'lock:import:*'.",
  options: {
    ...SEARCH_OPTIONS,
    all: {
      type: "boolean",
      help: "without SEARCH: also list possible locks that are named like sessions or other data",
    },
    limit: { type: "string", takes: "N", help: "maximum number of locks (default: all)" },
    certainty: { type: "string", takes: "WHICH", help: "only confirmed or only possible locks (default: both)" },
    sort: { type: "string", takes: "COLUMN", help: "verdict, resource, holder, remaining, since, client or attention" },
  },
  readsAll: true,
  async run({ words, values, output, signal }, session) {
    const limit = Number(values.limit ?? Number.POSITIVE_INFINITY);
    const certainty = parseCertainty(values.certainty);
    await readAllKeys(session, output, signal);
    const q = [certainty, ...words].join(" ").trim();
    const query = { q, ...readSearchOptions(values), sort: String(values.sort ?? "verdict") };
    // As on the Locks page, a search or a family folds nothing. Nor does JSON, whose readers see no note.
    const isFolded =
      words.length === 0 && !query.family && values.certainty !== "confirmed" && !values.all && !values.json;
    const exclude = isFolded ? `${LIKE_DATA} ${query.exclude ?? ""}`.trim() : query.exclude;
    const read = await readLockPages(
      (range) => session.call("GET /locks", { query: { ...query, exclude, ...range } }),
      query.sort,
      limit,
    );
    const exactKey = read.locks.some(({ id }) => id === read.exactKey?.id) ? undefined : read.exactKey;
    const found = { ...read, exactKey, locks: await addTracedHolders(read.locks, session) };
    const terms = findHistoryTerms(session, `${q} ${query.exclude ?? ""}`, query.sort);
    output.answer(found, () => printLocks(found, session, output, terms.length > 0));
    if (isFolded && read.likeData !== undefined)
      output.note(
        `Not listed: ${countOf(read.likeData, "key")} named like sessions or other data. To list them, add --all.`,
      );
    warnOfInvalidFilters(q, output);
    const hasToken = searchWords(query.q).some(looksLikeToken);
    if (exactKey !== undefined) noteExactKey(exactKey, session, output);
    else if (hasToken)
      output.note("For the recorded holds of a token or client ID, use the holder command. For key names, use find.");
    else if (found.total === 0) await offerKeySearch(query.q, output, session);
    for (const note of listClientNotes(session)) output.note(plain(note));
    if (terms.length > 0) output.note(`Incomplete for ${plain(terms.join(", "))}. ${READING_LIMITS}`);
    return (await reportGaps(session, output, mayLackLocks(read.scan))) || terms.length > 0 ? EXIT.unknown : EXIT.done;
  },
};

export function warnOfInvalidFilters(search: string, output: Output): void {
  for (const { text, qualifier } of searchWords(search).filter(isInvalidFilter)) {
    output.note(`Warning: ${plain(text)} is not a filter like is:problem or age>5m, so it only matches names.`);
    if (qualifier === "is:") output.note(`is: takes ${STATE_VALUES.join(", ")}.`);
  }
}

/** A note and no row, since a script may act on every row. */
function noteExactKey({ resource, pathId, nodes, remainingMs }: ExactKey, session: Session, output: Output): void {
  const ttl = remainingMs === null ? "no TTL" : `TTL ${time(remainingMs)}`;
  const word = readableKey(resource) === resource && !/^[-~]/.test(resource) ? resource : pathId;
  output.note(plain(`Key with exactly this name: ${formatName(resource)}, ${ttl}, on ${nodes.join(", ")}.`));
  output.note(`To inspect it, run: ${session.formatCommand(["why", word])}`);
}

/** @returns the search word for `--certainty` */
function parseCertainty(value: unknown): string {
  if (value === undefined) return "";
  if (value === "confirmed" || value === "possible") return `is:${value}`;
  throw new UsageError("--certainty must be confirmed or possible.");
}

function printLocks({ locks, total }: LockList, session: Session, output: Output, isIncomplete: boolean): void {
  const confirmed = locks.filter(({ certainty }) => certainty === "confirmed");
  const possible = locks.filter(({ certainty }) => certainty === "possible");
  printGroup("LOCK", confirmed, session, output);
  if (confirmed.length > 0 && possible.length > 0) output.print("");
  printGroup("POSSIBLE LOCK", possible, session, output);
  const assumed = locks.filter(isAssumedHeld);
  for (const same of Map.groupBy(assumed, ({ owners }) => owners === undefined).values())
    output.note(`(assumed): ${describeAssumedHeld(same)}`);
  if (isIncomplete && total === 0) return; // "0 locks" would read as an all-clear.
  const count = `${locks.length === total ? total : `${locks.length} of ${total}`} ${total === 1 ? "lock" : "locks"}`;
  if (possible.length === 0) output.note(count);
  else {
    output.note(`${count}: ${confirmed.length} confirmed, ${possible.length} possible`);
    output.note("Possible locks may be sessions, tokens or cache entries. They raise no issue or alert.");
  }
}

function printGroup(heading: string, locks: readonly LockState[], { direct }: Session, output: Output): void {
  const countWaiters = ({ resource, waiting }: LockState): number =>
    Math.max(direct?.cluster.inventory.clients.listWaiters(resource).length ?? 0, waiting?.count ?? 0);
  const hasConnections = locks.some(({ holder }) => holder?.connection);
  const hasClients = locks.some((lock) => lock.holder?.client || countWaiters(lock) > 0);
  const rows = locks.map((lock) => [
    formatName(lock.resource),
    formatAssumedStatus(lock),
    nodesText(lock),
    holderText(lock),
    validityText(lock),
    freeText(lock),
    ...(hasConnections ? [formatConnection(lock.holder?.connection)] : []),
    // No known waiter is not "0": other libraries do not report theirs.
    ...(hasClients
      ? [lock.holder?.client ? formatClient(lock.holder.client) : "-", `${countWaiters(lock) || "-"}`]
      : []),
    lock.evidence.map(({ kind }) => kind).join(),
  ]);
  const evidence = locks.some((lock) => lock.evidence.length > 0) ? "EVIDENCE" : "";
  const header = [
    heading,
    "STATUS",
    "NODES",
    "HOLDER",
    "VALIDITY LEFT",
    "AVAILABLE IN",
    ...(hasConnections ? ["CONNECTION"] : []),
  ];
  printTable([...header, ...(hasClients ? ["PROCESS", "WAITERS"] : []), evidence], rows, output);
}

export function nodesText({ votes, nodes }: LockState): string {
  return `${votes}/${nodes.length}`;
}

export function holderText({ holder }: LockState): string {
  return holder === null ? "-" : [holder.fingerprint, holder.label].filter((part) => part !== null).join(" ");
}

function freeText(lock: LockState): string {
  const { noExpiry, freeFromMs, formerHolder } = lock;
  if (freeFromMs === 0 && formerHolder) return "not safely";
  return noExpiry ? "never" : (describeRenewing(lock) ?? time(freeFromMs));
}
