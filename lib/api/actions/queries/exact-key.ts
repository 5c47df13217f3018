import { type ExactKey, findExactName, type LockState, lockIdsOf } from "@/lib/contract";
import { type ActionContext, share } from "../context";

/**
 * The key that a search spells out, if a node has it. It says only that the name is taken, and until when, which a
 * concealed lock's details tell every role.
 */
export async function readExactKey(search: string, context: ActionContext): Promise<ExactKey | undefined> {
  const resource = findExactName(search);
  if (resource === null) return undefined;
  const readings = (await readKey(resource, context))?.nodes ?? [];
  const present = readings.filter(({ reading }) => reading === "token" || reading === "foreign");
  if (present.length === 0) return undefined;
  const longestMs = Math.max(...present.map(({ remainingMs }) => remainingMs ?? Number.POSITIVE_INFINITY));
  return {
    ...lockIdsOf(resource),
    resource,
    nodes: present.map(({ node }) => node),
    remainingMs: Number.isFinite(longestMs) ? longestMs : null,
  };
}

async function readKey(resource: string, context: ActionContext): Promise<LockState | undefined> {
  const { inventory } = context.cluster;
  // Reading a listed lock would reset the idle time that reveals its waiters.
  const [listed] = inventory.findListed([resource]);
  return (
    listed ?? (await share(context, ["key", resource], () => inventory.lookup.readLocks([resource]))).get(resource)
  );
}
