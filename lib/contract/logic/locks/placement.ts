import type { LockState } from "../../schemas/locks/answers";

/** Whether `held` rests on the assumption that the client locks on one of several servers. */
export function isAssumedHeld({ verdict, certainty, votes, layout, nodes }: LockState): boolean {
  if (certainty === "possible") return false;
  if (verdict !== "held" || votes !== 1 || (layout?.locksOn ?? "either") !== "either") return false;
  return nodes.some(({ reading, notCounted }) => reading === "free" && notCounted === undefined);
}
