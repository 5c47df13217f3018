import * as z from "zod";
import { AppError, countOf, endpoint, maySeeLock, readableKey } from "@/lib/contract";
import { describeVote } from "@/lib/engine/core";
import type { ActionContext } from "../context";
import { reasonSchema } from "../input";
import { recorded } from "../record";

const GUARD_MARKERS = ["redlock:{guard}:losses", "redlock:{guard}:node"];
const NAMES_MAX = 3;

export const bootstrapAnswerSchema = z
  .strictObject({
    nodes: z
      .array(
        z.strictObject({
          node: z.string(),
          admitted: z.boolean().describe("Whether the node was admitted. Otherwise it stays in quarantine."),
          reason: z.string().nullable().describe("Why the node was not admitted; null if it was."),
        }),
      )
      .describe("Result on each node. Status 200 does not mean that all were admitted."),
    keys: z
      .array(z.string())
      .describe("The markers that were cleared, where they exist. Those under an application's key prefix are not."),
  })
  .meta({ title: "BootstrapResult" });

/**
 * Lets every master vote at once. The operator declares that no lock can be held now: while locks are held, it can let two clients hold
 * one. It ends the quarantines of both modes, auto and full. The full guard also needs it after a change of the list of masters.
 */
export const bootstrap = endpoint("POST /cluster/bootstrap", {
  summary: "Declare that no lock is held, so that all nodes vote immediately",
  role: "admin",
  errors: ["guard_off", "locks_held"],
  body: z.strictObject({ reason: reasonSchema }),
  answer: bootstrapAnswerSchema,
  async run({ body: { reason } }, context: ActionContext) {
    if (context.cluster.guard.mode === "off")
      throw new AppError("guard_off", "The restart guard is off (REDLOCK_GUARD=off), so no node is quarantined.");
    await refuseIfLocksAreHeld(context);
    const intent = { action: "cluster.bootstrapped", target: "cluster", reason, details: {} } as const;
    return recorded(context, intent, async () => {
      const nodes = await Promise.all(
        context.cluster.masters.map(async (master) => {
          const result = await master.bootstrap();
          const admitted = result.kind === "done";
          return { node: master.id as string, admitted, reason: admitted ? null : describeVote(result) };
        }),
      );
      const admitted = nodes.filter((node) => node.admitted).length;
      return {
        answer: { nodes, keys: GUARD_MARKERS },
        outcome: `admitted ${admitted} of ${nodes.length}`,
        details: { nodes },
      };
    });
  },
});

/** @throws AppError locks_held */
async function refuseIfLocksAreHeld({ cluster, caller }: ActionContext): Promise<void> {
  const locks = await cluster.inventory.listUnprotected();
  if (locks.length === 0) return;
  const names = locks
    .filter((resource) => maySeeLock(caller.person, { resource, certainty: "confirmed" }))
    .slice(0, NAMES_MAX)
    .map(readableKey);
  const examples =
    names.length === 0 ? "" : ` (${names.join(", ")}${locks.length > names.length ? " and others" : ""})`;
  throw new AppError(
    "locks_held",
    `Engine clients may still rely on ${countOf(locks.length, "lock")} with missing keys${examples}, which a second client could then acquire. Wait until they are released or have expired.`,
  );
}
