import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { isFilterWord, searchWords } from "../../logic/search/search-words";
import { databaseOfferSchema } from "../recognition/discovery";

export const KEY_SEARCH_RESULTS_MAX = 200;
export const KEY_SEARCH_MS_MAX = 10_000;
/** A search that nobody asked to scan skips a server with this many keys. */
export const AUTOMATIC_SCAN_KEY_LIMIT = 100_000;
/** Duration of one request of a search that shows progress. */
const STEP_MS = 1000;

export const keySearchQuerySchema = z.strictObject({
  contains: z.string().min(1).max(4096).describe("Text that the key name must contain."),
  timeoutMs: z.coerce
    .number()
    .int()
    .min(1)
    .max(KEY_SEARCH_MS_MAX)
    .default(KEY_SEARCH_MS_MAX)
    .describe("How long this request may scan (ms)."),
  keyLimit: z.coerce
    .number()
    .int()
    .min(1)
    .optional()
    .describe("Skips a server that has at least this many keys in all its databases, or does not report its size."),
  cursor: z.string().min(1).max(16_000).optional(),
});
export type KeySearchQuery = z.output<typeof keySearchQuerySchema>;

const foundKeySchema = z
  .strictObject({
    ...LOCK_IDS,
    resource: z.string(),
    database: z.number().int().describe("Number of the logical database."),
    nodes: z.array(z.string()).describe("IDs of the nodes on which the key was found."),
    shard: z.string().optional().describe("On a Redis Cluster: the address of the primary on which it was found."),
    howToOpen: z
      .string()
      .nullable()
      .describe(
        "How to reach a key in another database, for which `/locks/{id}` would read a different key; " +
          "null in the console's database.",
      ),
    otherDatabase: z
      .strictObject({
        urls: z
          .array(z.string())
          .describe(
            "URLs of the nodes with that database. `USER`, `PASSWORD` and `SENTINEL_PASSWORD` are placeholders.",
          ),
        offer: databaseOfferSchema.describe("How to monitor the database."),
      })
      .optional()
      .describe("For a key in another database: the ways to read that database."),
  })
  .meta({ title: "FoundKey" });
export type FoundKey = z.infer<typeof foundKeySchema>;

export const keySearchGapSchema = z.strictObject({
  kind: z.enum(["timeout", "result_limit", "long_name", "node", "database"]).describe("What limited the search."),
  message: z.string(),
});
export type KeySearchGap = z.infer<typeof keySearchGapSchema>;

export const keySearchSchema = z
  .strictObject({
    keys: z.array(foundKeySchema).describe("Matching keys, locks or not, closest first."),
    complete: z.boolean().describe("The search has finished and missed nothing."),
    gaps: z
      .array(keySearchGapSchema)
      .describe("Why the search is incomplete, including what its earlier requests missed."),
    nextCursor: z.string().nullable(),
    progress: z
      .number()
      .nullable()
      .describe("Estimated share of the keys that were scanned, 0 to 1; null if a server does not report its size."),
  })
  .meta({ title: "KeySearch" });
export type KeySearchResult = z.infer<typeof keySearchSchema>;

export const RESULT_LIMIT_GAP: KeySearchGap = {
  kind: "result_limit",
  message: `Only the ${KEY_SEARCH_RESULTS_MAX} closest matches are shown. Search for a longer text.`,
};

/** Merges duplicates and sorts the closest first: the same letter case, then names that end with the text, since frameworks add prefixes, then short names. */
export function rankFoundKeys(keys: readonly FoundKey[], text: string): FoundKey[] {
  const merged = new Map<string, FoundKey>();
  for (const key of keys) {
    const identity = `${key.database} ${key.howToOpen === null} ${key.resource}`;
    const known = merged.get(identity);
    merged.set(identity, known ? { ...known, nodes: [...new Set([...known.nodes, ...key.nodes])] } : key);
  }
  const folded = text.toLowerCase();
  const rate = ({ resource }: FoundKey): number =>
    2 * Number(resource.includes(text)) + Number(resource.toLowerCase().endsWith(folded));
  return [...merged.values()].sort(
    (a, b) =>
      rate(b) - rate(a) ||
      a.resource.length - b.resource.length ||
      a.database - b.database ||
      (a.resource < b.resource ? -1 : 1),
  );
}

/** Follows the cursors of a search for `durationMs`, and yields everything found so far after each request. */
export async function* followKeySearch(
  request: (query: KeySearchQuery) => Promise<KeySearchResult>,
  contains: string,
  durationMs: number,
  previous: KeySearchResult | null = null,
): AsyncGenerator<KeySearchResult> {
  let leftMs = durationMs;
  let result = previous;
  do {
    const timeoutMs = Math.max(1, Math.min(STEP_MS, Math.ceil(leftMs)));
    leftMs -= timeoutMs;
    const page = await request({ contains, timeoutMs, cursor: result?.nextCursor ?? undefined });
    const keys = rankFoundKeys([...(result?.keys ?? []), ...page.keys], contains);
    const isLimit = ({ kind }: KeySearchGap): boolean => kind === "result_limit";
    const isTruncated = keys.length > KEY_SEARCH_RESULTS_MAX || result?.gaps.some(isLimit);
    const gaps = isTruncated && !page.gaps.some(isLimit) ? [...page.gaps, RESULT_LIMIT_GAP] : page.gaps;
    result = { ...page, keys: keys.slice(0, KEY_SEARCH_RESULTS_MAX), gaps, complete: gaps.length === 0 };
    yield result;
  } while (result.nextCursor !== null && leftMs > 0);
}

/** The longest part of a list search, without wildcards, that may be part of a key name; empty if there is none. */
export function nameInSearch(search: string): string {
  const names = searchWords(search).filter((word) => !isFilterWord(word));
  const parts = names.flatMap(({ text }) => (/[*?]/.test(text) ? text.split(/[*?\\]|\[[^\]]*\]?/) : text));
  return parts.reduce((longest, part) => (part.length > longest.length ? part : longest), "");
}
