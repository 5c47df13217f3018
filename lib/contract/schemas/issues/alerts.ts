import * as z from "zod";
import { globMatcher } from "@/lib/masters/layouts";
import { epochMs } from "../numbers";

// `GET /alerts`: problems of which people are told, and what became of the messages.

/** What messages can be about, as in `REDLOCK_ALERTS`. */
export const ALERT_CAUSES = [
  "no_quorum",
  "one_failure_away",
  "two_holders",
  "stuck",
  "no_expiry",
  "quarantined",
] as const;

/** An ongoing alert about the locks or nodes of a resolved one. */
export const successorSchema = z.strictObject({
  title: z.string(),
  nextStep: z.string(),
  page: z.string().describe("Path of the alert's page in the console."),
});

export function describeSuccessor({ title }: Successor): string {
  return `Another alert continues: ${title}.`;
}

const endingSchema = z.strictObject({ text: z.string(), nextStep: z.string().optional() });

export const occurrenceSchema = z.strictObject({
  title: z.string(),
  since: epochMs.describe("When the problem began (Unix time in ms)."),
  endedAt: epochMs.describe("When the problem ended (Unix time in ms)."),
  resources: z.array(z.string()).describe("Names of the first locks that it had."),
  ending: endingSchema.optional().describe("For an alert about holds: how they ended, and what remained to be done."),
  isSilenced: z.boolean().optional().describe("A silence covers the alert, or silences cover all of these locks."),
});

const alertSchema = z
  .strictObject({
    id: z.string().describe("Alert ID. It stays the same while the problem lasts, and when it returns."),
    cause: z.enum(ALERT_CAUSES).meta({ title: "AlertType" }).describe("Type of alert."),
    title: z.string(),
    text: z.string(),
    nextStep: z.string(),
    runbookUrl: z.string().optional().describe("Runbook link from a rule; absent if none."),
    page: z.string().describe("Path of the alert's page in the console."),
    since: epochMs.describe("When the problem began (Unix time in ms)."),
    firstSince: epochMs
      .optional()
      .describe("When the problem first began (Unix time in ms); absent unless it has ended and returned."),
    occurrences: z.array(occurrenceSchema).optional().describe("Up to 10 earlier ones of the last hour, newest first."),
    endedAt: epochMs
      .nullable()
      .describe("When the problem ended (Unix time in ms); null while it lasts or its state is unknown."),
    ending: endingSchema
      .optional()
      .describe("For a resolved alert about holds: how they ended, and what remains to be done."),
    successor: successorSchema.optional().describe("For a resolved alert: an ongoing alert about its locks or nodes."),
    raisedAt: epochMs
      .nullable()
      .describe("Since when browsers show a notification (Unix time in ms); null if not yet, no longer, or silenced."),
    isUnconfirmed: z.boolean().optional().describe("The problem is neither observed now nor known to be resolved."),
    isSilenced: z.boolean().optional().describe("A silence covers the alert, or silences cover all of its locks."),
    resources: z
      .array(z.string())
      .optional()
      .describe("Names of the alert's first locks. A resolved alert draws on all that it has had."),
    family: z.string().optional().describe("Family of the first of `resources`."),
  })
  .meta({ title: "Alert" });

/** A silence, as stored. */
export const silenceSchema = z.strictObject({
  id: z.string().describe("Silence ID."),
  at: epochMs.describe("When the silence was created (Unix time in ms)."),
  until: epochMs.describe("When the silence ends (Unix time in ms)."),
  person: z.string().describe("Who created the silence."),
  reason: z.string().nullable().describe("Reason that the user gave; null if none."),
  cause: z
    .string()
    .nullable()
    .describe("What is silenced: an alert type, an alert ID, `lock:NAME` or `pattern:GLOB`; null for any."),
  node: z
    .string()
    .nullable()
    .describe("Limits the silence to alerts that are due to this node alone; null for no such limit."),
});

