// Decides whether a lock is still in the hold that an operator chose. Pages, the API and the CLI all get this answer.

import type { KeyFate } from "@/lib/locks";
import { EXPIRY_TOLERANCE_MS } from "@/lib/masters";

/** The expiry time of a key without a TTL. */
export const NO_TTL = -1;

/**
 * What a lock's value says about its hold.
 *
 * - engine: a token of a known client of this engine, which makes a new one for each acquire
 * - unique: it has the format of a random token, but so can a worker's fixed ID
 * - reusable: it names a process, a thread or a lock object, which may acquire again
 * - constant: it names nothing, as `1` does
 */
export type ValueScope = "engine" | "unique" | "reusable" | "constant";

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
  const findings = nodes.map((node) => judgeNode(node.fate, hasMoved(node), hasTtl && scope !== "constant"));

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

/**
 * Whether one node shows the same hold. Tracking can report a release and an acquire as one write, and behind a proxy it can miss a write.
 *
 * @param hasMoved the key's expiry is not one that the operator saw
 * @param trustsRenewals a single write is most likely a renewal
 */
function judgeNode(fate: KeyFate, hasMoved: boolean, trustsRenewals: boolean): "same" | "doubtful" | "unknown" {
  switch (fate) {
    case "kept":
      return "same";
    case "unchanged":
      return hasMoved ? "doubtful" : "same";
    case "renewed":
      return trustsRenewals ? "same" : "doubtful";
    case "rewritten":
    case "ended":
      return "doubtful";
    case "gap":
    case "unwatched":
      return "unknown";
    default:
      return fate satisfies never;
  }
}

/** @returns undefined if no node told its expiry time */
export function listExpiries(nodes: readonly Pick<NodeEvidence, "expiresAt">[]): readonly number[] | undefined {
  const times = nodes.flatMap(({ expiresAt }) => expiresAt ?? []);
  return times.length === 0 ? undefined : [...new Set(times)];
}
