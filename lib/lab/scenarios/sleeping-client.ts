import { LAB_NODES_MAX, labClientName } from "@/lib/contract";
import { grantTo, hadTwoHolders, of } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR, type Stage } from "../stage";

const TTL_MS = 3000;
/** Time between the check of the lock and the write, milliseconds. The client is paused during it. */
const WORK_MS = 1200;
const PLAIN = "plain ledger";
const FENCED = "fenced ledger";

/** A client that is paused while its lock expires, and then continues as if nothing had happened. */
export const sleepingClient: Scenario = {
  id: "sleeping-client",
  title: "Process pause and fencing",
  question: "A client checks its lock, pauses for longer than the TTL, then writes. What stops the stale write?",
  steps: [
    "Alice acquires a lock and checks that it is valid. Her process is paused before she writes.",
    "The lock expires. Bob acquires it and writes. Alice resumes and writes to two ledgers: a plain one, and one that checks fencing tokens.",
    "Carol repeats this, but rechecks her lock just before writing.",
  ],
  expected:
    "The lock cannot stop Alice: it was valid when she checked. She overwrites Bob's value in the plain ledger, while the fenced ledger rejects her write. Rechecking helps only if no pause follows the check.",
  n: { least: 1, most: LAB_NODES_MAX, usual: 5 },
  questions: [
    {
      id: "late-write",
      cue: { kind: "fault", act: "pause", client: "A" },
      before: "Alice paused (SIGSTOP)",
      ask: "Alice checks her lock and is paused before writing. The lock expires; Bob acquires it and writes. Alice resumes. What stops her stale write?",
      options: ["Her expired lock", "A ledger that checks fencing tokens", "Nothing"],
      answer(events) {
        const late = of(events, "write").find(({ client, ledger }) => client === "A" && ledger === FENCED);
        return late === undefined ? null : late.isAccepted ? 2 : 1;
      },
    },
    {
      id: "second-look",
      cue: { kind: "fault", act: "pause", client: "C" },
      before: "Carol paused (SIGSTOP)",
      ask: "Carol is paused like Alice, but rechecks her lock just before writing. What does she write to?",
      options: ["Both ledgers", "The plain ledger", "Nothing"],
      answer(events) {
        const own = of(events, "write").filter(({ client, isAccepted }) => client === "C" && isAccepted);
        if (own.length > 0) return own.some(({ ledger }) => ledger === FENCED) ? 0 : 1;
        return of(events, "looked").some(({ client, remainingMs }) => client === "C" && remainingMs === 0) ? 2 : null;
      },
    },
  ],

  async play(stage) {
    await oversleep(stage, { resource: DOOR, names: ["A", "B"], isCareful: false });
    await oversleep(stage, { resource: SECOND_DOOR, names: ["C", "D"], isCareful: true });
  },

  check(events) {
    const writes = (client: string, ledger: string) =>
      of(events, "write").filter((event) => event.client === client && event.ledger === ledger);
    const looks = (client: string) => of(events, "looked").filter((event) => event.client === client);
    const [first, second, third, fourth] = ["A", "B", "C", "D"].map((client) => grantTo(events, client));
    const isAfterSecond = (atMs: number): boolean => second !== undefined && atMs > second.atMs;
    const [written] = writes("B", PLAIN);
    return {
      "Alice's lock was valid when she checked it before the pause":
        looks("A").length === 2 && looks("A").every(({ atMs, remainingMs }) => remainingMs > 0 && !isAfterSecond(atMs)),
      "No two validity periods overlapped": first !== undefined && fourth !== undefined && !hadTwoHolders(events),
      "Alice overwrote Bob's value in the plain ledger":
        written?.isAccepted === true &&
        isAfterSecond(written.atMs) &&
        writes("A", PLAIN).some(({ atMs, isAccepted }) => isAccepted && atMs > written.atMs),
      "The fenced ledger rejected Alice's lower fencing token":
        (first?.fence ?? 0) < (second?.fence ?? 0) &&
        writes("B", FENCED).every(({ isAccepted }) => isAccepted) &&
        writes("A", FENCED).length === 1 &&
        writes("A", FENCED).every(({ atMs, isAccepted }) => !isAccepted && isAfterSecond(atMs)),
      "Carol rechecked her lock and wrote nothing":
        third !== undefined &&
        looks("C").filter(({ remainingMs }) => remainingMs === 0).length === 2 &&
        of(events, "write").every(({ client }) => client !== "C"),
    };
  },
};

interface Sleep {
  readonly resource: string;
  /** Names of the paused client and of the next holder. */
  readonly names: readonly [string, string];
  /** Whether the paused client checks its lock again before it writes. */
  readonly isCareful: boolean;
}

async function oversleep(stage: Stage, { resource, names, isCareful }: Sleep): Promise<void> {
  const [sleeper, next] = await Promise.all([
    stage.enter(names[0], isCareful ? "rechecks the lock before writing" : "checks the lock, works, then writes"),
    stage.enter(names[1], "is the next holder"),
  ]);
  const [plain, fenced] = await Promise.all([stage.ledger(PLAIN, false), stage.ledger(FENCED, true)]);
  const { id } = await sleeper.acquireFree(resource, TTL_MS, { fencing: true });
  const task = { workMs: WORK_MS, isCareful };
  const late = [
    sleeper.write(id, { ...task, port: plain.port, isFenced: false }),
    sleeper.write(id, { ...task, port: fenced.port, isFenced: true }),
  ];
  await stage.untilEvent(
    (events) => of(events, "looked").filter((event) => event.id === id)[1],
    `${labClientName(names[0])} to check the lock`,
  );
  sleeper.pause();
  stage.show(`${labClientName(names[0])} checked that her lock is valid. Her process is paused before she writes.`);
  const taken = await next.acquireWhenFree(resource, TTL_MS, { fencing: true });
  stage.show(`${labClientName(names[0])}'s lock expired during the pause. ${labClientName(names[1])} now holds it.`);
  const own = { workMs: 0, isCareful: false };
  await next.write(taken.id, { ...own, port: plain.port, isFenced: false });
  await next.write(taken.id, { ...own, port: fenced.port, isFenced: true });
  sleeper.resume();
  const [unfenced, refused] = await Promise.all(late);
  stage.show(
    isCareful
      ? `${labClientName(names[0])} resumes, rechecks her lock and ${unfenced === null && refused === null ? "writes nothing" : "still writes"}.`
      : `${labClientName(names[0])} resumes and writes. Plain ledger: ${unfenced?.slice(1)}. Fenced ledger: ${refused?.slice(1)}.`,
  );
  await next.release(taken.id);
}