const deliverySchema = z
  .strictObject({
    id: z.string().describe("Delivery ID."),
    at: epochMs.describe("When the notification was created (Unix time in ms)."),
    webhook: z.string().describe("Name of the receiving webhook."),
    event: z
      .enum(["began", "ended", "test", "missed"])
      .describe(
        "Whether the notification reports an alert's start or growth, its end, a test, or alerts that ended undelivered.",
      ),
    title: z.string(),
    state: z.enum(["waiting", "delivered", "failed"]).describe("State of the delivery."),
    tries: z.number().int().nonnegative().describe("Number of attempts so far."),
    failure: z.string().nullable().describe("Why the last attempt failed; null if it succeeded or there was none."),
  })
  .meta({ title: "Delivery" });

export const alertListSchema = z
  .strictObject({
    readAt: epochMs,
    alerts: z.array(alertSchema).describe("Ongoing alerts, then those of the last hour."),
    mutes: z
      .array(
        silenceSchema
          .extend({
            resource: z.string().optional().describe("The silenced resource; absent for other scopes."),
            pattern: z.string().optional().describe("Glob pattern of the silenced resources; absent for other scopes."),
          })
          .meta({ title: "Silence" }),
      )
      .describe("Active silences."),
    webhooks: z
      .array(
        z
          .strictObject({
            id: z.string().describe("Webhook ID."),
            name: z.string().describe("The webhook's format and host. The rest of its URL is secret."),
            causes: z
              .array(z.enum(ALERT_CAUSES).meta({ title: "AlertType" }))
              .describe("Alert types that the webhook receives."),
            afterMs: epochMs.describe("How long a problem must last before it is sent (ms)."),
          })
          .meta({ title: "Webhook" }),
      )
      .describe("Configured webhooks."),
    deliveries: z.array(deliverySchema).describe("Webhook notifications, newest first."),
  })
  .meta({ title: "AlertList" });

interface LockScope {
  readonly resource?: string;
  readonly pattern?: string;
}

/**
 * A lock or pattern is kept in `cause`. Earlier releases that share the database drop unknown fields and read a null `cause` as "all alerts", but they
 * preserve an unknown `cause` and match nothing with it.
 */
export function encodeLockScope({ resource, pattern }: LockScope): string | null {
  if (resource !== undefined) return `lock:${resource}`;
  return pattern === undefined ? null : `pattern:${pattern}`;
}

export function decodeLockScope(cause: string | null): LockScope {
  if (cause?.startsWith("lock:")) return { resource: cause.slice("lock:".length) };
  return cause?.startsWith("pattern:") ? { pattern: cause.slice("pattern:".length) } : {};
}

/** Tests whether a lock or pattern silence covers a lock. */
export function matchSilencedLocks(silences: readonly { readonly cause: string | null }[]): (name: string) => boolean {
  const matchers = silences.map(({ cause }) => {
    const { resource, pattern } = decodeLockScope(cause);
    return pattern === undefined ? (name: string): boolean => name === resource : globMatcher(pattern);
  });
  return (name) => matchers.some((matches) => matches(name));
}

export const alertTestBodySchema = z.strictObject({
  webhook: z.string().max(64).describe("Webhook ID, from `GET /alerts`."),
});

export const alertTestSchema = z.strictObject({
  isDelivered: z.boolean().describe("Whether the webhook accepted the notification. A failure also has status 200."),
  failure: z.string().nullable().describe("Why the delivery failed; null if it succeeded."),
});

export type AlertCause = (typeof ALERT_CAUSES)[number];
export type Successor = z.infer<typeof successorSchema>;
export type Alert = z.infer<typeof alertSchema>;
export type AlertList = z.infer<typeof alertListSchema>;

/** Whether an alert is about overlaps that happened. The other alerts of its type are about the risk of one. */
export function isOverlapAlert({ id, cause }: Alert): boolean {
  return cause === "two_holders" && !/^two_holders-(lost|primaries)/.test(id);
}
