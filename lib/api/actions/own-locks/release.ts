import * as z from "zod";
import { AppError, endpoint } from "@/lib/contract";
import { asToken } from "@/lib/engine/core";
import { fingerprintOf } from "@/lib/engine/redis";
import type { ActionContext } from "../context";
import { checkResources, lockParamsSchema, namesWithToken, resourcesSchema, tokenSchema } from "../input";
import { recorded } from "../record";
import { chooseEngine, SkippingEngine, skipNodesSchema } from "./skip-nodes";
import { voteSchema, votesOf } from "./votes";

export const releaseAnswerSchema = z
  .strictObject({
    outcome: z
      .enum(["released", "expired", "lost", "unknown"])
      .describe(
        "Status 200 does not mean success. `released`: deleted on a majority. " +
          "`expired`: too few nodes still had the keys. `lost`: a majority has another holder. " +
          "`unknown`: too few nodes replied, and remaining keys will expire.",
      ),
    votes: z.array(
      voteSchema
        .extend({
          vote: z
            .enum(["released", "gone", "refused", "timeout", "unreachable", "quarantined", "error"])
            .describe("The node's reply. `gone`: it had no key. `refused`: the key has another holder."),
        })
        .meta({ title: "ReleaseVote" }),
    ),
  })
  .meta({ title: "ReleaseResult" });
export type ReleaseAnswer = z.infer<typeof releaseAnswerSchema>;

/** Releases the lock that a token holds, on every node. A lock that is gone already is an outcome. */
export const release = endpoint("POST /locks/{id}/release", {
  summary: "Release a lock",
  role: "operator",
  changes: { names: namesWithToken },
  errors: ["not_found"],
  params: lockParamsSchema,
  body: z.strictObject({
    token: tokenSchema
      .optional()
      .describe("The token that the acquire returned. Omit it to release a lock that this console keeps alive."),
    resources: resourcesSchema.optional().describe("The other resources of a lock that covers several."),
    skipNodes: skipNodesSchema,
  }),
  answer: releaseAnswerSchema,
  async run({ params: { resource }, body }, context: ActionContext) {
    const kept = body.token === undefined ? context.cluster.holdings.findKeptAlive(resource) : null;
    const token = body.token ?? kept?.token;
    if (token === undefined) throw new AppError("not_found", await explainNotKeptAlive(context, resource));
    const resources = [...new Set([resource, ...(body.resources ?? [])])];
    checkResources(resources);
    const details = { resources, fingerprint: fingerprintOf(token) };
    const lock = kept ?? context.cluster.holdings.find(token, resource);
    const engine = chooseEngine(context.cluster, body.skipNodes, lock);
    return recorded(context, { action: "lock.released", target: resource, details }, async () => {
      const outcome = await engine.release(lock ?? { resources, token: asToken(token) });
      const votes = votesOf(await outcome.settled());
      if (outcome.kind !== "unknown") context.cluster.holdings.remove(token);
      const released = lock?.resources ?? resources;
      const reached = context.cluster.masters.filter(
        ({ id }) => !(engine instanceof SkippingEngine && engine.isSkipping(id)),
      );
      // The console acquires without queueing, so its release does not wake the next client of a fair lock's queue. By a call of its own: where
      // the rights for the queue are missing, the release still succeeds.
      await Promise.all(reached.flatMap((master) => released.map((name) => master.grantNextWaiter(name))));
      await context.cluster.inventory.refresh(released);
      return { answer: { outcome: outcome.kind, votes }, outcome: outcome.kind, details: { ...details, votes } };
    });
  },
});

/** Behind a load balancer, the lock may belong to another console. Only that one has the token. */
async function explainNotKeptAlive({ cluster }: ActionContext, resource: string): Promise<string> {
  const refusal = "This console is not auto-extending a lock with this name.";
  const { holder } = await cluster.inventory.lookup.detail(resource);
  if (!holder) return refusal;
  const withToken = "send its token, which works on every console.";
  if (!holder.client || cluster.holdings.isOwn(holder.fingerprint)) return `${refusal} To release it, ${withToken}`;
  const { name, host, pid } = holder.client;
  return `${refusal} It was acquired by ${name} on ${host} (PID ${pid}). Release it there, or ${withToken}`;
}
