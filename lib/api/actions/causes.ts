import * as z from "zod";
import { AppError, causeListSchema, causeSchema, endpoint } from "@/lib/api/contract";
import type { ActionContext } from "./context";

export const listCauses = endpoint("GET /causes", {
  summary: "Problems of nodes and locks, grouped by their cause, most urgent first",
  answer: causeListSchema,
  async run(_, { cluster: { inventory, status, notes } }: ActionContext) {
    const [now, written] = await Promise.all([inventory.causes(status()), notes.list()]);
    const list = now.list();
    const causes = list.causes.map((cause) => {
      const note = written.find(({ resource }) => cause.items.some((item) => item.resource === resource));
      return note === undefined ? cause : { ...cause, note: note.text };
    });
    return { ...list, causes };
  },
});

export const readCause = endpoint("GET /causes/{cause}", {
  summary: "One cause, with up to 500 of its locks",
  errors: ["not_found"],
  params: z.object({ cause: z.string().max(64) }),
  answer: causeSchema,
  async run({ params }, { cluster: { inventory, status } }: ActionContext) {
    const cause = (await inventory.causes(status())).find(params.cause);
    if (cause !== null) return cause;
    throw new AppError("not_found", "This problem is over.");
  },
});
