// Without a trace, writes in quick succession may be renewals of one hold, or many holds with the same value.

import { expect, test } from "vitest";
import { readState } from "@/lib/alerts/state";
import { every, redissonThread, Script } from "@/test/support/frameworks/scripted-recording";
import { evaluate } from "@/test/support/scorecard/evaluate";

const LOCK = "orders";
const HANGS_AT = 60;
const END = 380;
type Thread = ReturnType<typeof redissonThread>;

function connectThread(script: Script, host: number): Thread {
  return redissonThread(script.connect(host), LOCK, `${host}f3a91c2-77d0-4ab1-a9e4-5c1d20b6e8f7:41`);
}

function afterShortHolds(count: number): { script: Script; holder: Thread; other: Thread } {
  const script = new Script(LOCK);
  const [holder, other] = [connectThread(script, 1), connectThread(script, 2)];
  every(1, 3, 3 + count, (at) => {
    holder.lock(at);
    holder.unlock(at + 0.4);
  });
  return { script, holder, other };
}

function hangWithWaiter(shortHolds: number): Script {
  const { script, holder, other } = afterShortHolds(shortHolds);
  holder.lock(HANGS_AT);
  every(0.11, HANGS_AT + 1, END, (at) => holder.renew(at));
  other.subscribe(HANGS_AT + 2);
  return script;
}

test("a thread that is the only owner seen for five minutes of waiting alerts, but is not stuck", async () => {
  let state = readState(null);
  const played = await hangWithWaiter(50).play(END, {
    identifiesHolders: false,
    read: [LOCK, END],
    async onSample(_, inventory, simulation) {
      state = await evaluate(state, simulation, inventory);
    },
  });
  expect(state.alerts).toMatchObject([{ cause: "stuck", text: expect.stringContaining("no other owner was seen") }]);
  expect([100, 355, 370, END].flatMap(played.issuesAt)).toEqual([
    "warning stuck",
    "warning stuck",
    "critical stuck",
    "critical stuck",
  ]);
  expect(played.pages).toMatchObject([{ status: "blocking", stuck: false, advice: { action: "investigate" } }]);
  expect(played.pages[0]?.diagnosis.headline).toContain("no other owner was seen");
});

test.for([
  ["beyond a rule's hold time", { [LOCK]: 30 }, "blocking", "critical"],
  ["within a rule's hold time", { [LOCK]: 600 }, "held", null],
  ["as a leader", { [LOCK]: "leader" }, "held", null],
  ["without a baseline or a rule", {}, "blocking", "warning"],
] as const)("the same thread %s", async ([, rules, status, severity]) => {
  const { pages } = await hangWithWaiter(0).play(END, { identifiesHolders: false, rules, read: [LOCK, END] });
  expect(pages).toMatchObject([{ status, severity }]);
});

test("a busy lock whose threads take turns is no issue, although someone always waits", async () => {
  const { script, holder, other } = afterShortHolds(50);
  other.subscribe(HANGS_AT);
  every(0.4, HANGS_AT, END, (at, turn) => {
    const thread = turn % 30 < 25 ? holder : other;
    thread.lock(at);
    thread.unlock(at + 0.399);
  });
  const { samples } = await script.play(END, { identifiesHolders: false });
  expect(samples.flatMap(({ issues }) => issues)).toEqual([]);
});
