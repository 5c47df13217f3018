import * as z from "zod";
import { readMoment } from "../../helpers/moment";
import { resourceOfId } from "../../logic/names/resource-id";
import { certaintySchema } from "./certainty";

const TEXT_MAX = 500;
const RESOURCE_MAX = 1024;
const OFFSET_MAX = 10_000_000;
/** Most rows of one page, and most locks that it follows in addition. */
export const VIEW_ROWS_MAX = 500;
const WATCHED_MAX = 50;

/** Most locks that one bulk action takes. */
export const BULK_ITEMS_MAX = 500;
/** The same for locks that all have one value, which names their holder. */
export const HOLDER_ITEMS_MAX = 5000;

/** The id of a lock, as the resource it names. */
export const resourceIdSchema = z
  .string()
  .transform((id, context) => {
    const resource = resourceOfId(id);
    if (resource !== null) return resource;
    context.addIssue({ code: "custom", message: "must be a resource, percent-encoded, or ~ and its base64url" });
    return z.NEVER;
  })
  .describe(
    "The lock's `pathId`: `~` and the resource name in base64url. " +
      "The percent-encoded name also works, unless a proxy decodes it or the client encodes it again.",
  );

export const VERDICTS = ["held", "at_risk", "possibly_held", "split", "leftover", "free"] as const;

export const LOCK_SORTS = [
  "verdict",
  "resource",
  "holder",
  "remaining",
  "since",
  "client",
  "attention",
  "votes",
  "waiting",
] as const;

const commaSeparated = z.string().transform((text) => text.split(",").filter((word) => word !== ""));

/** A comma-separated list of words out of `words`, as `verdict=held,split`. */
function listOf<const Word extends string>(words: readonly [Word, ...Word[]]) {
  return commaSeparated.pipe(z.array(z.enum(words)));
}

/** What a list is filtered and sorted by. */
const listingFields = {
  q: z
    .string()
    .max(TEXT_MAX)
    .default("")
    .describe("Search terms, separated by spaces: parts of names, glob patterns, or filters such as `is:stuck`."),
  exclude: z
    .string()
    .max(TEXT_MAX)
    .optional()
    .describe("Search terms as in `q`. A lock that matches any of them is left out."),
  family: z.string().max(RESOURCE_MAX).optional().describe("Only the locks of this family, such as `order:*:lock`."),
  include: z
    .literal("free")
    .optional()
    .describe("Also the free locks that have an issue, such as a lost lock without keys. `is:problem` implies it."),
  verdict: listOf(VERDICTS)
    .optional()
    .describe("Only locks with one of these comma-separated verdicts, such as `held,at_risk`."),
  certainty: certaintySchema.optional().describe("Only confirmed locks, or only possible ones."),
  layout: z.string().max(64).optional().describe("Only locks with this `layout.id`."),
  node: z.string().max(64).optional().describe("Only locks with a key on the node with this ID."),
  sort: z
    .string()
    .regex(new RegExp(`^-?(${LOCK_SORTS.join("|")})$`))
    .default("verdict")
    .describe("Column to sort by, with `-` in front for descending order."),
};
const offsetSchema = z.coerce.number().int().min(0).max(OFFSET_MAX).describe("Number of matching locks to skip.");

export const locksQuerySchema = z
  .strictObject({
    ...listingFields,
    pattern: z
      .string()
      .max(RESOURCE_MAX)
      .optional()
      .describe("Only names that match this case-sensitive pattern, in which `*` is the only wildcard."),
    count: z.literal("excluded").optional().describe("Adds `excluded` to the first page."),
    limit: z.coerce.number().int().min(1).max(1000).default(200),
    cursor: z
      .string()
      .max(2048)
      .optional()
      .describe("`nextCursor` of the previous page. It cannot be combined with `offset`."),
    offset: offsetSchema.optional(),
  })
  .refine(({ cursor, offset }) => cursor === undefined || offset === undefined, {
    path: ["offset"],
    message: "use either cursor or offset",
  });

/** Comma-separated IDs, which are turned into names. */
export const idListSchema = commaSeparated.pipe(z.array(resourceIdSchema).max(WATCHED_MAX)).default([]);

export const STREAM_TOPICS = ["causes", "families", "review", "alerts"] as const;
export type StreamTopic = (typeof STREAM_TOPICS)[number];

/**
 * What a page shows: `limit` rows from `offset` of a filtered and sorted list, and single locks. Without a `limit` the stream
 * brings every lock.
 */
export const eventsQuerySchema = z.strictObject({
  ...listingFields,
  limit: z.coerce
    .number()
    .int()
    .min(0)
    .max(VIEW_ROWS_MAX)
    .optional()
    .describe("Number of rows to follow, from `offset` on. If omitted, the stream follows all matching locks."),
  offset: offsetSchema.default(0),
  watch: idListSchema.describe("Comma-separated ids of locks that are followed regardless of the filter."),
  with: listOf(STREAM_TOPICS)
    .optional()
    .describe(
      "Comma-separated further events: `causes`, `families`, `review` or `alerts`. " +
        "Each has the response of the endpoint of that name.",
    ),
  families: z
    .string()
    .max(16_384)
    .default("")
    .describe("Query string for the `families` event, as for `GET /families` and URL-encoded once more."),
  figures: z
    .literal("slow")
    .optional()
    .describe("`slow`: an event in which only counts or measurements changed is sent at most every five seconds."),
});

/** A time as text or as a number, which is how the API returns it, as milliseconds since 1970. */
export const momentSchema = z
  .union([z.string().max(64), z.number()], {
    error: ({ input }) =>
      input === undefined ? "required" : "must be a time such as 2026-01-31T08:00:00Z, or Unix time",
  })
  .transform((time, context) => {
    const read = readMoment(String(time));
    if ("at" in read) return read.at;
    context.addIssue({ code: "custom", message: read.problem });
    return z.NEVER;
  });

/** Chooses actions in the record. */
export const actionFields = {
  q: z.string().max(TEXT_MAX).optional().describe("Only entries that contain each of these words."),
  resource: z.string().optional().describe("Only entries about this resource."),
  action: z
    .string()
    .max(256)
    .optional()
    .describe("Only these comma-separated actions or prefixes: `lock` matches every `lock.…`."),
  actor: z.string().max(256).optional().describe("Only actions by this user or API token."),
  from: momentSchema
    .optional()
    .describe(
      "Start of the range, in ISO 8601 or as Unix time in ms. " +
        "By default, the history covers 24 hours and the audit log has no limit.",
    ),
  to: momentSchema.optional().describe("End of the range, in ISO 8601 or as Unix time in ms; now by default."),
};

export const auditQuerySchema = z.strictObject({
  ...actionFields,
  correlation: z.string().max(64).optional().describe("Only the intent and the outcome with this `correlationId`."),
  cursor: z.string().max(64).optional(),
  limit: z.coerce.number().int().min(1).max(500).default(50),
});

export type LocksQuery = z.infer<typeof locksQuerySchema>;
export type EventsQuery = z.infer<typeof eventsQuerySchema>;
