import * as z from "zod";
import {
  AppError,
  connectionBodySchema,
  connectionIdSchema,
  connectionSchema,
  connectionTestSchema,
  endpoint,
  maySeeKey,
  otherDatabasesSchema,
} from "@/lib/contract";
import { createConcurrencyLimit } from "../concurrency-limit";
import type { ActionContext, ConsoleContext } from "../context";
import { recorded } from "../record";

const limitChanges = createConcurrencyLimit(5, "connection requests");
const limitSamples = createConcurrencyLimit(2, "database samples");
const listSchema = z.strictObject({ connections: z.array(connectionSchema).describe("The saved connections.") });

export const listConnections = endpoint("GET /connections", {
  summary: "List saved connections, without their passwords",
  isOfConsole: true,
  role: "admin",
  answer: listSchema.extend({
    identifiesHoldersByDefault: z
      .literal(true)
      .optional()
      .describe(
        "REDLOCK_IDENTIFY_HOLDERS turns on holder identification for connections without a choice of their own.",
      ),
  }),
  async run(_, context: ConsoleContext) {
    const { connections } = permit(context).console;
    return {
      connections: connections.list(),
      identifiesHoldersByDefault: connections.identifiesHoldersByDefault || undefined,
    };
  },
});

export const saveConnection = endpoint("POST /connections", {
  summary: "Test a connection and save it as a cluster, replacing the one with the same ID",
  isOfConsole: true,
  errors: ["connection_failed", "too_many_requests"],
  body: connectionBodySchema,
  hasSecretBody: true,
  bodyBytesMax: 1024 * 1024,
  answer: connectionTestSchema.extend({
    connection: connectionSchema.describe("The connection as saved, or as a dry run would save it."),
  }),
  async run({ body }, given: ConsoleContext) {
    const context = permit(given, body.id);
    const { connection, onlyHidesValues, test, listReleases, save } = context.console.connections.draft(body);
    const { id, nodes, keyPatterns, readOnly, identifyHolders, showValues } = connection;
    // Viewers read the audit log, and must not learn the Redis user.
    const details = {
      addresses: nodes.replace(/(?<=\/\/).*@|\?[^#\n]*/g, "").split("\n"),
      keyPatterns,
      readOnly,
      ...(identifyHolders !== undefined && { identifyHolders }),
      ...(showValues && { showValues }),
    };
    const outcome = body.dryRun ? "tested" : "saved";
    return limitChanges(context.console, () =>
      recorded(context, { action: `connection.${outcome}`, target: id, details }, async () => {
        const tested = await test();
        const releases = listReleases();
        const result = { ...tested, ...(releases.length > 0 && { releases }) };
        const hasFailed = result.outcome === "failed" || (result.outcome !== "passed" && !body.allowUnreachable);
        if (hasFailed && (body.dryRun || !onlyHidesValues)) {
          const errors = result.findings.flatMap(({ level, text }) => (level === "error" ? text : []));
          throw new AppError("connection_failed", errors.join(" "), { details: result });
        }
        if (!body.dryRun && releases.some((resource) => body.mayRelease?.includes(resource) === false))
          throw new AppError("connection_failed", "Not saved: this would release locks that are not in mayRelease.", {
            details: result,
          });
        if (!body.dryRun) await save();
        return { answer: { ...result, connection }, outcome, details };
      }),
    );
  },
});

export const removeConnection = endpoint("DELETE /connections/{connection}", {
  summary: "Remove a saved connection, and keep its records",
  isOfConsole: true,
  errors: ["not_found", "too_many_requests"],
  params: z.object({ connection: connectionIdSchema }),
  answer: listSchema,
  async run({ params }, given: ConsoleContext) {
    const context = permit(given);
    const { connections } = context.console;
    return limitChanges(context.console, () =>
      recorded(context, { action: "connection.removed", target: params.connection, details: {} }, async () => {
        await connections.remove(params.connection);
        return { answer: { connections: connections.list() }, outcome: "removed", details: {} };
      }),
    );
  },
});

export const sampleOtherDatabases = endpoint("GET /discovery/databases", {
  summary: "Sample the nodes' other databases for locks, and say how to monitor each",
  role: "operator",
  readsPermittedNames: true,
  errors: ["too_many_requests"],
  answer: otherDatabasesSchema,
  async run(_, { console, cluster, caller: { person } }: ActionContext) {
    // Another database may belong to a cluster that this user may not use.
    if (person.clusters !== null)
      return { databases: [], problems: ["Sampling other databases needs permission for all clusters."] };
    const { databases, problems } = await limitSamples(console, () =>
      cluster.discovery.sampleOtherDatabases((key) => maySeeKey(person, key)),
    );
    return {
      databases: databases.map((each) => ({
        ...each,
        offer: console.connections.offerDatabase(cluster.config.id, each.database, person),
      })),
      problems,
    };
  },
});

function permit({ console, caller }: ConsoleContext, editedId?: string): ActionContext {
  const refusal = console.connections.findRefusal(caller.person);
  if (refusal !== null) throw new AppError("forbidden", refusal);
  return { console, caller, cluster: console.connections.findAuditCluster(editedId) };
}
