import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { count, epochMs } from "../numbers";

// A client is a process that uses the engine. Names, hosts and labels are reported by the client itself.

export const clientIdentitySchema = z.strictObject({ id: z.string(), name: z.string(), host: z.string(), pid: count });

export const holderClientSchema = clientIdentitySchema.extend({
  status: z.enum(["responsive", "unresponsive", "disconnected", "unknown"]),
  /** When this console first observed the status. It may have begun earlier. */
  statusSince: epochMs,
});

export const waitingClientSchema = clientIdentitySchema.extend({
  waitingMs: z.number().nonnegative(),
  label: z.string().nullable().optional(),
  /** Unless `responsive`, the wait is the last one that the client reported. */
  status: holderClientSchema.shape.status.optional(),
});

export const holdingSchema = z.strictObject({
  /** Label and acquire time are null unless the holder has reported this lock. */
  label: z.string().nullable(),
  acquiredAt: epochMs.nullable(),
  /** `leader`: held indefinitely while others wait. `expire`: left to expire on purpose. */
  intent: z.enum(["leader", "expire"]).nullable(),
  /** The holder is responsive and runs a routine that can be asked to stop. */
  canRequestRelease: z.boolean(),
  releaseRequestedAt: epochMs.nullable(),
});

const clientSchema = holderClientSchema.extend({
  /** Why the status is `unknown`. */
  statusReason: z.string().nullable(),
  startedAt: epochMs,
  version: z.string(),
  holds: count,
  /** Those of `holds` that are left to expire on purpose. */
  leftToExpire: count.optional(),
  waits: count,
});

export const clientListSchema = z.strictObject({
  readAt: epochMs,
  clients: z.array(clientSchema),
  /** What the console cannot read, and how to grant it. */
  notes: z.array(z.string()),
});

const lockNameSchema = z.strictObject({ ...LOCK_IDS, resource: z.string() });

export const clientDetailSchema = clientSchema.extend({
  readAt: epochMs,
  /** The first 1,000 of `holds`. */
  held: z.array(lockNameSchema.extend({ fingerprint: z.string(), ...holdingSchema.shape })),
  awaited: z.array(lockNameSchema.extend({ label: z.string().nullable(), waitingMs: z.number().nonnegative() })),
  notes: z.array(z.string()),
});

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
