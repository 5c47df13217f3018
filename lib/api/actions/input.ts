import * as z from "zod";
import { AppError, type Input, nodeOfSegment, refusedField, resourceIdSchema } from "@/lib/contract";
import { canonicalKey, isGuardKey, marginMs, TTL_MS_MAX, TTL_MS_MIN } from "@/lib/engine/core";
import { type Master, VALUE_BYTES_MAX } from "@/lib/masters";
import type { ActionContext } from "./context";

// Input that several actions take, and the checks of it that need more than a schema.

/** Longest name of a resource, in UTF-8 bytes. Redis would take 512 MB, but every node stores the name. */
const RESOURCE_BYTES_MAX = 1024;
const RESOURCES_MAX = 16;
const REASON_MAX = 500;

/** The name of an existing key, which its client may have made longer than the console would. */
export const keyNameSchema = z
  .string()
  .overwrite(canonicalKey)
  .min(1, "a resource name is required")
  // In UTF-8 each half would become the same replacement character, so that different names would be one lock.
  .refine((name) => name.isWellFormed(), "must not contain a lone surrogate");
export const resourceSchema = keyNameSchema.refine(
  (name) => new TextEncoder().encode(name).length <= RESOURCE_BYTES_MAX,
  `at most ${RESOURCE_BYTES_MAX} bytes`,
);
export const resourcesSchema = z.array(resourceSchema).max(RESOURCES_MAX);

export const ttlMsSchema = z
  .number()
  .int()
  .min(TTL_MS_MIN)
  .max(TTL_MS_MAX)
  .describe("Requested TTL (ms), at most REDLOCK_MAX_TTL_MS.");
export const tokenSchema = z
  .string()
  .min(1)
  .max(VALUE_BYTES_MAX)
  .refine((token) => !token.includes("\0"), "must not contain a NUL character")
  .describe("The token that the acquire returned.");
export const fingerprintSchema = z
  .string()
  .regex(/^[0-9a-f]{8}$/, "8 lower-case hexadecimal digits")
  .describe("The lock's `holder.fingerprint`. The action applies only while the lock has that token.");
export const expirySchema = z
  .string()
  .max(512)
  .regex(/^(any|(never|\d{1,16})(,(never|\d{1,16}))*)$/, 'the expiry that a dry run returned, or "any"')
  .optional()
  .describe(
    "The `expiry` of a dry run, or `any` to accept an active holder. `any` also accepts a later holder with this value, unless a console has seen the hold of the `holdId` end.",
  );
export const isLockSchema = z
  .boolean()
  .optional()
  .describe("Confirms that a key is a lock. It is needed if a dry run returns `mayBeData`.");
export const oldKeysOnlySchema = z
  .boolean()
  .optional()
  .describe(
    "Finishes a force-expire: deletes only the keys that it missed, by their node, value and expiry. " +
      "If there are none, the error is `lock_changed`.",
  );
export const reasonSchema = z
  .string()
  .trim()
  .min(3, "must be at least 3 characters")
  .max(REASON_MAX)
  .describe("Why the action is taken, for the audit log.");
export const dryRunSchema = z
  .boolean()
  .default(false)
  .describe("Only reports what would happen, and returns the `holdId` to send with the action.");

/** `{id}` of a path, as the resource that it names. */
export const lockParamsSchema = z.object({ id: resourceIdSchema }).transform(({ id }) => ({ resource: id }));

/** `{node}` of a path: the name of a node. */
export const nodeParamsSchema = z.object({
  node: z
    .string()
    .transform((text, context) => {
      try {
        return nodeOfSegment(text);
      } catch {
        context.addIssue({ code: "custom", message: "must be the name of a node, percent-encoded" });
        return z.NEVER;
      }
    })
    .describe("Node ID, from `GET /cluster`."),
});

/** The locks that a token changes: one over several resources is extended and released as a whole. */
export function namesWithToken(
  {
    params: { resource },
    body: { token, resources = [] },
  }: Input<{ readonly resource: string }, unknown, { readonly token?: string; readonly resources?: readonly string[] }>,
  { cluster: { holdings } }: ActionContext,
): readonly string[] {
  const lock = token === undefined ? holdings.findKeptAlive(resource) : holdings.find(token, resource);
  return [resource, ...resources, ...(lock?.resources ?? [])];
}

/** @throws AppError invalid_request for a key of the guard: a lock written over a fence counter, or a release of one, breaks fencing */
export function checkResources(resources: readonly string[]): void {
  const value = resources.find(isGuardKey);
  if (value === undefined) return;
  const rule = "the prefix redlock:{guard}: is reserved for the restart guard and fencing counters";
  throw refusedField("body", "resources", value, rule);
}

/** @throws AppError invalid_request for a TTL longer than REDLOCK_MAX_TTL_MS, or not longer than the margin for clocks */
export function checkTtl({ cluster: { maxTtlMs, engine } }: ActionContext, ttlMs: number): void {
  if (ttlMs > maxTtlMs) {
    const rule = `at most ${maxTtlMs} (REDLOCK_MAX_TTL_MS), the quarantine period of a restarted node`;
    throw refusedField("body", "ttlMs", ttlMs, rule);
  }
  const takenOffMs = Math.ceil(marginMs(ttlMs, engine.settings));
  if (ttlMs <= takenOffMs) {
    const { clockErrorMs } = engine.settings;
    const rule = `too short: ${takenOffMs}ms is subtracted for clock error and drift, with REDLOCK_CLOCK_ERROR_MS=${clockErrorMs}`;
    throw refusedField("body", "ttlMs", ttlMs, rule);
  }
}

/** @throws AppError not_found */
export function masterNamed({ cluster: { masters } }: ActionContext, node: string): Master {
  const master = masters.find(({ id }) => id === node);
  if (master === undefined) throw new AppError("not_found", `Unknown node: ${node}.`);
  return master;
}
