// A *placement* is where a client takes its lock: on a majority of the nodes, or on one server. It decides whether a
// key on one node is a held lock or a `leftover`. If the layout allows both (`locksOn` is `either`), the placement is
// inferred from the family's other locks. A *claim* is what readings have shown about the placement of one token, and
// takes precedence. `votes` is the number of nodes that have the token.

import { quorumOf, type VerdictKind } from "@/lib/engine/core";
import type { Recognition } from "@/lib/masters/layouts";
import { RecentMap } from "../../common/recent-map";
import type { PlacementClaim } from "./claims";

/** The fields of a judged lock that `Placements` reads. */
interface Judged {
  readonly verdict: VerdictKind;
  readonly fingerprint: string | null;
  readonly votes: number;
  readonly states: readonly unknown[];
  readonly recognition: Recognition | null;
  readonly claims: readonly PlacementClaim[];
}

interface Counts {
  /** Locks that were on several nodes with the same token. */
  several: number;
  /** Locks that were on one node only. */
  one: number;
  /** Locks on one node that were extended there: some client with such names needs no majority. */
  extended: number;
}

const PATTERNS_MAX = 500;
/** The fewest locks from which a usual placement is inferred. */
const LOCKS_MIN = 5;
/** The share of locks on several nodes from which the usual placement is a majority. */
const RULE_SHARE = 0.75;
/** After this many locks the counts are halved, so that a changed client is noticed. */
const LOCKS_MAX = 200;

/**
 * Learns on how many nodes the locks of each layout and family are usually taken. It is used where the form of a key
 * does not show whether its client needs a majority.
 */
export class Placements {
  readonly #counts = new RecentMap<Counts>(PATTERNS_MAX);

  /**
   * Counts a lock by the number of its nodes. Each example is the history of one token.
   *
   * | History                                       | Counted as    | Why                                        |
   * |-----------------------------------------------|---------------|--------------------------------------------|
   * | 10:00 on three nodes                          | several       | It is on more than one node.               |
   * | 10:00 on three nodes; 10:01 on one            | several       | Losing keys does not change its placement. |
   * | 10:00 `held` on one node                      | one           | Its client may use one server.             |
   * | 10:00 `held` on one node; 10:01 on three      | several       | The first reading saw only part of it.     |
   * | 10:00 `held` on one node; 10:01 renewed there | one, extended | Its client needs no majority.              |
   * | 10:00 `leftover` on one node                  | nothing       | That verdict already assumes a majority.   |
   *
   * @param before the lock as it was last judged
   */
  observe(family: string, before: Judged | undefined, now: Judged): void {
    const { fingerprint, recognition, votes, verdict } = now;
    if (fingerprint === null || recognition?.locksOn !== "either") return;
    const known = before?.fingerprint === fingerprint ? before : null;
    const isExtended = isProvedAlone(now) && (known === null || !isProvedAlone(known));
    const hasSpread = known !== null && known.votes === 1 && votes > 1;
    if (known !== null && !isExtended && !hasSpread) return;
    const counts = this.#countsOf(nameOf(family, recognition.id));
    if (hasSpread) counts.one = Math.max(0, counts.one - 1);
    if (isExtended) counts.extended += 1;
    if (votes > 1) counts.several += 1;
    else if (known === null && verdict !== "leftover") counts.one += 1;
    if (counts.one + counts.several <= LOCKS_MAX) return;
    counts.one /= 2;
    counts.several /= 2;
  }

  /**
   * Whether the verdict of a lock on a minority contradicts the usual placement that has been learned since.
   *
   * | History                                                                                 | Outdated |
   * |-----------------------------------------------------------------------------------------|----------|
   * | 10:00 `held` on one node; 10:05 the usual placement becomes `majority`                  | yes      |
   * | 10:00 `leftover` or `split`; 10:05 the usual placement is no longer `majority`          | yes      |
   * | 10:00 `held` on one node; 10:01 renewed there, which is a claim; 10:05 it is `majority` | no       |
   */
  isOutdated(family: string, { verdict, votes, states, recognition, claims }: Judged): boolean {
    const isOnMinority = votes > 0 && votes < quorumOf(states.length);
    if (!isOnMinority || recognition?.locksOn !== "either" || claims.length > 0) return false;
    const isMajority = this.ruleOf(family, recognition.id) === "majority";
    return isMajority ? verdict === "held" : verdict === "leftover" || verdict === "split";
  }

  /**
   * Where the locks of this family and layout are usually taken; null if that is unknown.
   *
   * | Locks counted                                   | Placement  | Why                                   |
   * |-------------------------------------------------|------------|---------------------------------------|
   * | 4 on several nodes                              | null       | They are too few.                     |
   * | 5 on one node                                   | one_server | None was on several.                  |
   * | 5 on several nodes                              | majority   | All were on several.                  |
   * | 4 on several nodes, 1 on one                    | null       | Too few were on several.              |
   * | 6 on several nodes, 2 on one                    | majority   | Three quarters were on several.       |
   * | 6 on several nodes, 3 on one                    | null       | Under three quarters were on several. |
   * | 20 on several nodes, 1 on one and renewed there | null       | Some client needs no majority.        |
   */
  ruleOf(family: string, layoutId: string): "majority" | "one_server" | null {
    const { several = 0, one = 0, extended = 0 } = this.#counts.get(nameOf(family, layoutId)) ?? {};
    if (several + one < LOCKS_MIN) return null;
    if (several === 0) return "one_server";
    return extended === 0 && several >= LOCKS_MIN && several >= RULE_SHARE * (several + one) ? "majority" : null;
  }

  #countsOf(name: string): Counts {
    const counts = this.#counts.get(name) ?? { several: 0, one: 0, extended: 0 };
    this.#counts.set(name, counts);
    return counts;
  }
}

function nameOf(family: string, layoutId: string): string {
  return `${layoutId} ${family}`;
}

/** Whether the lock's token was extended on its only node, which shows that its client needs no majority. */
function isProvedAlone({ fingerprint: shown, claims }: Judged): boolean {
  return claims.some(({ fingerprint, kind }) => fingerprint === shown && kind === "alone");
}
