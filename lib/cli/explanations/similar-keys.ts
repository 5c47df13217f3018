// A name from an application's log often lacks the prefix or the database of its key, so "free" alone would mislead.

import {
  AppError,
  AUTOMATIC_SCAN_KEY_LIMIT,
  type FoundKey,
  hasRole,
  type KeySearchGap,
  type KeySearchResult,
  type LockDetail,
  lockIdsOf,
  lockWord,
  nameInSearch,
  rankFoundKeys,
  readableKey,
} from "@/lib/contract";
import type { Arguments, Output } from "../command";
import { plain, table } from "../output/text";
import { containsText, formatName, quoteName } from "../resource";
import type { Session } from "../session";
import { ConsoleError } from "../sessions/remote/failures";
import { findChangeRefusal } from "../suggestions/command-refusal";
import { offerOtherDatabases } from "../suggestions/other-databases";

const TIMEOUT_MS = 2000;
const SHOWN_KEYS_MAX = 10;
const OTHER_KEYS = "Other keys contain this name. The lock that you mean may be one of them:";

export const EXACT_OPTION = {
  exact: { type: "boolean", help: "do not look for other keys or locks if this key does not exist" },
} as const;

/** In display order. */
const KEY_LABELS = ["confirmed lock", "possible lock", "not read", ""] as const;
export type LabeledKey = FoundKey & { readonly label: (typeof KEY_LABELS)[number] };

/** Reads the keys in the console's database, and sorts locks first. */
export async function labelFoundKeys(keys: readonly FoundKey[], session: Session): Promise<LabeledKey[]> {
  const read = await session.readLocks(keys.flatMap((key) => (key.howToOpen === null ? key.resource : [])));
  const locks = new Map(read.map((lock) => [lock.resource, lock]));
  const classify = ({ resource, howToOpen }: FoundKey): LabeledKey["label"] => {
    const lock = howToOpen === null ? locks.get(resource) : undefined;
    if (lock === undefined) return "not read";
    if (lock.rule?.kind === "not_locks") return "";
    if (lock.certainty === "confirmed") return "confirmed lock";
    if (lock.resemblance !== undefined) return "possible lock";
    return lock.verdict === "possibly_held" ? "not read" : "";
  };
  return keys
    .map((key) => ({ ...key, label: classify(key) }))
    .sort((a, b) => KEY_LABELS.indexOf(a.label) - KEY_LABELS.indexOf(b.label));
}

export function formatFoundKeys(keys: readonly LabeledKey[], session: Session): readonly string[] {
  if (keys.length === 0) return [];
  const rows = keys.map(({ resource, database, nodes, shard, label }) => [
    formatName(resource),
    `database ${database}`,
    shard === undefined || nodes.length > 1 ? nodes.join() : `Redis Cluster, shard ${plain(shard)}`,
    label,
  ]);
  const steps = new Set(
    keys.flatMap(({ howToOpen, otherDatabase }) =>
      otherDatabase?.offer.kind === "monitored" ? [] : (howToOpen ?? []),
    ),
  );
  return [
    ...table([["KEY", "LOCATION", "NODES", ""], ...rows]),
    ...Array.from(steps, plain),
    ...offerOtherDatabases(keys, session),
  ];
}

interface SimilarKeys {
  readonly keys: readonly FoundKey[];
  readonly complete: boolean;
  readonly gaps: readonly (KeySearchGap | { readonly kind: "not_searched"; readonly message: string })[];
}

export interface KeySearch {
  readonly similarKeys?: SimilarKeys;
  readonly labeled?: readonly LabeledKey[];
  /** Empty if a complete search found nothing. */
  readonly lines: readonly string[];
}

/** The keys that an absent name may stand for. */
export async function findSimilarKeys(
  resource: string,
  { values, signal }: Pick<Arguments, "values" | "signal">,
  session: Session,
): Promise<KeySearch> {
  if (values.exact === true) return { lines: [] };
  if (session.direct === null) return findListedLocks(resource, session);
  try {
    const result = await session.call("GET /keys", { query: { contains: resource, timeoutMs: TIMEOUT_MS }, signal });
    const keys = result.keys.filter((key) => key.resource !== resource || key.howToOpen !== null);
    const labeled = await labelFoundKeys(keys, session);
    const lines = [...formatFoundKeys(labeled.slice(0, SHOWN_KEYS_MAX), session)];
    if (keys.length > 0) lines.unshift(OTHER_KEYS);
    for (const { kind, message } of result.gaps)
      if (kind !== "result_limit") lines.push(`Search for similar keys incomplete: ${plain(message)}`);
    if (keys.length > SHOWN_KEYS_MAX || result.nextCursor !== null)
      lines.push(`For more, run: ${formatFind(resource, session)}`);
    return { similarKeys: { keys, complete: result.complete, gaps: result.gaps }, labeled, lines };
  } catch (error) {
    if (!AppError.is(error)) throw error;
    return {
      similarKeys: { keys: [], complete: false, gaps: [{ kind: "not_searched", message: error.message }] },
      lines: [`Prefixed keys and other databases were not searched. ${plain(error.message)}`],
    };
  }
}

