import * as z from "zod";
import {
  closeAsUnknown,
  endpoint,
  type Hold,
  type HoldRecord,
  hasRole,
  holderSearchSchema,
  listSecretWords,
  locksQuerySchema,
  maySeeKey,
  readHolderText,
  resourceIdOf,
  searchWords,
  toApiHold,
} from "@/lib/contract";
import { findHoldsBy } from "@/lib/history";
import { deriveHolderMarks } from "@/lib/locks";
import { createConcurrencyLimit } from "./concurrency-limit";
import type { ActionContext } from "./context";

const LOCKS_MAX = 200;
const SAMPLED =
  "Recorded holds are a sample. They can lack very short or very frequent holds, locks that were not confirmed, the last ten seconds, and times when no console ran.";

const limitSearches = createConcurrencyLimit(3, "holder searches");

export const searchHolds = endpoint("POST /holds/search", {
  summary: "Search locks without a URL; for operators, a full token or client ID finds its present and recorded holds",
  // A viewer's text only matches names, but it may still be a token.
  role: "viewer",
  errors: ["too_many_requests"],
  body: z.strictObject({ q: z.string().trim().min(1).max(1000) }),
  hasSecretBody: true,
  answer: holderSearchSchema,
  async run({ body: { q } }, { console, cluster, caller: { person } }: ActionContext) {
    const query = { ...locksQuerySchema.parse({ sort: "resource" }), q, limit: LOCKS_MAX };
    const { readAt, locks, total, scan } = await cluster.inventory.list(query, person);
    const words = searchWords(q);
    const word = words.find(({ qualifier }) => qualifier === "holder:") ?? listSecretWords(q)[0];
    const marks = deriveHolderMarks(word === undefined ? q : readHolderText(word));
    const stored = hasRole(person, "operator")
      ? await limitSearches(console, () => findHoldsBy(cluster.store, marks, (name) => maySeeKey(person, name)))
      : { holds: [], gaps: ["Only names were searched: a search by token or client ID requires the operator role."] };
    const isPresent = ({ end, resource, fingerprint }: HoldRecord): boolean =>
      end === null && locks.some((lock) => lock.resource === resource && lock.holder?.fingerprint === fingerprint);
    const holds = stored.holds
      .filter((hold) => !isPresent(hold))
      .map((hold) => ({
        id: resourceIdOf(hold.resource),
        resource: hold.resource,
        ...(cluster.inventory.conclusions.annotate(hold.resource, [toApiHold(closeAsUnknown(hold))])[0] as Hold),
      }));
    const gaps = [...stored.gaps];
    if (total > locks.length) gaps.push(`Only ${locks.length} of ${total} present locks are listed.`);
    if (scan.complete < scan.n || scan.unjudged)
      gaps.push("Not all keys have been read, so present locks may be missing.");
    const notes = [...gaps, SAMPLED];
    if (words.length > 1) notes.push("The other search terms only filter present locks.");
    if (person.patterns?.length) notes.push(`Your access is limited to ${person.patterns.join(", ")}.`);
    return { readAt, locks, holds, complete: gaps.length === 0, notes };
  },
});
