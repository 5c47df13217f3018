import type { LabEvent, LabScenarioId } from "@/lib/api/contract";
import { changed, type Forgeries, type Forgery, grantedBeside, voted, without } from "../fakes/forged-record";

// For every claim of every scenario what would make it false. Where a verdict once passed without its claim, that way past it is here.

const [DOOR, SECOND_DOOR] = ["lab:door", "lab:second-door"];

const silent = () => ({ kind: "timeout" });
const isBy = (client: string) => (event: { readonly client: string }) => event.client === client;
const hasKey = (event: Extract<LabEvent, { readonly kind: "node" }>, resource: string) =>
  event.keys.some((key) => key.resource === resource);
const noneIs = (state: "paused" | "down") =>
  changed("node", (event) => (event.state === state ? { ...event, state: "up" } : event));
const atOf = (events: readonly LabEvent[], is: (event: LabEvent) => boolean) => events.find(is)?.atMs ?? Number.NaN;

const KEPT: Forgeries = {
  "A restarted master was seen with A's vote again": [
    changed("node", (event) => ({ ...event, keys: event.keys.map((key) => ({ ...key, holder: "somebody else" })) })),
  ],
  "B was refused while A held": [
    voted("B", silent),
    changed("refused", (event, events) => ({ ...event, atMs: atOf(events, ({ kind }) => kind === "ending") + 1 })),
  ],
  "B was granted the lock when A had given it back, and no two held it": [
    grantedBeside("B", "A"),
    without("granted", isBy("B")),
  ],
};

const LAST_MASTER: readonly Forgery[] = [
  changed("granted", (event) => ({ ...event, client: "A" })),
  changed("granted", (event) => ({ ...event, client: "B" })),
  without("refused", isBy("B")),
];

