import { setTimeout as sleep } from "node:timers/promises";
import * as z from "zod";
import { endpoint } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import type { ActionContext } from "../context";
import { fingerprintSchema, lockParamsSchema, reasonSchema } from "../input";
import { recorded } from "../record";
import { auditClient } from "./holder";
import { createNotHeldError, type NodeRead, readNodes } from "./read-nodes";

const WAIT_MS = 5000;
const WAIT_MS_MAX = 60_000;
const POLL_MS = 100;

const bodySchema = z.strictObject({
  fingerprint: fingerprintSchema,
  reason: reasonSchema.describe("Why the release is requested, for the holder and the audit log."),
  waitMs: z.number().int().min(0).max(WAIT_MS_MAX).default(WAIT_MS).describe("How long to wait for the release (ms)."),
});
type ReleaseRequest = z.output<typeof bodySchema> & { readonly resource: string; readonly signal: AbortSignal };

const answerSchema = z
  .strictObject({
    outcome: z
      .enum(["released", "still_held", "not_delivered"])
      .describe(
        "Status 200 does not mean success. Only `released` means that the holder no longer has the lock. " +
          "After the others, it may still release.",
      ),
    message: z.string(),
    mayHaveExpired: z
      .literal(true)
      .optional()
      .describe("With `released`: the lock ended at its TTL, so the holder may still be working."),
  })
  .meta({ title: "RequestReleaseResult" });
type RequestReleaseAnswer = z.infer<typeof answerSchema>;

const ANSWERS = {
  released: { outcome: "released", message: "The holder no longer has the lock." },
  expired: {
    outcome: "released",
    mayHaveExpired: true,
    message: "The lock ended at its TTL, so it may have expired while the holder was still working.",
  },
  held: { outcome: "still_held", message: "The holder received the request and has not released the lock yet." },
  revoked: {
    outcome: "still_held",
    message: "The lock was revoked meanwhile. It blocks other clients until it expires.",
  },
  unknown: {
    outcome: "still_held",
    message: "The request was sent, but too few nodes responded to confirm a release.",
  },
  unidentified: {
    outcome: "not_delivered",
    message: "The holder cannot be asked: it uses another library, or its identity is unavailable.",
  },
  unsupported: {
    outcome: "not_delivered",
    message: "The holder cannot be asked: it does not use the lock's abort signal.",
  },
  disowned: {
    outcome: "not_delivered",
    message: "The client reports that it does not hold this lock. It may have passed the token to another process.",
  },
  unconfirmed: {
    outcome: "not_delivered",
    message: "The holder did not confirm the request. If it is paused, it may still act on it when it resumes.",
  },
} as const satisfies Record<string, RequestReleaseAnswer>;

/** Changes no key: only the holder knows when its work has stopped. */
export const requestRelease = endpoint("POST /locks/{id}/request-release", {
  summary: "Ask the holder to stop its work and release the lock",
  role: "operator",
  changes: { names: ({ params }) => [params.resource] },
  errors: ["lock_changed", "quorum_unreachable"],
  params: lockParamsSchema,
  body: bodySchema,
  answer: answerSchema,
  run({ params: { resource }, body, signal }, context: ActionContext) {
    const { reason, ...details } = body;
    const { inventory } = context.cluster;
    return recorded(context, { action: "lock.release_requested", target: resource, reason, details }, async () => {
      const holder = await inventory.lookup.findHolder(resource, body.fingerprint);
      const nodes = await readNodes(context, resource);
      const expiresAt = findExpiry(nodes, body.fingerprint);
      if (expiresAt === null) throw createNotHeldError({ resource }, nodes);
      const answer =
        holder === null
          ? ANSWERS.unidentified
          : await askHolder(context, holder.client.id, { ...body, resource, signal }, expiresAt);
      await inventory.refresh([resource]);
      return { answer, outcome: answer.outcome, details: { ...details, ...auditClient(holder?.client) } };
    });
  },
});

async function askHolder(
  context: ActionContext,
  clientId: string,
  request: ReleaseRequest,
  expiresAt: number,
): Promise<RequestReleaseAnswer> {
  const { resource, fingerprint, reason } = request;
  const { inventory } = context.cluster;
  const delivery = await inventory.clients.send(clientId, { kind: "release", fingerprint, resource, reason });
  if (delivery.kind === "not_delivered") return { outcome: "not_delivered", message: delivery.reason };
  if (delivery.outcome === "not_listening") return ANSWERS.unsupported;
  // A holder without a reply may only be busy, so it gets the full time too.
  const isDisowned = delivery.outcome === "not_held";
  const state = await waitForRelease(context, isDisowned ? { ...request, waitMs: 0 } : request, expiresAt);
  if (state === "released" || delivery.outcome === "requested") return ANSWERS[state];
  return isDisowned ? ANSWERS.disowned : ANSWERS.unconfirmed;
}

async function waitForRelease(
  context: ActionContext,
  { resource, fingerprint, waitMs, signal }: ReleaseRequest,
  firstExpiresAt: number,
): Promise<"released" | "expired" | "revoked" | "held" | "unknown"> {
  const deadline = performance.now() + waitMs;
  let lastExpiresAt = firstExpiresAt;
  for (;;) {
    const nodes = await readNodes(context, resource);
    const expiresAt = findExpiry(nodes, fingerprint);
    const responding = nodes.filter(({ fault }) => fault === null);
    if (expiresAt === null && responding.length >= quorumOf(nodes.length)) {
      if (nodes.some(({ identity }) => identity?.recognition.id === REVOKED_LAYOUT_ID)) return "revoked";
      return performance.now() + POLL_MS < lastExpiresAt ? "released" : "expired";
    }
    lastExpiresAt = expiresAt ?? lastExpiresAt;
    const leftMs = deadline - performance.now();
    if (leftMs <= 0 || signal.aborted || context.console.stopping.aborted)
      return expiresAt === null ? "unknown" : "held";
    await sleep(Math.min(POLL_MS, leftMs));
  }
}

/** When the holder's last key expires, on the monotonic clock; null if no node reported one. */
function findExpiry(nodes: readonly NodeRead[], fingerprint: string): number | null {
  const ttls = nodes.flatMap(({ reading }) =>
    reading.kind === "token" && reading.fingerprint === fingerprint
      ? [reading.remainingMs ?? Number.POSITIVE_INFINITY]
      : [],
  );
  return ttls.length === 0 ? null : performance.now() + Math.max(...ttls);
}
