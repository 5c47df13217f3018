import type { LabEvent, LabScenarioId } from "@/lib/contract";
import { changed, type Forgeries, grantedBeside, voted, without } from "../fakes/forged-record";

// For every claim of every scenario what would make it false. Where a verdict once passed without its claim, that way past it is here.

const [DOOR, SECOND_DOOR] = ["orders", "invoices"];

const silent = () => ({ kind: "timeout" });
const isBy = (client: string) => (event: { readonly client: string }) => event.client === client;
const hasKey = (event: Extract<LabEvent, { readonly kind: "node" }>, resource: string) =>
  event.keys.some((key) => key.resource === resource);
const noneIs = (state: "paused" | "down") =>
  changed("node", (event) => (event.state === state ? { ...event, state: "up" } : event));
const atOf = (events: readonly LabEvent[], is: (event: LabEvent) => boolean) => events.find(is)?.atMs ?? Number.NaN;

const KEPT: Forgeries = {
  "A restarted node still had Alice's key": [
    changed("node", (event) => ({ ...event, keys: event.keys.map((key) => ({ ...key, holder: "somebody else" })) })),
  ],
  "Bob was refused while Alice held the lock": [
    voted("B", silent),
    changed("refused", (event, events) => ({ ...event, atMs: atOf(events, ({ kind }) => kind === "ending") + 1 })),
  ],
  "Bob acquired the lock after Alice released it, with no overlap": [
    grantedBeside("B", "A"),
    without("granted", isBy("B")),
  ],
};

