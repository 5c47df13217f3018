import * as z from "zod";
import { readMoment } from "../../helpers/moment";
import { resourceOfId } from "../../logic/names/resource-id";
import { CERTAINTIES } from "./certainty";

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
export const resourceIdSchema = z.string().transform((id, context) => {
  const resource = resourceOfId(id);
  if (resource !== null) return resource;
  context.addIssue({ code: "custom", message: "must be a resource, percent-encoded, or ~ and its base64url" });
  return z.NEVER;
});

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

/** A comma-separated list of words out of `words`, as `verdict=held,split`. */
function listOf<const Word extends string>(words: readonly [Word, ...Word[]]) {
  return z
    .string()
    .transform((text) => text.split(",").filter((word) => word !== ""))
    .pipe(z.array(z.enum(words)));
}

/** What a list is filtered and sorted by. */
const listingFields = {
  /** Free text and qualifiers, see `search.ts`. */
  q: z.string().max(TEXT_MAX).default(""),
  /** Words of the same form. A lock that fits any of them is left out. */
  exclude: z.string().max(TEXT_MAX).optional(),
  /** Only the locks of this family, such as `order:*:lock`. */
  family: z.string().max(RESOURCE_MAX).optional(),
  /** Also the free locks that have an issue, such as a lost lock without keys. `is:problem` implies it. */
  include: z.literal("free").optional(),
  verdict: listOf(VERDICTS).optional(),
  certainty: z.enum(CERTAINTIES).optional(),
  layout: z.string().max(64).optional(),
  node: z.string().max(64).optional(),
  /** Column, with `-` in front for descending. */
  sort: z
    .string()
    .regex(new RegExp(`^-?(${LOCK_SORTS.join("|")})$`))
    .default("verdict"),
};
/** Number of rows before the first one. */
const offsetSchema = z.coerce.number().int().min(0).max(OFFSET_MAX);

export const locksQuerySchema = z
  .strictObject({
    ...listingFields,
    /** Only the names that match it, in the same letter case. As in a family, `*` is the only wildcard. */
    pattern: z.string().max(RESOURCE_MAX).optional(),
    /** Adds `excluded` to the first page. */
    count: z.literal("excluded").optional(),
    limit: z.coerce.number().int().min(1).max(1000).default(200),
    /** Continues after the last row of the previous page. */
    cursor: z.string().max(2048).optional(),
    offset: offsetSchema.optional(),
  })
  .refine(({ cursor, offset }) => cursor === undefined || offset === undefined, {
    path: ["offset"],
    message: "use either cursor or offset",
  });

/** Comma-separated IDs, which are turned into names. */
export const idListSchema = z
  .string()
  .transform((text) => text.split(",").filter((id) => id !== ""))
  .pipe(z.array(resourceIdSchema).max(WATCHED_MAX))
  .default([]);

export const STREAM_TOPICS = ["causes", "families", "review", "alerts"] as const;
export type StreamTopic = (typeof STREAM_TOPICS)[number];

/**
 * What a page shows: `limit` rows from `offset` of a filtered and sorted list, and single locks. Without a `limit` the stream
 * brings every lock.
 */
export const eventsQuerySchema = z.strictObject({
  ...listingFields,
  limit: z.coerce.number().int().min(0).max(VIEW_ROWS_MAX).optional(),
  offset: offsetSchema.default(0),
  /** Comma-separated ids of locks that are followed regardless of the filter. */
  watch: idListSchema,
  /** Further events, each with the response of the endpoint of that name, about once a second. */
  with: listOf(STREAM_TOPICS).optional(),
  /** The query of `GET /families`, URL-encoded once more. */
  families: z.string().max(16_384).default(""),
  /** `slow`: an event in which only counts or measurements changed is sent at most every five seconds. */
  figures: z.literal("slow").optional(),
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
  /** Each word must occur in the entry. */
  q: z.string().max(TEXT_MAX).optional(),
  resource: z.string().max(RESOURCE_MAX).optional(),
  /** Actions, or their beginnings, separated by commas: `lock` means every `lock.…`. */
  action: z.string().max(256).optional(),
  actor: z.string().max(256).optional(),
  from: momentSchema.optional(),
  to: momentSchema.optional(),
};

export const auditQuerySchema = z.strictObject({
  ...actionFields,
  /** The intent and the outcome of one action. */
  correlation: z.string().max(64).optional(),
  /** `nextCursor` of the previous answer. */
  cursor: z.string().max(64).optional(),
  limit: z.coerce.number().int().min(1).max(500).default(50),
});

export type LocksQuery = z.infer<typeof locksQuerySchema>;
export type EventsQuery = z.infer<typeof eventsQuerySchema>;
