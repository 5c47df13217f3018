import { setTimeout as sleep } from "node:timers/promises";
import * as z from "zod";
import {
  AppError,
  endpoint,
  type Issue,
  type IssueList,
  issueListSchema,
  issueSchema,
  maySeeKey,
} from "@/lib/contract";
import { type ActionContext, keyFilterOf, share } from "../context";

/** Issues are live data, and must not wait for a slow database. */
const NOTES_WAIT_MS = 500;

export const listIssues = endpoint("GET /causes", {
  summary: "List node and lock issues, most urgent first",
  answer: issueListSchema,
  run: (_, context: ActionContext) => share(context, ["causes"], () => readIssues(context, true)),
});

/** @param isFresh see `Inventory.issues` */
export async function readIssues(context: ActionContext, isFresh: boolean): Promise<IssueList> {
  const { inventory, status, notes, rules } = context.cluster;
  const maySee = keyFilterOf(context);
  const reading = notes.list().catch(() => null);
  const list = (await inventory.issues(status, isFresh)).list();
  const { gaps } = inventory.progress.scan();
  const written = await Promise.race([reading, sleep(NOTES_WAIT_MS, null, { ref: false })]);
  const causes = await Array.fromAsync(list.causes, async (issue) => {
    const note = written?.find(({ resource }) => issue.items.some((item) => item.resource === resource));
    return { ...(await completeIssue(issue, context)), note: note?.text };
  });
  return {
    ...list,
    causes,
    gaps,
    traceWarnings: inventory.listTraceWarnings(context.caller.person),
    followed: list.followed.filter(({ resource }) => maySee(resource)),
    ...(written === null && { notesUnavailable: true as const }),
    ...(!rules.isLoaded && { rulesUnavailable: true as const }),
  };
}

async function completeIssue(issue: Issue, context: ActionContext): Promise<Issue> {
  const { alerts, rules } = context.cluster;
  // A lock that the issue does not name may not be silenced.
  const resources = issue.items.length < issue.locks ? [] : issue.items.map(({ resource }) => resource);
  const pendingAlert = await alerts.applySilences(issue.pendingAlert, resources);
  return { ...addAddress(issue, context), pendingAlert, runbookUrl: rules.findRunbook(issue.items) };
}

/** All readers share the issues, which therefore lack the address. */
function addAddress(issue: Issue, { cluster: { inventory }, caller }: ActionContext): Issue {
  if (issue.connection === undefined) return issue;
  // A lock may have changed hands since the issue was described.
  const item = issue.items.find(
    ({ resource, fingerprint }) =>
      maySeeKey(caller.person, resource) && inventory.findListed([resource])[0]?.holder?.fingerprint === fingerprint,
  );
  const current = item && inventory.lookup.findConnection(item.resource);
  if (current?.status !== issue.connection.status) return issue;
  const { address, name, library } = current;
  return { ...issue, connection: { ...issue.connection, address, name, library } };
}

export const readIssue = endpoint("GET /causes/{cause}", {
  summary: "Get an issue with up to 500 of its locks",
  errors: ["not_found"],
  params: z.object({ cause: z.string().max(64).describe("Issue ID, from `GET /causes`.") }),
  answer: issueSchema,
  async run({ params }, context: ActionContext) {
    const { inventory, status } = context.cluster;
    const issue = (await inventory.issues(status)).find(params.cause);
    if (issue !== null) return completeIssue(issue, context);
    throw new AppError("not_found", "This issue is no longer listed.");
  },
});