export const FORGERIES: Readonly<Partial<Record<LabScenarioId, Forgeries>>> = {
  "single-instance": {
    "Alice's late compare-and-delete removed nothing": [
      changed("released", (event) => ({ ...event, outcome: "released" })),
    ],
    "Carol was refused after that release": [without("refused", isBy("C"))],
    "The plain DEL removed a key": [changed("raw", (event) => ({ ...event, answer: ":0" }))],
    "Carol then acquired the lock while Bob's was still valid": [without("granted", isBy("C"))],
  },
  failover: {
    "Each replica was promoted after its master failed": [
      noneIs("down"),
      changed("raw", (event) => ({ ...event, answer: "-ERR" })),
    ],
    "Alice and Bob held the lock at the same time": [without("granted", isBy("B"))],
    "With the guard, the promoted replica was quarantined": [voted("D", silent)],
    "Dave acquired the lock after Carol's expired, with no overlap": [grantedBeside("D", "C")],
  },
  "five-masters": {
    "Acquired with # of # nodes up": [without("granted", isBy("A"))],
    "Refused with # of # nodes up": [without("refused", isBy("A"))],
  },
  "hung-node": {
    "Alice acquired the lock while a minority hung": [noneIs("paused")],
    "Alice was refused within # timeouts while a majority hung": [
      noneIs("paused"),
      changed("refused", (event) => ({ ...event, atMs: event.askedMs + 6000 })),
    ],
    "Xavier's SET executed after he had timed out": [
      changed("raw", (event) => ({ ...event, answer: "+OK" })),
      changed("raw", (event, events) => ({ ...event, atMs: events.at(-1)?.atMs ?? 0 })),
      changed("node", (event) => (hasKey(event, SECOND_DOOR) ? { ...event, atMs: event.atMs - 1000 } : event)),
    ],
    "Alice's late requests left no key on any node": [
      changed("node", (event) => ({ ...event, keys: [{ resource: DOOR, holder: "A's", expiry: null }] })),
    ],
    "Alice reacquired the lock on every node": [voted("A", ({ node }) => (node === "a" ? silent() : {}))],
  },
  "reply-lost": {
    "Alice was refused because a majority timed out": [voted("A", () => ({ kind: "refused" }))],
    "The nodes that timed out had voted for her": [
      without("node", (event, events) => event.atMs < atOf(events, ({ kind }) => kind === "refused")),
    ],
    "Bob then acquired the lock on every node": [voted("B", ({ node }) => (node === "a" ? silent() : {}))],
    "Xavier timed out, and his key blocked Bob on that node": [
      changed("raw", (event) => ({ ...event, answer: "+OK" })),
      voted("B", () => ({ kind: "granted" })),
    ],
  },
  contention: {
    "There was never more than one holder": [changed("granted", (event) => ({ ...event, atMs: event.askedMs - 1000 }))],
    "Every configuration ran, yours first; the comparison runs of # and # clients acquired the lock": [
      without("contest", ({ crowd }) => crowd.clients > 10),
      (events) => events.toReversed(),
      changed("contest", (event) => ({ ...event, wins: event.wins.map(() => 0) })),
    ],
    "# clients wasted more votes per acquisition than #": [
      changed("contest", (event) => ({ ...event, wastedVotes: 0 })),
    ],
    "Sequential requests took longer than parallel ones": [changed("contest", (event) => ({ ...event, tryMs: 1 }))],
  },
  validity: {
    "Alice's validity was reduced by the #s delay and by drift": [
      changed("granted", (event) => ({ ...event, untilMs: event.askedMs + 8000 })),
      changed("granted", (event) => ({ ...event, atMs: event.askedMs + 1 })),
    ],
    "Bob acquired the lock after Alice's validity ended, but less than one TTL after her responses arrived": [
      grantedBeside("B", "A"),
      changed("granted", (event) => (event.client === "B" ? { ...event, atMs: event.atMs + 8000 } : event)),
    ],
    "Carol reached a quorum too late and was refused": [
      voted("C", silent),
      changed("refused", (event) => ({ ...event, refusal: "held_by_other" })),
    ],
    "Dave resumed after the TTL and did not claim the lock": [
      changed("refused", (event) => (event.client === "D" ? { ...event, atMs: event.askedMs + 1 } : event)),
      changed("granted", (event) => ({ ...event, client: "D" })),
    ],
    "There was never more than one holder": [grantedBeside("B", "A")],
  },
  "sleeping-client": {
    "Alice's lock was valid when she checked it before the pause": [
      changed("looked", (event) => ({ ...event, remainingMs: 0 })),
    ],
    "No two validity periods overlapped": [grantedBeside("B", "A")],
    "Alice overwrote Bob's value in the plain ledger": [
      without("write", isBy("B")),
      changed("write", (event) => (event.client === "A" ? { ...event, isAccepted: false } : event)),
    ],
    "The fenced ledger rejected Alice's lower fencing token": [
      changed("write", (event) => ({ ...event, isAccepted: true })),
      changed("granted", (event) => ({ ...event, fence: 1 })),
    ],
    "Carol rechecked her lock and wrote nothing": [
      changed("write", (event) => ({ ...event, client: "C" })),
      without("looked", isBy("C")),
    ],
  },
  "crash-restart": {
    "Without the guard, Alice and Bob held the lock at the same time": [without("granted", isBy("B"))],
    "With the guard, Carol reclaimed her key on the restarted node": [
      changed("node", (event) => ({ ...event, keys: event.keys.map((key) => ({ ...key, holder: "somebody else" })) })),
    ],
    "Dave was refused by a quorum while Carol held the lock": [voted("D", silent)],
    "Dave acquired the lock after Carol released it, with no overlap": [
      grantedBeside("D", "C"),
      without("granted", isBy("D")),
    ],
  },
  "restart-always": KEPT,
  "restart-everysec": {
    ...KEPT,
    "With slow disks, Carol and Dave held the lock at the same time": [without("granted", isBy("D"))],
  },
  extension: {
    "Every node extended the lock while all were up": [
      changed("extended", (event) => ({ ...event, votes: event.votes.slice(1) })),
    ],
    "The lock was extended while a minority was down": [noneIs("down")],
    "The key was restored on the node that restarted empty": [
      changed("extended", (event) => ({ ...event, healing: [], votes: [] })),
    ],
    "Without a quorum, no extension succeeded and Alice started no work after her validity ended": [
      changed("extended", (event, events) => ({
        ...event,
        askedMs: atOf(events, (each) => each.kind === "fault" && each.act === "cut") + 1,
      })),
      changed("lost", (event) => ({ ...event, lastStepMs: event.lastStepMs + 5000 })),
    ],
    "Bob acquired the lock only afterward, with no overlap": [grantedBeside("B", "A"), without("lost")],
  },
  partition: {
    "Alice acquired the lock on the majority side": [without("granted", isBy("A"))],
    "Bob was refused on the minority side": [without("refused", isBy("B")), grantedBeside("B", "A")],
    "Without a quorum, both were refused": [without("refused", isBy("A")), without("refused", isBy("B"))],
    "Bob acquired the lock after the network was restored": [without("granted", isBy("B"))],
    "There was never more than one holder": [grantedBeside("B", "A")],
  },
  clocks: {
    "All measured clocks agreed within #ms": [
      without("clock", ({ node }) => node === "a"),
      changed("clock", (event) => (event.node === "a" ? { ...event, offsetMs: event.offsetMs + 1000 } : event)),
    ],
    "Every clock jump was measured": [changed("clock", (event) => ({ ...event, offsetMs: 0 }))],
    "Xavier reached a quorum while Alice's lock was valid": [
      changed("raw", (event) => ({ ...event, answer: "$-1" })),
      changed("granted", (event) => (event.client === "A" ? { ...event, untilMs: event.atMs + 1 } : event)),
    ],
    "Bob was refused and identified the skewed clock": [
      voted("B", silent),
      changed("granted", (event) => ({ ...event, client: "B" })),
    ],
    "With a skewed majority, Carol and Dave held the lock at the same time": [without("granted", isBy("D"))],
    "Dave's fencing token was higher, so Carol's late write was rejected": [
      changed("granted", (event) => ({ ...event, fence: 1 })),
      changed("write", (event) => ({ ...event, isAccepted: true })),
    ],
  },
  "operator-hand": {
    "After the force-expire, Alice and Bob held the lock at the same time": [without("granted", isBy("B"))],
    "The revoke replaced Alice's token on a quorum": [
      changed("operator", (event) => ({ ...event, outcome: "has no such lock" })),
    ],
    "After the revoke, there was never more than one holder": [
      changed("granted", (event, events) =>
        event.client === "B" && event.resource === SECOND_DOOR
          ? { ...event, atMs: atOf(events, ({ kind }) => kind === "refused") }
          : event,
      ),
    ],
    "Bob was refused until Alice's validity ended, then acquired the lock": [
      without("refused"),
      voted("B", silent),
      changed("granted", (event) => (event.client === "B" ? { ...event, atMs: event.askedMs - 1000 } : event)),
    ],
  },
};
