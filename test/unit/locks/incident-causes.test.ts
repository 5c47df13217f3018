import { beforeEach, describe, expect, test } from "vitest";
import { given, HELD, IncidentRig, type Step, says, twice } from "./incident-rig";

let rig: IncidentRig;
beforeEach(() => {
  rig = new IncidentRig();
});

describe("an incident, with its cause", () => {
  test("nodes restarted empty: both tokens, the overlap, the timeline, and what to do", () => {
    rig.see("A@40000 A@40000 A@40000 - -");
    rig.pass(2000);
    rig.see("A@40000 A@40000 ?A@40000 - -");
    rig.say("c", () => ({ runId: "c2" }));
    rig.pass(500);
    rig.seeTwice("A@40000 A@40000 B@50000 B@50000 B@50000");
    expect(rig.raised).toEqual([]); // nobody is alarmed before the nodes have said what happened to them
    rig.pass(2500);
    expect(rig.list()).toEqual(rig.raised);
    const [incident] = rig.raised;
    expect(incident).toMatchObject({
      lock: { id: "orders%3A42", resource: "orders:42" },
      first: { fingerprint: "A" },
      second: { fingerprint: "B" },
      cause: { kind: "restarted", text: "Node c restarted (new run_id) and lost the key." },
      nodes: [
        { node: "a", fate: "kept", at: null },
        { node: "b", fate: "kept", at: null },
        { node: "c", fate: "restarted" },
      ],
    });
    // A had 28 s left when it was read last, less 1 % and 2 ms; B came at 12.5 s.
    expect(incident?.overlapMs).toBe(40_000 - 282 - 12_500);
    expect(incident?.cause.nextStep).toContain("REDLOCK_GUARD");
    expect(incident?.timeline.map(({ text }) => text)).toEqual([
      "A first seen.",
      "Key lost in a restart on c.",
      "B holds the lock on 3 of 5 nodes; a, b still had A.",
      "Validity of A ends.",
    ]);
  });

  test("flushed everywhere: a second look is asked for once a node says so, not at every hand-over", () => {
    rig.see(HELD);
    rig.pass(2000);
    rig.see("B@50000 B@50000 B@50000 B@50000 B@50000");
    expect([...rig.watch.wanted()]).toEqual([]);
    rig.pass(500);
    rig.say("abcde", () => ({ flushes: 1 }));
    rig.pass(500);
    expect([...rig.watch.wanted()]).toEqual(["orders:42"]);
    rig.see("B@50000 B@50000 B@50000 B@50000 B@50000");
    expect([...rig.watch.wanted()]).toEqual([]);
    rig.pass(2000);
    expect(rig.raised).toMatchObject([{ cause: { kind: "flushed" } }]);
  });

  const REST = "A@40000 A@40000 B@50000 B@50000 B@50000";
  const NEXT = "B@50000 B@50000 B@50000 B@50000 B@50000";
  test.each<[what: string, steps: readonly Step[], kind: string, text?: string]>([
    [
      "expiry shortened, by how much and to what",
      [HELD, 2000, "A@40000 A@40000 A@13000 A@13000 A@13000", 1500, twice(REST)],
      "shortened",
      "The TTL was shortened on c, d, e by 27s, to 1s.",
    ],
    [
      "a clock put forward, though its first sign is a shorter expiry",
      [
        ...[HELD, 2000, "A@40000 A@40000 A@20000 A@20000 A@20000", 500],
        ...[says("cde", { clockOffsetMs: 20_000 }), 8500, twice(REST)],
      ],
      "clock",
      "The clock of c, d, e jumped forward by 20s, so keys expired early.",
    ],
    [
      "a clock put forward, where a busy machine had read the expiry a little shorter before",
      [
        ...[HELD, 300, "A@40000 A@40000 A@39890 A@39890 A@39890", 1500],
        ...[says("cde", { clockOffsetMs: 29_000 }), 700, twice(REST)],
      ],
      "clock",
    ],
    [
      "a clock put forward long before the keys ended, where nobody had looked at them since",
      [HELD, 2000, says("cde", { clockOffsetMs: 20_000 }), 7900, twice("A@40000 A@40000 B@70000 B@70000 B@70000")],
      "clock",
    ],
    [
      "a clock put forward long before the keys ended, where their new end had been read a little late",
      [
        ...[HELD, 2000, says("cde", { clockOffsetMs: 20_000 }), 1000, "A@40000 A@40000 A@20100 A@20100 A@20100"],
        ...[6900, twice("A@40000 A@40000 B@70000 B@70000 B@70000")],
      ],
      "clock",
    ],
    [
      "a node that showed its empty keys long before it said that it had restarted",
      [
        ...[given({ factsAgeMs: 3000 }), "A@40000 A@40000 A@40000 - -", 2500, twice(REST), 2500],
        ...[given({ noticedAt: 12_400 }), says("c", { runId: "c2" })],
      ],
      "restarted",
    ],
    [
      "a flush of which a busy console learns long after it has seen the second holder",
      [
        ...[given({ factsAgeMs: 9000 }), HELD, 12_000, twice(REST), 8000],
        ...[given({ noticedAt: 21_900 }), says("cde", { flushes: 1 })],
      ],
      "flushed",
    ],
    [
      "a flush soon after the first holder was seen, where the node told of it at once and of its counters late",
      [given({ factsAgeMs: 3000 }), HELD, 1500, says("abcde", { flushes: 1 }), twice(NEXT)],
      "flushed",
    ],
    [
      "a flush of nodes that do not tell of changes, where another node still has the lock",
      [
        ...[HELD, 2000, says("bcde", { flushes: 1, changesBeforeLoss: undefined })],
        twice("A@40000 B@50000 B@50000 B@50000 B@50000"),
      ],
      "flushed",
    ],
  ])("%s", (_, steps, kind, text) => {
    rig.play([...steps, 2500]);
    expect(rig.raised).toMatchObject([{ cause: text === undefined ? { kind } : { kind, text } }]);
  });

  test("none for a lock that was released before the nodes were flushed", () => {
    rig.see(HELD);
    rig.pass(2500);
    rig.seeTwice("B@50000 B@50000 B@50000 B@50000 B@50000");
    rig.pass(2300);
    rig.say("abcde", () => ({ flushes: 1 }));
    rig.pass(1500);
    expect(rig.raised).toEqual([]);
  });

  test("a flush that affects hundreds of locks keeps all of them listed for the alerts", () => {
    const names = Array.from({ length: 300 }, (_, index) => `orders:${index}`);
    const seeAll = (text: string): void => {
      for (const name of names) rig.see(text, name);
    };
    seeAll(HELD);
    rig.pass(2000);
    seeAll("B@50000 B@50000 B@50000 B@50000 B@50000");
    rig.pass(500);
    rig.say("abcde", () => ({ flushes: 1 }));
    rig.pass(500);
    seeAll("B@50000 B@50000 B@50000 B@50000 B@50000");
    rig.pass(2000);
    expect(rig.list()).toHaveLength(names.length);
  });

  test("a lock without expiry was promised for ever", () => {
    rig.see("A A A A A");
    rig.pass(2000);
    rig.say("cde", () => ({ flushes: 1 }));
    rig.seeTwice("A A B@50000 B@50000 B@50000");
    rig.pass(2500);
    expect(rig.list()).toMatchObject([{ overlapMs: null, first: { promisedUntil: null }, cause: { kind: "flushed" } }]);
  });

  test("two causes: the one that took most leads, the other is said", () => {
    rig.see(HELD);
    rig.pass(2000);
    rig.say("de", () => ({ flushes: 3 }));
    rig.say("c", () => ({ runId: "c2" }));
    rig.seeTwice("A@40000 A@40000 B@50000 B@50000 B@50000");
    rig.pass(2500);
    const [incident] = rig.raised;
    expect(incident?.cause.kind).toBe("flushed");
    expect(incident?.cause.text).toContain("Also: node c restarted");
  });

  test("raised once, and the list is bounded", () => {
    for (let index = 0; index < 205; index += 1) {
      const resource = `r:${index}`;
      rig.see("A@9000000 A@9000000 A@9000000 A@9000000 A@9000000", resource);
      rig.pass(2000);
      rig.say("cde", ({ flushes }) => ({ flushes: (flushes ?? 0) + 1 }));
      const after = "A@9000000 A@9000000 B@9000000 B@9000000 B@9000000";
      rig.see(after, resource);
      rig.pass(100);
      rig.see(after, resource);
      rig.pass(2500);
      rig.see(after, resource);
    }
    expect(rig.raised).toHaveLength(205);
    expect(rig.list()).toHaveLength(200);
    expect(rig.list()[0]?.lock.resource).toBe("r:204");
  });
});
