import {
  escapeGlob,
  type FoundKey,
  KEY_SEARCH_RESULTS_MAX,
  type KeySearchGap,
  type KeySearchQuery,
  type KeySearchResult,
  lockIdsOf,
  lowerAscii,
  RESULT_LIMIT_GAP,
  rankFoundKeys,
} from "@/lib/contract";
import { bytesOfKey, isGuardKey } from "@/lib/engine/core";
import { createFailedScanner, type KeyScanner, type Master } from "@/lib/masters";
import { bytesOf, isNameTooLong } from "@/lib/masters/layouts";
import { decodeCursor, encodeCursor, type ScanPosition, shortHash } from "./cursor";
import { scanServer } from "./scan-server";

const NAME_BYTES_MAX = 8192;
const GAPS_MAX = 50;
const GLOB_TEXT_MAX = 64;

interface KeySearchRequest extends KeySearchQuery {
  readonly signal: AbortSignal;
  readonly mayReadOtherDatabases: boolean;
  /** Whether the user may see a name. Names that are not permitted affect neither the results nor their limits. */
  isPermitted(resource: string): boolean;
}

/** Searches the key names of all nodes, shards and databases. No value is read. @throws AppError for an invalid cursor */
export async function searchKeys(masters: readonly Master[], request: KeySearchRequest): Promise<KeySearchResult> {
  const { contains, signal } = request;
  const deadline = performance.now() + request.timeoutMs;
  const searchId = shortHash(JSON.stringify([contains, masters.map(({ id }) => id)]));
  const previous = request.cursor === undefined ? null : decodeCursor(request.cursor, searchId);
  const matcher = createMatcher(contains);
  const servers: Record<string, ScanPosition | null> = {};
  const gaps = previous?.gaps ?? [];
  let keys: FoundKey[] = [];

  function addGap(gap: KeySearchGap): void {
    if (gaps.length < GAPS_MAX && !gaps.some(({ message }) => message === gap.message)) gaps.push(gap);
  }

  function addNames(master: Master, shard: string | null, database: number, names: readonly string[]): void {
    const matches = names.filter((name) => matcher.accepts(name) && !isGuardKey(name) && request.isPermitted(name));
    if (matches.length === 0) return;
    const howToOpen = database === master.database ? null : explainDatabase(masters[0] ?? master, database);
    for (const resource of matches) {
      if (Buffer.byteLength(bytesOfKey(resource) ?? resource) > NAME_BYTES_MAX)
        addGap({ kind: "long_name", message: `Matching names of more than ${NAME_BYTES_MAX} bytes are not shown.` });
      else
        keys.push({
          ...lockIdsOf(resource),
          resource,
          database,
          nodes: [master.id],
          howToOpen,
          ...(shard !== null && { shard }),
        });
    }
    keys = rankFoundKeys(keys, contains);
    if (keys.splice(KEY_SEARCH_RESULTS_MAX).length > 0) addGap(RESULT_LIMIT_GAP);
  }

  async function searchServer(master: Master, scanner: KeyScanner): Promise<void> {
    const name = `Node ${master.id}${scanner.shard === null ? "" : `, shard ${scanner.shard}`}`;
    const cluster = masters.length === 1 ? "Redis Cluster" : `Redis Cluster ${master.id}`;
    const part = scanner.shard === null ? `Part of the ${cluster}` : `${cluster}, shard ${scanner.shard}`;
    const subject = master.listGaps?.() ? part : name;
    const from = previous?.servers[name];
    try {
      servers[name] =
        from === null
          ? null
          : await scanServer(
              scanner,
              {
                match: matcher.glob,
                database: master.database,
                mayReadOtherDatabases: request.mayReadOtherDatabases,
                keyLimit: request.keyLimit,
                isOver: () => signal.aborted || performance.now() >= deadline,
                onNames: (database, names) => addNames(master, scanner.shard, database, names),
                onGap: (kind, message) => addGap({ kind, message: `${subject}: ${message}.` }),
              },
              from,
            );
    } finally {
      await scanner.close();
    }
  }

  await Promise.all(
    masters.map(async (master) => {
      const scanners = (await master.createKeyScanners?.()) ?? [];
      if (scanners.length === 0) await searchServer(master, createFailedScanner("no server to scan"));
      await Promise.all(scanners.map((scanner) => searchServer(master, scanner)));
    }),
  );
  if (previous !== null && Object.keys(previous.servers).sort().join() !== Object.keys(servers).sort().join())
    addGap({ kind: "node", message: "The shards changed during the search. Search again." });

  const positions = Object.values(servers).filter((position) => position !== null);
  const nextCursor = positions.length === 0 ? null : encodeCursor({ searchId, servers, gaps });
  if (nextCursor !== null)
    gaps.push({ kind: "timeout", message: "The search stopped before it had scanned all keys." });
  for (const key of keys) key.nodes.sort();
  return { keys, complete: gaps.length === 0, gaps, nextCursor, progress: estimateProgress(positions) };
}

