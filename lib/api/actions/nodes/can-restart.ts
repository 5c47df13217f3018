import * as z from "zod";
import { endpoint, restartChecksSchema } from "@/lib/contract";
import { type ActionContext, share } from "../context";
import { masterNamed } from "../input";

export const canRestart = endpoint("GET /cluster/can-restart", {
  summary: "Check whether a node can be restarted now without losing a lock; it reserves nothing",
  errors: ["not_found"],
  query: z.strictObject({
    node: z.string().optional().describe("Node ID, from `GET /cluster`. By default, each node is checked."),
    keepsData: z
      .enum(["true", "false"])
      .optional()
      .describe("The node keeps its data, or a replica takes over. Held locks then do not count."),
  }),
  answer: restartChecksSchema,
  async run({ query }, context: ActionContext) {
    const { inventory, rules, status } = context.cluster;
    const node = query.node === undefined ? undefined : masterNamed(context, query.node).id;
    const question = { node, keepsData: query.keepsData === "true", reader: context.caller.person };
    return share(context, ["can restart", query], () =>
      inventory.restarts.check({ ...question, hasRules: rules.isLoaded, readCluster: status }),
    );
  },
});
