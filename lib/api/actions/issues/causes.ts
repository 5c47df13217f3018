import { setTimeout as sleep } from "node:timers/promises";
import * as z from "zod";
import {
  AppError,
  type Cause,
  type CauseList,
  causeListSchema,
  causeSchema,
  endpoint,
  maySeeKey,
} from "@/lib/contract";
import { type ActionContext, keyFilterOf, share } from "../context";

/** Issues are live data, and must not wait for a slow database. */
const NOTES_WAIT_MS = 500;

export const listCauses = endpoint("GET /causes", {
  summary: "List node and lock issues, most urgent first",
  answer: causeListSchema,
  run: (_, context: ActionContext) => share(context, ["causes"], () => readCauses(context, true)),
});

/** @param isFresh see `Inventory.causes` */
export async function readCauses(context: ActionContext, isFresh: boolean): Promise<CauseList> {
  const { inventory, status, notes, rules } = context.cluster;
  const maySee = keyFilterOf(context);
  const reading = notes.list().catch(() => null);
  const list = (await inventory.causes(status, isFresh)).list();
  const { gaps } = inventory.progress.scan();
  const written = await Promise.race([reading, sleep(NOTES_WAIT_MS, null, { ref: false })]);
  const causes = list.causes.map((cause) => {
    const note = written?.find(({ resource }) => cause.items.some((item) => item.resource === resource));
    return { ...addAddress(cause, context), note: note?.text, runbookUrl: rules.findRunbook(cause.items) };
  });
  return {
    ...list,
    causes,
    gaps,
    followed: list.followed.filter(({ resource }) => maySee(resource)),
    ...(written === null && { notesUnavailable: true as const }),
    ...(!rules.isLoaded && { rulesUnavailable: true as const }),
  };
}

/** All readers share the issues, which therefore lack the address. */
function addAddress(cause: Cause, { cluster: { inventory }, caller }: ActionContext): Cause {
  if (cause.connection === undefined) return cause;
  // A lock may have changed hands since the issue was described.
  const item = cause.items.find(
    ({ resource, fingerprint }) =>
      maySeeKey(caller.person, resource) && inventory.findListed([resource])[0]?.holder?.fingerprint === fingerprint,
  );
  const current = item && inventory.lookup.findConnection(item.resource);
  if (current?.status !== cause.connection.status) return cause;
  const { address, name, library } = current;
  return { ...cause, connection: { ...cause.connection, address, name, library } };
}

export const readCause = endpoint("GET /causes/{cause}", {
  summary: "Get an issue with up to 500 of its locks",
  errors: ["not_found"],
  params: z.object({ cause: z.string().max(64).describe("Issue ID, from `GET /causes`.") }),
  answer: causeSchema,
  async run({ params }, context: ActionContext) {
    const { inventory, status, rules } = context.cluster;
    const cause = (await inventory.causes(status)).find(params.cause);
    if (cause !== null) return { ...addAddress(cause, context), runbookUrl: rules.findRunbook(cause.items) };
    throw new AppError("not_found", "This issue is no longer listed.");
  },
});
