import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { count, epochMs } from "../numbers";

// A client is a process that uses the engine. Names, hosts and labels are reported by the client itself.

export const clientIdentitySchema = z
  .strictObject({
    id: z.string().describe("ID of the client, a process that uses this engine."),
    name: z.string().describe("Name that the client reports."),
    host: z.string().describe("Host name that the client reports."),
    pid: count.describe("Process ID on the client's host."),
  })
  .meta({ title: "ClientIdentity" });

export const holderClientSchema = clientIdentitySchema
  .extend({
    status: z
      .enum(["responsive", "unresponsive", "disconnected", "unknown"])
      .meta({ title: "ClientStatus" })
      .describe("Whether the client is connected and replies. A disconnected client may still be running."),
    statusSince: epochMs.describe(
      "When this console first observed the status (Unix time in ms). It may have begun earlier.",
    ),
  })
  .meta({ title: "HolderClient" });

export const waitingClientSchema = clientIdentitySchema
  .extend({
    waitingMs: z.number().nonnegative().describe("How long the client has waited (ms)."),
    label: z.string().nullable().optional().describe("Label that the client gave its acquire; null if none."),
    status: holderClientSchema.shape.status
      .optional()
      .describe(
        "Whether the client is connected and replies. " +
          "Unless `responsive`, the wait is the last one that the client reported.",
      ),
  })
  .meta({ title: "WaitingClient" });

export const holdingSchema = z
  .strictObject({
    label: z.string().nullable().describe("Label that the holder gave the lock; null if it has reported none."),
    acquiredAt: epochMs
      .nullable()
      .describe("When the holder acquired the lock (Unix time in ms); null unless it has reported that."),
    intent: z
      .enum(["leader", "expire"])
      .meta({ title: "HolderIntent" })
      .nullable()
      .describe(
        "Purpose that the holder declared; null if none. `leader`: held indefinitely while others wait. " +
          "`expire`: left to expire on purpose.",
      ),
    canRequestRelease: z.boolean().describe("The holder is responsive and runs a routine that can be asked to stop."),
    releaseRequestedAt: epochMs
      .nullable()
      .describe("When the holder was asked to release (Unix time in ms); null if no request is known."),
  })
  .meta({ title: "Holding" });

const clientSchema = holderClientSchema
  .extend({
    statusReason: z.string().nullable().describe("Why the status is `unknown`; otherwise null."),
    startedAt: epochMs.describe("When the client process started (Unix time in ms)."),
    version: z.string().describe("Version of the protocol by which the client reports itself."),
    holds: count.describe("Number of locks that the client holds."),
    leftToExpire: count.optional().describe("Number of held locks that are left to expire on purpose."),
    blocks: z.array(z.string()).optional().describe("Names of the clients that wait for its locks that have an issue."),
    waits: count.describe("Number of waiting calls, counted once for each resource."),
    nodeCounts: z
      .array(count)
      .optional()
      .describe("Number of nodes on each list that the client locks on; absent if it has reported none."),
    hasOtherNodes: z
      .literal(true)
      .optional()
      .describe("Its list of nodes differs from one that at least as many connected clients use."),
  })
  .meta({ title: "Client" });

export const clientListSchema = z
  .strictObject({
    readAt: epochMs,
    clients: z.array(clientSchema).describe("Processes that use this engine."),
    notes: z.array(z.string()).describe("What the console cannot read, and how to grant it."),
  })
  .meta({ title: "ClientList" });

const lockNameSchema = z.strictObject({ ...LOCK_IDS, resource: z.string() });

export const clientDetailSchema = clientSchema
  .extend({
    readAt: epochMs,
    held: z
      .array(lockNameSchema.extend({ fingerprint: z.string(), ...holdingSchema.shape }))
      .describe("Locks that the client holds, up to 1,000."),
    awaited: z
      .array(
        lockNameSchema.extend({
          label: z.string().nullable().describe("Label that the client gave its acquire; null if none."),
          waitingMs: z.number().nonnegative().describe("How long the client has waited (ms)."),
        }),
      )
      .describe("Locks that the client waits for."),
    notes: z.array(z.string()).describe("What the console cannot find out about the client."),
  })
  .meta({ title: "ClientDetail" });

export type ClientIdentity = z.infer<typeof clientIdentitySchema>;
export type HolderClient = z.infer<typeof holderClientSchema>;
export type ClientStatus = HolderClient["status"];
export type WaitingClient = z.infer<typeof waitingClientSchema>;
export type LockHolding = z.infer<typeof holdingSchema>;
export type ClientSummary = z.infer<typeof clientSchema>;
export type ClientList = z.infer<typeof clientListSchema>;
export type ClientDetail = z.infer<typeof clientDetailSchema>;

/** The client that holds what operators acquire on the pages. */
export const CONSOLE_CLIENT_NAME = "redlock-console";

/** Whether a process belonged to a demonstration that has ended. Its past holds stay in the record, but raise no issue or alert. */
export type IsRetired = (client: Pick<ClientIdentity, "name" | "pid"> | null | undefined) => boolean;
