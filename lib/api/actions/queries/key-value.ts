import { AppError, endpoint, globMatcher, type KeyValue, keyValueSchema, maySeeKey } from "@/lib/contract";
import { hashKeyName } from "@/lib/locks";
import type { StoredValue } from "@/lib/masters";
import { createConcurrencyLimit } from "../concurrency-limit";
import type { ActionContext } from "../context";
import { lockParamsSchema } from "../input";
import { recorded } from "../record";
import { formatValue } from "./format-value";

const limitReads = createConcurrencyLimit(5, "value requests");

const TURNED_OFF =
  "Showing values is off for this cluster. For a saved connection, edit it and select Show values. Otherwise set " +
  "REDLOCK_SHOW_VALUES=1, or showValues in its entry of REDLOCK_CLUSTERS, and restart the console.";

/** A POST, so that no other site, prefetch or cache can cause a reading in an admin's name. */
export const readKeyValue = endpoint("POST /locks/{id}/value", {
  summary: "Read the value of a key, and record in the audit log who asked",
  role: "admin",
  readsPermittedNames: true,
  errors: ["too_many_requests"],
  params: lockParamsSchema,
  answer: keyValueSchema,
  async run({ params: { resource } }, context: ActionContext) {
    checkValueAccess(resource, context);
    const intent = {
      action: "lock.value_read",
      target: nameForAuditLog(resource, context),
      details: {},
      // A direct command must work while the database is down.
      ...(context.caller.isDirect && { spooling: "fallback" as const }),
    } as const;
    return limitReads(context.console, () =>
      recorded(context, intent, async () => {
        const answer = await readNodes(resource, context);
        return { answer, outcome: answer.values.length > 0 ? "read" : "no_value", details: {} };
      }),
    );
  },
});

/** @throws AppError forbidden */
export function checkValueAccess(resource: string, { console, cluster, caller }: ActionContext): void {
  const { person, isDirect } = caller;
  const { id, showValues } = cluster.config;
  if (!isDirect && (showValues !== true || console.connections.hidesValues(id)))
    throw new AppError("forbidden", TURNED_OFF);
  if (!maySeeKey(person, resource))
    throw new AppError("forbidden", `Your permissions are limited to ${person.patterns?.join(", ")}.`);
  if (!cluster.patternsRead.some((pattern) => globMatcher(pattern)(resource))) {
    const patterns = cluster.patternsRead.join(", ");
    throw new AppError(
      "forbidden",
      `This key is outside the cluster's key patterns: ${patterns}. Add one that matches it to the connection, or to REDLOCK_KEY_PATTERNS.`,
    );
  }
}

/** Every role reads the audit log, and the name of a session is a secret. */
export function nameForAuditLog(resource: string, { cluster }: ActionContext): string {
  const isPublic = cluster.inventory.names.createKeyFilter({ role: "viewer", patterns: [] }, "data");
  return isPublic(resource) ? resource : hashKeyName(resource);
}

async function readNodes(resource: string, { cluster: { masters, wallClock } }: ActionContext): Promise<KeyValue> {
  const found: { readonly node: string; readonly value: StoredValue }[] = [];
  const unread: KeyValue["unread"] = [];
  const answers = await Promise.all(masters.map((master) => master.readValue?.(resource)));
  for (const [index, { id: node }] of masters.entries()) {
    const answer = answers[index];
    if (answer?.kind === "value") found.push({ node, value: answer });
    else if (answer?.kind !== "no_key")
      unread.push({ node, reason: answer !== undefined && "reason" in answer ? answer.reason : "no reply" });
  }
  const readAt = Math.round(wallClock());
  const values = [...Map.groupBy(found, ({ value }) => JSON.stringify(value)).values()]
    .toSorted((a, b) => b.length - a.length)
    .flatMap((group) =>
      group[0] === undefined ? [] : { nodes: group.map(({ node }) => node), ...formatValue(group[0].value, readAt) },
    );
  return { readAt, values, unread };
}
