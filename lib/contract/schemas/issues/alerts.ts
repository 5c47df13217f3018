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
export const successorSchema = z.strictObject({ title: z.string(), nextStep: z.string(), page: z.string() });

export function describeSuccessor({ title }: Successor): string {
  return `Another alert continues: ${title}.`;
}

const alertSchema = z.strictObject({
  /** The same as long as the problem lasts, and when it returns. */
  id: z.string(),
  cause: z.enum(ALERT_CAUSES),
  title: z.string(),
  text: z.string(),
  nextStep: z.string(),
  runbookUrl: z.string().optional(),
  /** Path of the page about it. */
  page: z.string(),
  since: epochMs,
  /** When it first began, if it has ended and returned since. */
  firstSince: epochMs.optional(),
  /** Null while it lasts, and while it cannot be known. */
  endedAt: epochMs.nullable(),
  successor: successorSchema.optional(),
  /** Since when browsers show it as a notification; null = not yet, muted, or no longer. */
  raisedAt: epochMs.nullable(),
  /** Neither observed now nor known to be resolved. */
  isUnconfirmed: z.boolean().optional(),
  /** A silence covers the alert, or silences cover all of its locks. */
  isSilenced: z.boolean().optional(),
  /** The first of its locks; once it is resolved, of all that it has had. */
  resources: z.array(z.string()).optional(),
  /** Of the first of `resources`. */
  family: z.string().optional(),
});

/** A silence, as stored. */
export const muteSchema = z.strictObject({
  id: z.string(),
  at: epochMs,
  until: epochMs,
  person: z.string(),
  reason: z.string().nullable(),
  /** An alert type, an alert ID, `lock:NAME` or `pattern:GLOB`; null = all. */
  cause: z.string().nullable(),
  /** What is due to this node alone; null = all. */
  node: z.string().nullable(),
});

const deliverySchema = z.strictObject({
  id: z.string(),
  at: epochMs,
  /** Of the webhook. */
  webhook: z.string(),
  event: z.enum(["began", "ended", "test"]),
  title: z.string(),
  state: z.enum(["waiting", "delivered", "failed"]),
  tries: z.number().int().nonnegative(),
  /** Of the last try; null when there was none, or it succeeded. */
  failure: z.string().nullable(),
});

export const alertListSchema = z.strictObject({
  readAt: epochMs,
  /** Those that last first, then those of the last hour. */
  alerts: z.array(alertSchema),
  /** Those that still hold. */
  mutes: z.array(muteSchema.extend({ resource: z.string().optional(), pattern: z.string().optional() })),
  webhooks: z.array(
    z.strictObject({
      id: z.string(),
      /** Its form and host. The rest of its address is a secret. */
      name: z.string(),
      causes: z.array(z.enum(ALERT_CAUSES)),
      afterMs: epochMs,
    }),
  ),
  /** Newest first. */
  deliveries: z.array(deliverySchema),
});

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
  /** Id of the webhook. */
  webhook: z.string().max(64),
});

export const alertTestSchema = z.strictObject({
  isDelivered: z.boolean(),
  /** Null when it was delivered. */
  failure: z.string().nullable(),
});

export type AlertCause = (typeof ALERT_CAUSES)[number];
export type Successor = z.infer<typeof successorSchema>;
export type Alert = z.infer<typeof alertSchema>;
export type AlertList = z.infer<typeof alertListSchema>;
