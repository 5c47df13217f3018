import * as z from "zod";
import { AppError, clusterSchema, endpoint } from "@/lib/contract";
import type { ActionContext } from "../context";
import { recorded } from "../record";

/** Starts or stops the demonstration clients. */
export const setDemonstration = endpoint("POST /demonstration", {
  summary: "Start or stop the demonstration clients",
  role: "admin",
  errors: ["not_embedded", "lab_unavailable"],
  body: z.strictObject({
    running: z.boolean().describe("True starts the demonstration clients, and false stops them."),
  }),
  answer: clusterSchema.shape.demonstration,
  async run({ body: { running } }, context: ActionContext) {
    const { demonstration } = context.cluster;
    if (demonstration === null) {
      const why = "Demonstration clients run only on the embedded cluster.";
      throw new AppError("not_embedded", why);
    }
    const action = running ? "demonstration.started" : "demonstration.stopped";
    await recorded(context, { action, target: "demonstration", details: {} }, async () => {
      await (running ? demonstration.start() : demonstration.stop());
      return { answer: undefined, outcome: running ? "started" : "stopped", details: {} };
    });
    return context.cluster.status().demonstration;
  },
});
