import { endpoint, keySearchQuerySchema, keySearchSchema, mayChange } from "@/lib/contract";
import { searchKeys } from "@/lib/locks";
import { createConcurrencyLimit } from "../concurrency-limit";
import type { ActionContext } from "../context";

const limitSearches = createConcurrencyLimit(3, "key searches");

export const findKeys = endpoint("GET /keys", {
  summary: "Search key names in all databases",
  role: "operator",
  readsPermittedNames: true,
  errors: ["too_many_requests"],
  query: keySearchQuerySchema,
  answer: keySearchSchema,
  async run({ query, signal }, { console, cluster, caller: { person } }: ActionContext) {
    return limitSearches(console, () =>
      searchKeys(cluster.masters, {
        ...query,
        signal: AbortSignal.any([signal, console.stopping]),
        // Another database may belong to a cluster that this user may not use.
        mayReadOtherDatabases: person.clusters === null,
        isPermitted: (resource) => mayChange(person, resource),
      }),
    );
  },
});
