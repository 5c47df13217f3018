import * as z from "zod";
import { AppError, clusterSchema, endpoint } from "@/lib/contract";
import type { ActionContext } from "../context";
import { masterNamed, nodeParamsSchema } from "../input";
import { recorded } from "../record";

const faultBodySchema = z.strictObject({
  fault: z
    .enum(["stop", "kill", "pause", "slow", "partition"])
    .describe(
      "The fault: `stop`, `kill` and `pause` affect the server process; " +
        "`slow` and `partition` its connection to the console.",
    ),
});
export type FaultBody = z.infer<typeof faultBodySchema>;

/** Causes a real fault on a node of the embedded cluster. */
export const setFault = endpoint("POST /cluster/nodes/{node}/faults", {
  summary: "Inject a fault into an embedded node",
  role: "admin",
  errors: ["not_embedded", "not_found"],
  params: nodeParamsSchema,
  body: faultBodySchema,
  answer: clusterSchema,
  async run({ params: { node }, body: { fault } }, context: ActionContext) {
    const { embedded, master } = embeddedNode(context, node);
    await recorded(context, { action: "node.faulted", target: node, details: { fault } }, async () => {
      await embedded.apply(master.id, fault);
      await master.probe();
      return { answer: undefined, outcome: fault, details: { fault } };
    });
    return context.cluster.status();
  },
});

/** Ends every fault of a node of the embedded cluster. */
export const healFault = endpoint("DELETE /cluster/nodes/{node}/faults", {
  summary: "Clear the fault of an embedded node",
  role: "admin",
  errors: ["not_embedded", "not_found"],
  params: nodeParamsSchema,
  query: z.strictObject({
    data: z
      .enum(["keep", "empty"])
      .default("keep")
      .describe("`empty` starts a stopped node without its data, so that it has forgotten its votes."),
  }),
  answer: clusterSchema,
  async run({ params: { node }, query }, context: ActionContext) {
    const { embedded, master } = embeddedNode(context, node);
    await recorded(context, { action: "node.healed", target: node, details: query }, async () => {
      await embedded.heal(master.id, query);
      await master.probe();
      return { answer: undefined, outcome: "healed", details: query };
    });
    return context.cluster.status();
  },
});

function embeddedNode(context: ActionContext, node: string) {
  const { embedded } = context.cluster;
  if (embedded === null) {
    throw new AppError("not_embedded", "Fault injection is available only on the embedded cluster.");
  }
  return { embedded, master: masterNamed(context, node) };
}
