import { expect, test } from "vitest";
import { expectNoFindings } from "@/test/support/scorecard/removals/check";
import { EXCEPTED_DELETION } from "@/test/support/scorecard/removals/check-changes";
import { checkUndo, UNDO_SCRIPTS } from "@/test/support/scorecard/removals/check-undo";
import { CI_SETUPS, checkSingleEvents } from "@/test/support/scorecard/removals/placements";
import { Score } from "@/test/support/scorecard/removals/score";
import { playScript, type Script } from "@/test/support/scorecard/removals/script";

/** Of the confirmations. Some setups are exactly the cases of docs/limits.md. */
const EXCEPTED_SHARE_MAX = 0.1;

test("removals are true with any single event at any request", async () => {
  await expectNoFindings(await checkSingleEvents(CI_SETUPS), EXCEPTED_SHARE_MAX);
});

test("an undo restores the first value and expiry, and only to a key that nobody was seen to write", async () => {
  const problems: string[] = [];
  for (const script of UNDO_SCRIPTS) problems.push(...(await checkUndo(script)));
  expect(problems).toEqual([]);
});

test("the checker notices if a restored token is reported as returned", async () => {
  const problems = await checkUndo(UNDO_SCRIPTS[0] ?? expect.unreachable(), {
    changeEntry: (entry) => (entry.action === "lock.restored" ? { ...entry, details: {} } : entry),
  });
  expect(problems).toEqual([expect.stringContaining("reported as a returned token")]);
});

const USUAL = {
  verb: "force-expire",
  nodeCount: 1,
  start: "held",
  route: "console",
  isPolled: false,
  value: "constant",
  ttl: "long",
} as const;

/** The races that real servers or pairs of events have shown. */
const KNOWN_RACES: Record<string, Partial<Script> & Pick<Script, "events">> = {
  "a late reply to a Finish, beside a successor with a similar end": {
    nodeCount: 3,
    start: "missed",
    route: "console, then direct",
    value: "worker",
    ttl: "mixed",
    events: [
      ["b preview read 1", "handover"],
      ["c finish read 1", "late reply"],
    ],
  },
  "two confirmations leave together": {
    ttl: "none",
    events: [["a confirmation read 1", "second confirmation"]],
  },
  "two confirmations wait for a slow node": {
    nodeCount: 3,
    ttl: "none",
    slowNode: "c",
    secondAfterMs: 200,
    events: [["a confirmation read 1", "second confirmation"]],
  },
  "two confirmations through two consoles wait for a slow node": {
    nodeCount: 3,
    ttl: "none",
    route: "two consoles",
    slowNode: "c",
    secondAfterMs: 200,
    events: [["a confirmation read 1", "second confirmation"]],
  },
  "a worker takes the nodes beside a leftover, and one of them is lost": {
    nodeCount: 3,
    start: "leftover",
    events: [
      ["a before confirmation", "handover"],
      ["b confirmation read 1", "cut"],
    ],
  },
  "the lock changes hands before an emergency command confirms the dialog's preview": {
    ttl: "none",
    route: "console, then emergency",
    events: [["a before confirmation", "handover"]],
  },
  "readings of a polled node's expiry fall between two holds": {
    isPolled: true,
    events: [
      ["a preview expiry 1", "vacancy"],
      ["a confirmation expiry 2", "vacancy"],
    ],
  },
  "a preview's last reading of the expiry falls between two holds of a value that looks unique": {
    isPolled: true,
    value: "token-like",
    events: [["a preview expiry 2", "vacancy"]],
  },
  "a restarted node has a contender's key, and its expiry cannot be read": {
    nodeCount: 3,
    ttl: "none",
    events: [
      ["c before confirmation", "restart and contender"],
      ["c confirmation expiry", "failed reading"],
    ],
  },
  "a deletion's reply times out just after a renewal, and the worker's next job acquires": {
    value: "worker",
    events: [
      ["a preview read 1", "renewal"],
      ["a confirmation change 1", "reply timeout"],
    ],
  },
  "the lock changes hands during both readings of a preview": {
    events: [
      ["a preview after read 1", "handover"],
      ["a preview after read 2", "handover"],
    ],
  },
  "a value that looks unique changes hands during both readings of a polled node's preview": {
    isPolled: true,
    value: "token-like",
    events: [
      ["a preview after read 1", "handover"],
      ["a preview after read 2", "handover"],
    ],
  },
  "a value that looks unique changes hands during both readings of a console's preview, which a command confirms": {
    nodeCount: 3,
    start: "leftover",
    route: "console, then direct",
    value: "token-like",
    ttl: "long",
    events: [
      ["c preview expiry 1", "handover"],
      ["b preview after expiry 4", "merged handover"],
    ],
  },
  "a key is written during the preview, and its node then restarts": {
    nodeCount: 3,
    start: "leftover",
    value: "token-like",
    events: [
      ["b preview read 1", "handover"],
      ["b before confirmation", "restart and contender"],
    ],
  },
  "keys appear and change hands during a direct preview": {
    nodeCount: 3,
    start: "leftover",
    route: "direct",
    events: [
      ["a preview read 1", "handover"],
      ["a preview expiry 2", "vacancy"],
    ],
  },
  "the node's name leads new connections to another server": {
    ttl: "none",
    events: [["a before confirmation", "moved name"]],
  },
  "the connection for changes has reconnected to another server": {
    ttl: "fixed",
    events: [["a before confirmation", "moved name and reconnect"]],
  },
  "the server is at maxclients, and the lock has changed hands": {
    ttl: "none",
    events: [
      ["a before confirmation", "maxclients"],
      ["a confirmation expiry 1", "handover"],
    ],
  },
  "a waiter with the holder's value gets a restarted node as the holder renews": {
    nodeCount: 3,
    value: "token-like",
    ttl: "short",
    events: [
      ["a before confirmation", "renewal"],
      ["b before confirmation", "restart and contender"],
    ],
  },
  "a constant with a fixed end changes hands just before the deletion": {
    ttl: "fixed",
    events: [["a confirmation change 1", "handover"]],
  },
  "a worker's ID with a fixed end changes hands in one tracking report": {
    value: "worker",
    ttl: "fixed",
    events: [["a before confirmation", "merged handover"]],
  },
  "a value that looks unique changes hands between two direct commands": {
    route: "direct",
    value: "token-like",
    events: [["a before confirmation", "handover"]],
  },
  "a waiter with the holder's value gets a promoted replica as the holder renews": {
    nodeCount: 3,
    value: "token-like",
    ttl: "short",
    events: [["b before confirmation", "failover"]],
  },
  "the connection closes after the deletion": {
    events: [["a confirmation change 1", "lost reply"]],
  },
};

