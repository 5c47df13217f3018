import * as z from "zod";
import { endpoint } from "@/lib/contract";
import { asToken } from "@/lib/engine/core";
import { fingerprintOf, systemClock } from "@/lib/engine/redis";
import type { ActionContext } from "../context";
import {
  checkResources,
  checkTtl,
  lockParamsSchema,
  namesWithToken,
  resourcesSchema,
  tokenSchema,
  ttlMsSchema,
} from "../input";
import { recorded } from "../record";
import { chooseEngine, skipNodesSchema } from "./skip-nodes";
import { voteSchema, votesOf } from "./votes";

export const extendAnswerSchema = z
  .strictObject({
    outcome: z
      .enum(["extended", "lost", "unknown"])
      .describe(
        "Status 200 does not mean success. `extended`: a quorum confirmed. " +
          "`lost`: the keys expired or have another holder. " +
          "`unknown`: not confirmed, so the lock keeps its earlier validity.",
      ),
    validityMs: z
      .number()
      .describe("Time left for which the caller may rely on the lock, as of the response (ms); 0 if none is known."),
    healed: z.array(z.string()).describe("IDs of the nodes on which the key was missing and is being restored."),
    votes: z.array(
      voteSchema
        .extend({
          vote: z
            .enum(["extended", "missing", "refused", "timeout", "unreachable", "quarantined", "error"])
            .describe("The node's reply. `missing`: it has no key. `refused`: the key has another holder."),
        })
        .meta({ title: "ExtendVote" }),
    ),
  })
  .meta({ title: "ExtendResult" });
/** Extends the lock that a token holds. */
export const extend = endpoint("POST /locks/{id}/extend", {
  summary: "Extend a lock",
  role: "operator",
  changes: { names: namesWithToken },
  params: lockParamsSchema,
  body: z.strictObject({
    token: tokenSchema,
    ttlMs: ttlMsSchema,
    resources: resourcesSchema.optional().describe("The other resources of a lock that covers several."),
    skipNodes: skipNodesSchema,
  }),
  answer: extendAnswerSchema,
  async run({ params: { resource }, body }, context: ActionContext) {
    const { token, ttlMs } = body;
    checkTtl(context, ttlMs);
    const resources = [...new Set([resource, ...(body.resources ?? [])])];
    checkResources(resources);
    const details = { resources, ttlMs, fingerprint: fingerprintOf(token) };
    // The console has the validity of its own locks. For any other token the nodes decide.
    const lock = context.cluster.holdings.find(token, resource);
    const engine = chooseEngine(context.cluster, body.skipNodes, lock);
    let remainingMs = (): number => 0;
    const answer = await recorded(context, { action: "lock.extended", target: resource, details }, async () => {
      const outcome = await engine.tryExtend(lock ?? { resources, token: asToken(token) }, ttlMs);
      const isExtended = outcome.kind === "extended";
      const endsAt = systemClock.now() + (isExtended ? outcome.validityMs : 0);
      remainingMs = () => lock?.remaining() ?? Math.max(0, endsAt - systemClock.now());
      const votes = votesOf(await outcome.settled());
      await context.cluster.inventory.refresh(resources);
      const kind = outcome.kind === "capped" ? "unknown" : outcome.kind;
      const healed: string[] = isExtended ? [...outcome.healing] : [];
      return { answer: { outcome: kind, healed, votes }, outcome: kind, details: { ...details, votes } };
    });
    // Computed last, since the slowest node, the list and the record took time.
    return { ...answer, validityMs: Math.floor(remainingMs()) };
  },
});