export const FORGERIES: Readonly<Partial<Record<LabScenarioId, Forgeries>>> = {
  "single-instance": {
    "A's late release by token removed nothing": [changed("released", (event) => ({ ...event, outcome: "released" }))],
    "C was refused after it": [without("refused", isBy("C"))],
    "The plain DEL removed a key": [changed("raw", (event) => ({ ...event, answer: ":0" }))],
    "C was then granted it while B believed to hold it": [without("granted", isBy("C"))],
  },
  failover: {
    "Both replicas were promoted after the master had died": [
      noneIs("down"),
      changed("raw", (event) => ({ ...event, answer: "-ERR" })),
    ],
    "A and B believed to hold the lock at the same time": [without("granted", isBy("B"))],
    "With the guard the promoted replica said that it may not vote yet": [voted("D", silent)],
    "D was granted the lock when C's time was over, and no two held it": [grantedBeside("D", "C")],
  },
  "five-masters": {
    "granted with # of # up": [without("granted", isBy("A"))],
    "refused with # of # up": [without("refused", isBy("A"))],
    "# masters bore one more failure than #": LAST_MASTER,
    "# masters bore no more failures than #": LAST_MASTER,
  },
  "hung-node": {
    "A was granted the lock while a minority hung": [noneIs("paused")],
    "A was refused within # time limits while a majority hung": [
      noneIs("paused"),
      changed("refused", (event) => ({ ...event, atMs: event.askedMs + 6000 })),
    ],
    "The careless SET was carried out after its client had given up": [
      changed("raw", (event) => ({ ...event, answer: "+OK" })),
      changed("raw", (event, events) => ({ ...event, atMs: events.at(-1)?.atMs ?? 0 })),
      changed("node", (event) => (hasKey(event, SECOND_DOOR) ? { ...event, atMs: event.atMs - 1000 } : event)),
    ],
    "A's late requests left no key on any node": [
      changed("node", (event) => ({ ...event, keys: [{ resource: DOOR, holder: "A's", expiry: null }] })),
    ],
    "A was granted it again by every node": [voted("A", ({ node }) => (node === "a" ? silent() : {}))],
  },
  "reply-lost": {
    "A was refused, because a majority was silent": [voted("A", () => ({ kind: "refused" }))],
    "Those that it did not hear had voted for it": [
      without("node", (event, events) => event.atMs < atOf(events, ({ kind }) => kind === "refused")),
    ],
    "B was then granted the lock by every node": [voted("B", ({ node }) => (node === "a" ? silent() : {}))],
    "X heard nothing, and its lock refused B on that node": [
      changed("raw", (event) => ({ ...event, answer: "+OK" })),
      voted("B", () => ({ kind: "granted" })),
    ],
  },
  contention: {
    "No two ever held the lock": [changed("granted", (event) => ({ ...event, atMs: event.askedMs - 1000 }))],
    "Every contest was fought, yours first; # clients won, and so did the usual #": [
      without("contest", ({ crowd }) => crowd.clients > 10),
      (events) => events.toReversed(),
      changed("contest", (event) => ({ ...event, wins: event.wins.map(() => 0) })),
    ],
    "# clients wasted more votes for each win than #": [changed("contest", (event) => ({ ...event, wastedVotes: 0 }))],
    "One master after the other, a try took longer than with all of them asked at once, and more of them split": [
      changed("contest", (event) => ({ ...event, splitTries: 0 })),
      changed("contest", (event) => ({ ...event, tryMs: 1 })),
    ],
  },
  validity: {
    "A heard after # ms and believed for what was left, less the drift": [
      changed("granted", (event) => ({ ...event, untilMs: event.askedMs + 8000 })),
      changed("granted", (event) => ({ ...event, atMs: event.askedMs + 1 })),
    ],
    "B was granted the lock when A's time was over, and while a client that counts from the answer would still believe":
      [
        grantedBeside("B", "A"),
        changed("granted", (event) => (event.client === "B" ? { ...event, atMs: event.atMs + 8000 } : event)),
      ],
    "C had its majority, too late, and was refused": [
      voted("C", silent),
      changed("refused", (event) => ({ ...event, refusal: "held_by_other" })),
    ],
    "D woke after its lock had expired and claimed nothing": [
      changed("refused", (event) => (event.client === "D" ? { ...event, atMs: event.askedMs + 1 } : event)),
      changed("granted", (event) => ({ ...event, client: "D" })),
    ],
    "No two held the lock": [grantedBeside("B", "A")],
  },
  "sleeping-client": {
    "A had looked before it was stopped, and its lock was its own": [
      changed("looked", (event) => ({ ...event, remainingMs: 0 })),
    ],
    "The locks did their part: no two were held at the same time": [grantedBeside("B", "A")],
    "The plain ledger took A's write when B had the lock and had written": [
      without("write", isBy("B")),
      changed("write", (event) => (event.client === "A" ? { ...event, isAccepted: false } : event)),
    ],
    "The fenced ledger refused A, whose number was below B's": [
      changed("write", (event) => ({ ...event, isAccepted: true })),
      changed("granted", (event) => ({ ...event, fence: 1 })),
    ],
    "C, which looked once more, wrote nothing": [
      changed("write", (event) => ({ ...event, client: "C" })),
      without("looked", isBy("C")),
    ],
  },
  "crash-restart": {
    "Without the guard A and B believed to hold the lock at the same time": [without("granted", isBy("B"))],
    "With the guard no two did": [grantedBeside("D", "C")],
    "With the guard the restarted master said that it is quarantined": [voted("D", silent)],
    "D was granted the lock later, when C's had ended": [grantedBeside("D", "C"), without("granted", isBy("D"))],
  },
  "restart-always": KEPT,
  "restart-everysec": {
    ...KEPT,
    "With slow disks C and D believed to hold the lock at the same time": [without("granted", isBy("D"))],
  },
  extension: {
    "Every master extended the lock while all were there": [
      changed("extended", (event) => ({ ...event, votes: event.votes.slice(1) })),
    ],
    "The lock was extended while a minority was dead": [noneIs("down")],
    "The master that came back empty was given the key": [
      changed("extended", (event) => ({ ...event, healing: [], votes: [] })),
    ],
    "Without a majority no extension succeeded, and A began no step of its work after its validity": [
      changed("extended", (event, events) => ({
        ...event,
        askedMs: atOf(events, (each) => each.kind === "fault" && each.act === "cut") + 1,
      })),
      changed("lost", (event) => ({ ...event, lastStepMs: event.lastStepMs + 5000 })),
    ],
    "B was granted the lock only then, and no two held it": [grantedBeside("B", "A"), without("lost")],
  },
  partition: {
    "A won on the side of the majority": [without("granted", isBy("A"))],
    "B was refused on the other side": [without("refused", isBy("B")), grantedBeside("B", "A")],
    "In the dead zone both were refused": [without("refused", isBy("A")), without("refused", isBy("B"))],
    "Once the network was mended B won": [without("granted", isBy("B"))],
    "No two believed to hold one lock": [grantedBeside("B", "A")],
  },
  clocks: {
    "Every clock was measured, and all agreed within # ms": [
      without("clock", ({ node }) => node === "a"),
      changed("clock", (event) => (event.node === "a" ? { ...event, offsetMs: event.offsetMs + 1000 } : event)),
    ],
    "Each jump of a clock was measured": [changed("clock", (event) => ({ ...event, offsetMs: 0 }))],
    "X was granted a majority of the votes while A believed to hold the lock": [
      changed("raw", (event) => ({ ...event, answer: "$-1" })),
      changed("granted", (event) => (event.client === "A" ? { ...event, untilMs: event.atMs + 1 } : event)),
    ],
    "B was refused, and told whose clock is wrong": [
      voted("B", silent),
      changed("granted", (event) => ({ ...event, client: "B" })),
    ],
    "When a majority was wrong C and D believed to hold the lock at the same time": [without("granted", isBy("D"))],
    "D's fencing token was higher, so C's late write was refused": [
      changed("granted", (event) => ({ ...event, fence: 1 })),
      changed("write", (event) => ({ ...event, isAccepted: true })),
    ],
  },
  "operator-hand": {
    "After the force-expire B held the lock while A believed to hold it": [without("granted", isBy("B"))],
    "The revoke swapped A's token on a majority of the masters": [
      changed("operator", (event) => ({ ...event, outcome: "has no such lock" })),
    ],
    "After the revoke no two held it": [
      changed("granted", (event, events) =>
        event.client === "B" && event.resource === SECOND_DOOR
          ? { ...event, atMs: atOf(events, ({ kind }) => kind === "refused") }
          : event,
      ),
    ],
    "B was refused as long as A believed, and was granted it then": [
      without("refused"),
      voted("B", silent),
      changed("granted", (event) => (event.client === "B" ? { ...event, atMs: event.askedMs - 1000 } : event)),
    ],
  },
};
