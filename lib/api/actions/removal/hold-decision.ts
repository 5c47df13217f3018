// Decides whether a lock is still in the hold that an operator chose. Pages, the API and the CLI all get this answer.

import { judgeSameHold, type KeyFate, type ValueScope } from "@/lib/locks";
import { EXPIRY_TOLERANCE_MS } from "@/lib/masters";

/** The expiry time of a key without a TTL. */
export const NO_TTL = -1;

/** A node that has the chosen value now. Expiry times are Unix milliseconds on the node's clock, or `NO_TTL`. */
export interface NodeEvidence {
  /** What became of the key since the preview. */
  readonly fate: KeyFate;
  /** Null if the node did not tell. */
  readonly expiresAt: number | null;
}

export interface HoldEvidence {
  readonly scope: ValueScope;
  readonly nodes: readonly NodeEvidence[];
  readonly quorum: number;
  /** The expiry times that the operator saw, or their choice to ignore them; undefined if the request has neither. */
  readonly seenExpiry: readonly number[] | "any" | undefined;
  /** The preview said that the key would be watched. */
  readonly wasWatched: boolean;
}

export type HoldDecision =
  | {
      /** `unverified`: nothing shows a later hold, and nothing rules one out. */
      readonly kind: "verified" | "unverified";
      /** The nodes change only a key that expires at one of these times; undefined if they compare only the value. */
      readonly expiresAt: readonly number[] | undefined;
    }
  | { readonly kind: "ended" }
  | { readonly kind: "unclear" };

/** The first rule that applies decides. */
export function decideHold({ scope, nodes, quorum, seenExpiry, wasWatched }: HoldEvidence): HoldDecision {
  if (nodes.every(({ fate }) => fate === "ended")) return { kind: "ended" };
  if (scope === "engine" || seenExpiry === "any") return { kind: "verified", expiresAt: undefined };

  const current = listExpiries(nodes);
  const expiresAt = current ?? seenExpiry;
  const hasTtl = !current?.includes(NO_TTL) && !seenExpiry?.includes(NO_TTL);
  const hasMoved = ({ expiresAt: time }: NodeEvidence): boolean =>
    time !== null && seenExpiry?.every((seen) => Math.abs(time - seen) > EXPIRY_TOLERANCE_MS) === true;
  const findings = nodes.map((node) => judgeNode(node.fate, hasMoved(node), scope, hasTtl));

  // A later hold needs a quorum of free nodes, so it cannot have begun while a quorum kept the key.
  if (findings.filter((finding) => finding === "same").length >= Math.min(quorum, nodes.length))
    return { kind: "verified", expiresAt };
  if (hasTtl && seenExpiry !== undefined && !nodes.some(hasMoved)) return { kind: "verified", expiresAt: seenExpiry };
  if (findings.includes("doubtful")) return { kind: "unclear" };
  if (wasWatched && nodes.some(({ fate }) => fate === "gap")) return { kind: "unclear" };

  // No watch was possible. Comparing the expiry of a unique value would refuse every lock that is being renewed.
  if (scope === "unique") return { kind: "unverified", expiresAt: undefined };
  return nodes.some(hasMoved) ? { kind: "unclear" } : { kind: "unverified", expiresAt };
}

/** Whether one node shows the same hold. @param hasMoved the key's expiry is not one that the operator saw */
function judgeNode(
  fate: KeyFate,
  hasMoved: boolean,
  scope: ValueScope,
  hasTtl: boolean,
): "same" | "doubtful" | "unknown" {
  if (fate === "gap" || fate === "unwatched") return "unknown";
  // Behind a proxy, tracking can miss a write.
  if (fate === "unchanged" && hasMoved) return "doubtful";
  return judgeSameHold(fate, scope, hasTtl) === "yes" ? "same" : "doubtful";
}

/** @returns undefined if no node told its expiry time */
export function listExpiries(nodes: readonly Pick<NodeEvidence, "expiresAt">[]): readonly number[] | undefined {
  const times = nodes.flatMap(({ expiresAt }) => expiresAt ?? []);
  return times.length === 0 ? undefined : [...new Set(times)];
}