/** As `findSimilarKeys`, but for a person, a running console also scans its small servers. */
export async function scanForSimilarKeys(
  resource: string,
  given: Pick<Arguments, "values" | "signal">,
  session: Session,
): Promise<KeySearch> {
  const { exact, json } = given.values;
  const mayScan = session.direct === null && exact !== true && json !== true && hasRole(session.rights, "operator");
  const scan = mayScan ? await scanSmallServers(resource, given.signal, session) : null;
  if (scan === null) return findSimilarKeys(resource, given, session);
  const scanned = scan.keys.filter((key) => key.resource !== resource || key.howToOpen !== null);
  // The list also has the locks of large servers, and those that the person may see but not search.
  const listed = await readListedKeys(resource, session);
  // Each label costs a request.
  const keys = rankFoundKeys([...scanned.slice(0, SHOWN_KEYS_MAX), ...listed], resource);
  const labeled = await labelFoundKeys(keys, session);
  const lines = keys.length === 0 ? [] : [OTHER_KEYS, ...formatFoundKeys(labeled, session)];
  const find = formatFind(resource, session);
  if (scanned.length > SHOWN_KEYS_MAX) lines.push(`For more, run: ${find}`);
  else if (!scan.complete) lines.push(`Not all keys were searched for similar names. To scan all keys, run: ${find}`);
  return { similarKeys: { keys, complete: scan.complete, gaps: scan.gaps }, labeled, lines };
}

/** Null if the console refuses, as a busy or older one does. That must not cost the answer about the typed name. */
async function scanSmallServers(
  contains: string,
  signal: AbortSignal,
  session: Session,
): Promise<KeySearchResult | null> {
  try {
    const query = { contains, timeoutMs: TIMEOUT_MS, keyLimit: AUTOMATIC_SCAN_KEY_LIMIT };
    return await session.call("GET /keys", { query, signal });
  } catch (error) {
    if (!signal.aborted && (AppError.is(error) || error instanceof ConsoleError)) return null;
    throw error;
  }
}

async function readListedKeys(text: string, session: Session): Promise<FoundKey[]> {
  const { locks } = await session.call("GET /locks", { query: { q: quoteName(text), limit: SHOWN_KEYS_MAX } });
  const { nodes: all } = await session.readCluster();
  return locks
    .filter(({ resource }) => resource !== text && containsText(resource, text))
    .map(({ resource, nodes: readings }): FoundKey => {
      const nodes = readings.flatMap(({ node, type }) => (type === null ? [] : node));
      const database = all.find((node) => node.id === nodes[0])?.database ?? 0;
      return { ...lockIdsOf(resource), resource, nodes, database, howToOpen: null };
    });
}

/** A running console answers from its list, without a scan. */
async function findListedLocks(text: string, session: Session): Promise<KeySearch> {
  const keys = await readListedKeys(text, session);
  const found = keys.length === 0 ? [] : [OTHER_KEYS, ...formatFoundKeys(await labelFoundKeys(keys, session), session)];
  const message = `Only listed locks were searched for similar names. To scan all keys, run: ${formatFind(text, session)}`;
  return {
    similarKeys: { keys, complete: false, gaps: [{ kind: "not_searched", message }] },
    lines: [...found, message],
  };
}

/** Before an action. It only informs: the action never moves to another key. */
export async function noteSimilarKeys(
  resource: string,
  given: Pick<Arguments, "values" | "signal" | "output">,
  session: Session,
): Promise<{ readonly isAbsent: boolean }> {
  const [lock] = await session.readLocks([resource]);
  const readings = lock?.nodes.filter(({ reading }) => reading !== "unknown") ?? [];
  if (readings.length === 0 || readings.some(({ type }) => type !== null)) return { isAbsent: false };
  const { lines } = await findSimilarKeys(resource, given, session);
  for (const line of lines) given.output.note(line);
  return { isAbsent: true };
}

/** For a list search without a match. */
export async function offerKeySearch(search: string, output: Output, session: Session): Promise<void> {
  const name = nameInSearch(search);
  if (name !== "") output.note(`To scan all key names, in other databases too, run: ${formatFind(name, session)}`);
  await offerTrace(output, session);
}

/** For a lock without a quorum. On several masters, or beside rising errors, its own name is the first to trace. */
export async function offerLockTrace(
  { verdict, n, resource, traceWarning }: LockDetail,
  hasErrors: boolean,
  output: Output,
  session: Session,
): Promise<void> {
  if (traceWarning !== undefined) return;
  const isMinority = verdict === "split" || verdict === "leftover";
  if (isMinority || (verdict === "free" && (n > 1 || hasErrors))) await offerTrace(output, session, resource);
  if (verdict === "free" && !hasErrors) await offerTrace(output, session);
}

/** @param resource the lock to trace; without it, all keys */
async function offerTrace(output: Output, session: Session, resource?: string): Promise<void> {
  if ((await findChangeRefusal(session, "POST /trace", [])) !== null) return;
  output.note(
    resource === undefined
      ? `To see which keys clients are refused right now, run: ${session.formatCommand(["trace"])}`
      : `To see who sends what to this lock, run: ${session.formatCommand(["why", lockWord(resource), "--trace"])}`,
  );
}

export function formatFind(text: string, session: Session): string {
  const word = readableKey(text) === text ? text.replace(/^-+/, "") : "TEXT";
  return session.formatCommand(["find", word || "TEXT"]);
}
