import * as z from "zod";
import {
  areRecordsOfSameHold,
  closeAsUnknown,
  endpoint,
  type Hold,
  type HoldRecord,
  hasRole,
  holderSearchSchema,
  isFilterWord,
  listSecretWords,
  lockIdsOf,
  locksQuerySchema,
  looksLikeToken,
  mayContainToken,
  mayLackLocks,
  maySeeKey,
  momentSchema,
  nameInSearch,
  readHolderText,
  searchedName,
  searchWords,
  toApiHold,
} from "@/lib/contract";
import { isDatabaseFailure } from "@/lib/database";
import { findGaps, findHoldsBy, findHoldsNamed } from "@/lib/history";
import { deriveHolderMarks, maskSessionsFor } from "@/lib/locks";
import { createConcurrencyLimit } from "../concurrency-limit";
import { type ActionContext, keyFilterOf } from "../context";
import { readExactKey } from "./exact-key";

const LOCKS_MAX = 200;
const DAY_MS = 24 * 60 * 60_000;
const SAMPLED =
  "Recorded holds are a sample. They can lack very short or very frequent holds, locks that were not confirmed, the last ten seconds, and times when no console ran.";

const limitSearches = createConcurrencyLimit(3, "hold searches");

export const searchHolds = endpoint("POST /holds/search", {
  summary: "Find present locks and recorded holds by a part of a name; for operators, also by a token or client ID",
  // A viewer's text only matches names, but it may still be a token.
  role: "viewer",
  errors: ["too_many_requests"],
  body: z.strictObject({
    q: z
      .string()
      .trim()
      .min(1)
      .max(1000)
      .describe("A part of a resource name or, for operators, a full token or client ID."),
    exclude: locksQuerySchema.shape.exclude,
    family: locksQuerySchema.shape.family,
    from: momentSchema
      .optional()
      .describe("Start of the range in which holds are searched by name, in ISO 8601 or as Unix time in ms."),
    to: momentSchema
      .optional()
      .describe("End of the range in which holds are searched by name, in ISO 8601 or as Unix time in ms."),
  }),
  hasSecretBody: true,
  answer: holderSearchSchema,
  async run({ body: { q, exclude, family, from, to } }, context: ActionContext) {
    const { inventory, store } = context.cluster;
    const { person } = context.caller;
    const query = { ...locksQuerySchema.parse({ sort: "resource" }), q, exclude, family, limit: LOCKS_MAX };
    const { readAt, locks, total, scan } = await inventory.list(query, person);
    const words = searchWords(q);
    // Pages keep a name such as `job:<UUID>` out of the URL of `GET /locks`. A bare token is not sent to the nodes.
    const exactKey = mayContainToken(q) && !words.some(looksLikeToken) ? await readExactKey(q, context) : undefined;
    const word = words.find(({ qualifier }) => qualifier === "holder:") ?? listSecretWords(q)[0];
    const marks = deriveHolderMarks(word === undefined ? q : readHolderText(word));
    const [hasName, maySee, part] = [searchedName({ q, exclude }), keyFilterOf(context), nameInSearch(q)];
    const fits = (name: string): boolean =>
      hasName(maskSessionsFor(person, name)) &&
      (!family || inventory.familyOf(name) === inventory.familyOf(family)) &&
      maySee(name);
    const hasNameWord = words.some((each) => each.text !== "" && !isFilterWord(each));
    const [byHolder, byName] = await limitSearches(context.console, async () => [
      hasRole(person, "operator") ? await findHoldsBy(store, marks, (name) => maySeeKey(person, name)) : null,
      hasNameWord ? await findHoldsNamed(store, part, fits, { from, to }) : null,
    ]);
    const own = byHolder?.holds ?? [];
    const isListed = (hold: HoldRecord): boolean =>
      own.some((other) => other.resource === hold.resource && areRecordsOfSameHold(other, hold));
    const isPresent = ({ end, resource, fingerprint }: HoldRecord): boolean =>
      end === null && locks.some((lock) => lock.resource === resource && lock.holder?.fingerprint === fingerprint);
    const holds = [...own, ...(byName?.holds ?? []).filter((hold) => !isListed(hold))]
      .filter((hold) => !isPresent(hold))
      .map((hold) => ({
        ...lockIdsOf(hold.resource),
        resource: hold.resource,
        ...(inventory.conclusions.annotate(hold.resource, [
          toApiHold(closeAsUnknown(inventory.names.showStoredHold(hold)), maySeeKey(person, hold.resource)),
        ])[0] as Hold),
      }));
    const missing = new Set([...(byHolder?.gaps ?? []), ...(byName?.gaps ?? [])]);
    if (byHolder === null && word !== undefined)
      missing.add("Only names were searched: a search by token or client ID requires the operator role.");
    if (total > locks.length) missing.add(`Only ${locks.length} of ${total} present locks are listed.`);
    if (mayLackLocks(scan)) missing.add("Not all keys have been read, so present locks may be missing.");
    const searched = byName ?? byHolder;
    const notes = [...missing, ...(searched?.notes ?? []), SAMPLED];
    if (words.length > 1 && word !== undefined) notes.push("The other search terms only filter present locks.");
    if (person.patterns?.length) notes.push(`Your access is limited to ${person.patterns.join(", ")}.`);
    const until = Math.min(to ?? readAt, readAt);
    const unobserved = await findGaps(store, { from: from ?? until - DAY_MS, to: until }, readAt).catch(
      (error: unknown) => {
        if (!isDatabaseFailure(error)) throw error;
        return undefined;
      },
    );
    const gaps = unobserved && [...(searched?.deleted ?? []), ...unobserved];
    const complete = missing.size === 0;
    return { readAt, locks, exactKey, holds, complete, nextTo: byName?.searchedAfter, gaps, notes };
  },
});
