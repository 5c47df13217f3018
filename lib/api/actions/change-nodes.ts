import type { ChangeAnswer } from "@/lib/masters";
import type { ActionContext } from "./context";
import type { NodeResult, SeenNode } from "./seen-lock";

/** How one action changes one node. */
interface Change {
  /** Result of a node on which it was done. */
  readonly done: "deleted" | "revoked";
  readonly apply: (node: SeenNode) => Promise<ChangeAnswer>;
  /** Only report what would happen. */
  readonly isDryRun: boolean;
}

/** Changes a lock on nodes in parallel, also on those without a reply: each change compares first, so it only affects the lock that was seen. */
export function changeNodes(
  { inventory }: ActionContext,
  resource: string,
  nodes: readonly SeenNode[],
  { done, apply, isDryRun }: Change,
): Promise<NodeResult[]> {
  return Promise.all(
    nodes.map(async (node) => {
      const expected = expectedResult(node, done);
      const hasWork = expected.result === done || expected.result === "unreachable";
      const result = isDryRun || !hasWork ? expected : resultOf(node, done, await apply(node));
      // A revoke keeps the TTL.
      if (result.result === "revoked") return { ...result, remainingMs: expected.remainingMs };
      if (result.result !== "unreachable") return result;
      const remainingMs = inventory.lastKnownRemaining(node.master.id, resource);
      return { ...result, remainingMs: remainingMs === null ? null : Math.round(remainingMs) };
    }),
  );
}

function expectedResult({ master, reading, isSeen }: SeenNode, done: Change["done"]): NodeResult {
  const remainingMs = "remainingMs" in reading && reading.remainingMs !== null ? Math.round(reading.remainingMs) : null;
  const common = { node: master.id, remainingMs, reason: null };
  if (isSeen) return { ...common, result: done };
  switch (reading.kind) {
    case "free":
      return { ...common, result: "gone" };
    case "unknown":
      return { ...common, result: "unreachable", reason: reading.reason };
    case "token":
      return { ...common, result: "changed", reason: `holds token ${reading.fingerprint}` };
    case "foreign":
      return { ...common, result: "changed", reason: `holds a key of type ${reading.type}` };
    default:
      return reading satisfies never;
  }
}

function resultOf({ master }: SeenNode, done: Change["done"], answer: ChangeAnswer): NodeResult {
  const common = { node: master.id, remainingMs: null, reason: null };
  switch (answer.kind) {
    case "done":
      return { ...common, result: done };
    case "changed":
    case "gone":
      return { ...common, result: answer.kind };
    case "timeout":
      return { ...common, result: "unreachable", reason: "no answer within the time limit" };
    case "unreachable":
    case "quarantined":
    case "error":
      return { ...common, result: "unreachable", reason: answer.reason };
    default:
      return answer satisfies never;
  }
}
