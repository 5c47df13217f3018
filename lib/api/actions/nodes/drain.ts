import * as z from "zod";
import { AppError, endpoint } from "@/lib/contract";
import { describeVote } from "@/lib/engine/core";
import type { Master } from "@/lib/masters";
import type { ActionContext } from "../context";
import { masterNamed, nodeParamsSchema, reasonSchema } from "../input";
import { recorded } from "../record";

export const drainAnswerSchema = z
  .strictObject({
    outcome: z
      .enum(["drained", "admitted", "refused"])
      .describe(
        "Status 200 does not mean success. `refused`: nothing was changed, or the node waits for a quarantine; " +
          "see `reason`.",
      ),
    reason: z.string().nullable().describe("Why the request was refused; null if it was not."),
  })
  .meta({ title: "DrainResult" });

/** Takes a node out of the votes. Its keys stay and can be released. */
export const drain = endpoint("POST /cluster/nodes/{node}/drain", {
  summary: "Drain a node for a planned restart",
  role: "admin",
  errors: ["not_found", "guard_off"],
  params: nodeParamsSchema,
  body: z.strictObject({ reason: reasonSchema }),
  answer: drainAnswerSchema,
  async run({ params, body }, context: ActionContext) {
    const master = drainable(context, params.node);
    const intent = { action: "node.drained", target: params.node, reason: body.reason, details: {} } as const;
    return recorded(context, intent, async () => doneOf(await master.drain()));
  },
});

/** Puts a drained node back. */
export const undrain = endpoint("DELETE /cluster/nodes/{node}/drain", {
  summary: "Undrain a node: immediately if this console drained it, otherwise after a quarantine",
  role: "admin",
  errors: ["not_found", "guard_off"],
  params: nodeParamsSchema,
  answer: drainAnswerSchema,
  async run({ params }, context: ActionContext) {
    const master = drainable(context, params.node);
    const intent = { action: "node.undrained", target: params.node, details: {} } as const;
    return recorded(context, intent, async () => doneOf(await master.undrain()));
  },
});

function drainable(context: ActionContext, node: string): Master {
  const master = masterNamed(context, node);
  if (context.cluster.guard.isFull) return master;
  throw new AppError("guard_off", "Drain and Undrain need the full restart guard: set REDLOCK_GUARD=full.");
}

function doneOf(result: Awaited<ReturnType<Master["drain"]>>) {
  const answer: z.infer<typeof drainAnswerSchema> =
    result.kind === "drained" || result.kind === "admitted"
      ? { outcome: result.kind, reason: null }
      : { outcome: "refused", reason: describeVote(result) };
  return { answer, outcome: answer.outcome, details: { ...answer } };
}
