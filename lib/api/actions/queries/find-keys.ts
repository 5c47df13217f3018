import { endpoint, keySearchQuerySchema, keySearchSchema, mayChange } from "@/lib/contract";
import { withLinkedSignal } from "@/lib/engine/core";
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
    const result = await limitSearches(console, () =>
      withLinkedSignal([signal, console.stopping], (searching) =>
        searchKeys(cluster.masters, {
          ...query,
          signal: searching,
          // Another database may belong to a cluster that this user may not use.
          mayReadOtherDatabases: person.clusters === null,
          isPermitted: (resource) => mayChange(person, resource),
        }),
      ),
    );
    const { connections } = console;
    const elsewhere = result.keys.filter(({ howToOpen }) => howToOpen !== null);
    for (const [database, keys] of Map.groupBy(elsewhere, (key) => key.database)) {
      const urls = connections.listDatabaseUrls(cluster.config.id, database);
      if (urls.length === 0) continue;
      const offer = connections.offerDatabase(cluster.config.id, database, person);
      for (const key of keys) key.otherDatabase = { urls, offer };
    }
    return result;
  },
});