/**
 * Builds the glob for SCAN, and a filter for the names that it returns. The text matches literally, except that letter
 * case and Unicode normalization are ignored: people misremember the first and cannot see the second in a log.
 */
function createMatcher(text: string): { readonly glob: string | Buffer; accepts(name: string): boolean } {
  const toGlob = (literal: string): string =>
    `*${escapeGlob(chooseGlobText(lowerAscii(literal))).replace(/[a-z]/gi, (letter) => `[${letter.toLowerCase()}${letter.toUpperCase()}]`)}*`;
  const composed = text.normalize("NFC");
  const others = text.replace(/[ -~]/g, "");
  const hasOneSpelling = composed === text.normalize("NFD") && others.toLowerCase() === others.toUpperCase();
  if (bytesOfKey(text) !== null || hasOneSpelling) {
    const wanted = lowerAscii(bytesOf(text));
    const glob = Buffer.from(toGlob(wanted), "latin1");
    return { glob, accepts: (name) => lowerAscii(bytesOf(name)).includes(wanted) };
  }
  // A glob cannot ignore the case or normalization of other characters than ASCII. So the server matches the longest
  // ASCII part, and `accepts` compares the whole text.
  const asciiParts = composed.split(/[^ -~]/).filter((part) => text.includes(part));
  const [longest = ""] = asciiParts.sort((a, b) => b.length - a.length);
  return {
    glob: toGlob(longest),
    accepts(name) {
      const raw = bytesOfKey(name);
      const decoded = raw === null ? name : Buffer.from(raw).toString();
      // Normalization is quadratic in a run of combining marks.
      const normalized = isNameTooLong(decoded) ? decoded : decoded.normalize("NFC");
      return decoded.includes(text) || normalized.toLowerCase().includes(composed.toLowerCase());
    },
  };
}

/**
 * The part of a text that the server gets: the longest one that repeats its first character at most once. The server
 * tries a glob at each position of a name, and with such a part no character is compared more than three times.
 */
function chooseGlobText(text: string): string {
  let longest = "";
  for (let start = 0; start < text.length; start += 1) {
    const second = text.indexOf(text.charAt(start), start + 1);
    const third = second === -1 ? -1 : text.indexOf(text.charAt(start), second + 1);
    const part = text.slice(start, third === -1 ? undefined : third).slice(0, GLOB_TEXT_MAX);
    if (part.length > longest.length) longest = part;
  }
  return longest;
}

function explainDatabase({ address, sentinelName }: Master, database: number): string {
  const direct = address.startsWith("/") ? `redis+unix://${address}?db=${database}` : `redis://${address}/${database}`;
  const example = sentinelName ? `sentinel://SENTINELS/${sentinelName}/${database}` : direct;
  return (
    `To open a key in database ${database}, put that number in each node URL, as in ${example} (keep your scheme, credentials and options). ` +
    "Set these URLs in REDLOCK_NODES, or add them to REDLOCK_CLUSTERS as another cluster."
  );
}

/** The progress of the slowest server from 0 to 1, since all are scanned in parallel; null if a size is unknown. */
function estimateProgress(unfinished: readonly ScanPosition[]): number | null {
  let progress = 1;
  for (const { scannedKeys, totalKeys } of unfinished) {
    if (!totalKeys) return null;
    progress = Math.min(progress, 0.99, Math.floor((100 * scannedKeys) / totalKeys) / 100);
  }
  return progress;
}