test.for(Object.entries(KNOWN_RACES))("a removal is true if %s", async ([, race]) => {
  const score = new Score();
  const { points } = await playScript({ ...USUAL, ...race }, score);
  await expectNoFindings(score, 1);
  expect(score.counts[EXCEPTED_DELETION] ?? 0).toBe(0);
  // A script whose first event has no point any more would pass without testing anything.
  expect(points.map(({ name }) => name).join()).toContain(race.events[0]?.[0]);
});

test.for(["a before finish", "a finish change 1"])(
  "Finish keeps a successor with the same value and end that arrives at %s",
  async (point) => {
    const score = new Score();
    const events = [
      ["a confirmation change 1", "lost request"],
      [point, "handover"],
    ] as const;
    const script = { ...USUAL, route: "console, then emergency", value: "worker", ttl: "fixed", events } as const;
    const { points } = await playScript(script, score);
    await expectNoFindings(score, 1);
    expect(score.counts[EXCEPTED_DELETION]).toBe(0);
    expect(points.map(({ name }) => name)).toContain(point);
  },
);

test("at maxclients, a key without a TTL goes only if an active holder is accepted", async () => {
  const script = { ...USUAL, ttl: "none", events: [["a before confirmation", "maxclients"]] } as const;
  expect((await playScript(script, new Score())).format()).toMatch(
    /confirmation by console: lock_changed.*--expiry any/,
  );
  const accepted = await playScript({ ...script, acceptsActive: true }, new Score());
  expect(accepted.format()).toContain("confirmation by console: expired");
});

test("a contender's key with the very end of an accepted holder's last renewal is the exception", async () => {
  const score = new Score();
  const setup = { nodeCount: 3, start: "missed", acceptsActive: true, ttl: "short" } as const;
  await playScript({ ...USUAL, ...setup, events: [["c before confirmation", "failover"]] }, score);
  await expectNoFindings(score, 1);
  expect(score.counts[EXCEPTED_DELETION]).toBe(1);
});

test("the checker notices if an accepted holder's key goes although it was seen gone", async () => {
  const score = new Score();
  const script = { ...USUAL, acceptsActive: true, events: [["a before confirmation", "slow handover"]] } as const;
  await playScript(script, score, { changeBody: ({ holdId: _, ...body }) => body });
  expect(Object.keys(score.tally())).toContain("wrong deletion: a key that was seen gone");
});

test.for([
  { event: "lost request", outcome: "none", finds: "none: a change got no reply" },
  { event: "lost reply", outcome: "none", finds: "none: a change got no reply" },
  { event: "cut", outcome: "expired", finds: "expired: a key remains" },
] as const)("the checker notices the outcome $outcome after a $event", async ({ event, outcome, finds }) => {
  const score = new Score();
  const script: Script = { ...USUAL, nodeCount: 3, events: [["c confirmation change 1", event]] };
  await playScript(script, score, { changeAnswer: (answer) => (answer.dryRun ? answer : { ...answer, outcome }) });
  expect(Object.keys(score.tally())).toContain(`false statement: ${finds}`);
});

test("the checker notices if the hold ID does not name the nodes", async () => {
  const score = new Score();
  const events = [["a before confirmation", "handover"]] as const;
  await playScript({ ...USUAL, nodeCount: 3, start: "leftover", ttl: "fixed", isPolled: true, events }, score, {
    changeBody: (body) => ({ ...body, holdId: body.holdId?.replace(/\.[cd](\.\w+)+/, ".d.00000000u") }),
  });
  expect(Object.keys(score.tally())).toContain("wrong deletion: a key that was not shown");
});
