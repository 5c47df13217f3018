import { LAB_NODES_MAX, type LabEvent } from "@/lib/api/contract";
import { quorumOf } from "@/lib/engine/core";
import type { Actor } from "../actor";
import { countOf, grantTo, hadTwoHolders, of, type Refusal } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR, type Stage } from "../stage";

const TTL_MS = 5000;

const WAITS = ["Yes, until A's time is over", "No: two holders"];

/** The effect of force-expire and revoke on a holder that does not know of them. */
export const operatorHand: Scenario = {
  id: "operator-hand",
  title: "The operator's hand",
  question:
    "A holder does nothing any more, and an operator takes its lock away. Can the next one hold it while the old one still believes?",
  steps: [
    "A holds a lock and is not told anything. The operator force-expires it: its token is deleted. B asks.",
    "A holds another lock. The operator revokes it: the token is swapped, the remaining time stays. B asks again and again.",
  ],
  expected: "After a force-expire B holds at once, beside A's belief. After a revoke B waits until A's belief is over.",
  n: { least: 1, most: LAB_NODES_MAX, usual: 5 },

  questions: [
    {
      id: "force-expire",
      cue: { kind: "operator", action: "force-expire" },
      before: "force-expire",
      ask: "The operator force-expires the lock: A's token is deleted, and A is not told. Does B have to wait?",
      options: WAITS,
      answer: (events) => waitOf(events, DOOR),
    },
    {
      id: "revoke",
      cue: { kind: "operator", action: "revoke" },
      before: "revoke",
      ask: "This time the operator revokes it: the token is swapped, the remaining time stays. Does B have to wait?",
      options: WAITS,
      answer: (events) => waitOf(events, SECOND_DOOR),
    },
  ],

  async play(stage) {
    const [holder, next] = await Promise.all([
      stage.enter("A", "takes locks and does nothing more"),
      stage.enter("B", "waits for the lock"),
    ]);
    await takeAway(stage, { holder, next, action: "force-expire", resource: DOOR });
    await takeAway(stage, { holder, next, action: "revoke", resource: SECOND_DOOR });
  },

  check(events, n) {
    const [revoked, late] = [grantTo(events, "A", SECOND_DOOR), grantTo(events, "B", SECOND_DOOR)];
    const swapped = of(events, "operator").filter(({ action, outcome }) => action === "revoke" && outcome === "done");
    const refused = of(events, "refused").filter(
      (event) => event.client === "B" && event.resource === SECOND_DOOR && countOf("refused", event) > 0,
    );
    return {
      "After the force-expire B held the lock while A believed to hold it": hadTwoHolders(events, DOOR),
      "The revoke swapped A's token on a majority of the masters": swapped.length >= quorumOf(n),
      "After the revoke no two held it": revoked !== undefined && !hadTwoHolders(events, SECOND_DOOR),
      "B was refused as long as A believed, and was granted it then":
        revoked !== undefined && refused.length > 0 && late !== undefined && late.atMs > revoked.untilMs,
    };
  },
};

/** Whether B was granted the lock while A still relied on it. @returns index into WAITS */
function waitOf(events: readonly LabEvent[], resource: string): number | null {
  return grantTo(events, "B", resource) === undefined ? null : Number(hadTwoHolders(events, resource));
}

interface Taking {
  readonly holder: Actor;
  readonly next: Actor;
  readonly action: "force-expire" | "revoke";
  readonly resource: string;
}

async function takeAway(stage: Stage, { holder, next, action, resource }: Taking): Promise<void> {
  const held = await holder.acquireFree(resource, TTL_MS);
  stage.show(`A holds ${resource} and does nothing more.`);
  const count = await stage.operate(action, resource);
  stage.show(`The operator has ${action === "revoke" ? "swapped" : "deleted"} A's token on ${count} masters.`);
  const onRefused = (refusal: Refusal): void => {
    if (countOf("refused", refusal) > 0) stage.show("B is refused: the nodes keep the lock until A's time is over.");
  };
  const taken = await next.acquireWhenFree(resource, TTL_MS, { onRefused });
  stage.show(
    taken.atMs < held.untilMs
      ? "B is granted the lock, and A does not know: two holders."
      : "B is granted the lock: A's belief is over.",
  );
}
