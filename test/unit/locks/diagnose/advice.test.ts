import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  type Advice,
  BEFORE_EMPTY_START,
  type ClientStatus,
  formatSteps,
  type LockHolding,
  type LockStatusKind,
  offersRemoval,
  type RecordedConnection,
  type Rule,
} from "@/lib/contract";
import { listActions } from "@/lib/locks/diagnose/assess/actions";
import { advise } from "@/lib/locks/diagnose/assess/advice";
import { assess, describeEvidence } from "@/lib/locks/diagnose/assess/assess";
import { diagnose } from "@/lib/locks/diagnose/assess/diagnose";
import type { HolderFacts } from "@/lib/locks/observe/clients/directory";
import type { Recognition } from "@/lib/masters/layouts";
import { runs } from "../../../support/soak";
import { type FactChanges, factsOf, OVERDUE } from "./facts-rig";
import { contextAt, newLockStore, onAll, statesAt } from "./lock-store-rig";

/** A and B are tokens with a minute left; other words as `statesAt` takes them. */
const expand = (text: string): string => text.replace(/[AB]/g, "$&@60000");

function adviceFor(text: string, changes: FactChanges = {}): Advice {
  const facts = factsOf(expand(text), changes);
  return advise(facts, assess(facts));
}

function holderWith(status: ClientStatus, holding: Partial<LockHolding> = {}, more = {}): HolderFacts {
  return {
    client: { id: "c1", name: "worker", host: "web-1", pid: 7, status, statusSince: 0 },
    holding: {
      label: null,
      acquiredAt: null,
      intent: null,
      canRequestRelease: true,
      releaseRequestedAt: null,
      ...holding,
    },
    statusForMs: 60_000,
    heldMs: null,
    releaseRequestedMsAgo: null,
    loss: null,
    ...more,
  };
}

const HELD = onAll("A");
const ENDING = onAll("a@3000");
const WAITING = { waiting: { count: 2, longestMs: 30_000 } };
const HUNG = { ...OVERDUE, ...WAITING };
const STOPPED = {
  hold: { renewals: 3, unrenewed: { name: null, everyMs: 1000, limitMs: 2000, forMs: 5000, shownAt: 0 } },
};
const LONG_TTL = { fullMs: 3_600_000, length: { name: "r*", ms: 10_000, baselineMs: 10_000, locks: 20 } };
const NOT_LOCKS: Rule = {
  id: "1",
  pattern: "*",
  kind: "not_locks",
  expectedHoldMs: null,
  runbookUrl: null,
  author: "ann",
  time: 0,
};

test.each<[string, Advice["action"], LockStatusKind, string, FactChanges]>([
  ["an ordinary lock", "none", "held", HELD, {}],
  [
    "a long job with a long TTL",
    "investigate",
    "stuck",
    HELD,
    { ...OVERDUE, hold: { ...OVERDUE.hold, ...LONG_TTL, renewals: 0 } },
  ],
  ["a key without a TTL", "investigate", "no_expiry", onAll("a"), HUNG],
  ["a holder that stopped renewing", "investigate", "stuck", HELD, STOPPED],
  ["a lock about to expire", "wait", "stuck", ENDING, STOPPED],
  ["a long hold without waiters", "investigate", "stuck", HELD, OVERDUE],
  ["a stalled queue without a baseline", "investigate", "blocking", HELD, { ...WAITING, hold: { renewals: 3 } }],
  ["a long renewed hold with waiters", "revoke", "stuck", ENDING, HUNG],
  ["a key that may not be a lock", "investigate", "possible", HELD, { ...HUNG, certainty: "possible" }],
  ["a long hold before rules are loaded", "investigate", "stuck", HELD, { ...HUNG, areRulesLoaded: false }],
  ["a split lock before rules are loaded", "investigate", "split", "A A B B -", { areRulesLoaded: false }],
  ["a revoked lock", "wait", "revoked", HELD, { isRevoked: true }],
  ["a revoked lock without a TTL", "force_expire", "no_expiry", onAll("a"), { isRevoked: true }],
  [
    "a holder that cannot be checked on one node",
    "investigate",
    "held",
    "A A A A ?",
    { holder: holderWith("unknown") },
  ],
  [
    "a dead leader with standbys",
    "force_expire",
    "stuck",
    HELD,
    { ...WAITING, holder: holderWith("disconnected", { intent: "leader" }) },
  ],
  ["a lock in an outage", "wait", "possibly_held", "A A ? ? ?", HUNG],
  ["a split lock", "force_expire", "split", "A A B B -", {}],
  ["a split lock with a silent node", "investigate", "split", "A B c@60000 d@60000 ?", {}],
])("%s: advice %s, status %s", (_name, action, status, text, changes) => {
  expect(adviceFor(text, changes).action).toBe(action);
  expect(assess(factsOf(expand(text), changes)).status).toBe(status);
});

test("a split lock beside other data is not force-expired", () => {
  const nodes = factsOf(expand("A A B B -")).nodes();
  const withData = nodes.map((node, index) =>
    index === 4 ? { ...node, reading: "foreign" as const, type: "list" } : node,
  );
  expect(adviceFor("A A B B -", { nodes: () => withData }).action).toBe("investigate");
});

test("advice is safe whatever the facts", async () => {
  const word = fc.constantFrom("A", "A", "A", "B", "a", "a@3000", "-", "?");
  const text = fc.oneof(
    word.map(onAll),
    fc.array(word, { minLength: 5, maxLength: 5 }).map((words) => words.join(" ")),
  );
  const holder = fc
    .tuple(
      fc.constantFrom("responsive", "unresponsive", "disconnected", "unknown"),
      fc.record({ intent: fc.constantFrom(null, "leader", "expire"), canRequestRelease: fc.boolean() }),
      fc.record({
        statusForMs: fc.constantFrom(0, 5000, 60_000),
        releaseRequestedMsAgo: fc.constantFrom(null, 0, 60_000),
      }),
    )
    .map((parts) => holderWith(...parts));
  const changes = fc.record<FactChanges>({
    certainty: fc.constantFrom("confirmed", "possible"),
    areRulesLoaded: fc.constantFrom(true, true, false),
    isRevoked: fc.constantFrom(false, false, true),
    rule: fc.constantFrom(null, null, NOT_LOCKS),
    holder: fc.option(holder),
    heldMs: fc.constantFrom(0, 60_000, 7_200_000),
    hold: fc.constantFrom({}, { renewals: 3 }, OVERDUE.hold, STOPPED.hold, LONG_TTL),
    waiting: fc.constantFrom(null, WAITING.waiting, { count: 1, longestMs: 600_000 }),
    deadlock: fc.constantFrom(null, null, { key: "c1,c2", clients: 2, limitMs: 5000, threads: [] }),
  });
  await fc.assert(
    fc.property(text, changes, fc.boolean(), (words, changed, isUnfinished) => {
      const facts = factsOf(expand(words), changed);
      const hasToken = facts.verdict.fingerprint !== null && facts.nodes().some(({ reading }) => reading === "token");
      const all = { ...facts, isForceExpireUnfinished: isUnfinished && hasToken && facts.rule === null };
      const assessment = assess(all);
      const advice = advise(all, assessment);
      const { action, check } = advice;
      expect(formatSteps(advice)).not.toContain("?");
      expect(formatSteps(advice)).toContain(check ?? "");
      expect(advice.steps?.[0] ?? "").not.toMatch(/revoke|, force-expire/i);
      const unique = { ...all, purpose: "unique" } as const;
      expect(formatSteps(advise(unique, assess(unique)))).not.toMatch(
        /\b(stop|restart(?! guard)|request a release)\b/i,
      );
      if (facts.certainty === "possible") expect(assessment.issue).toBeNull();
      const isDestructive = action === "revoke" || action === "force_expire";
      expect(check).toEqual(isDestructive ? expect.stringMatching(/^Check that /) : null);
      if (!isDestructive) return;
      expect(facts).toMatchObject({ certainty: "confirmed", areRulesLoaded: true, rule: null });
      expect(listActions(all)[action].allowed).toBe(true);
      // A revoke keeps the TTL, so without one it would block clients forever.
      if (action === "revoke") expect(facts.verdict.noExpiry).toBe(false);
    }),
    { numRuns: runs(1000, 100_000) },
  );
});

const REMEDIES = {
  remove: /\b(If|Only if) .*force-expire/,
  interrupt: /\b(cancel it|stop it|stop the process|restart one)\b/,
};

function listRemedies({ steps = [] }: Advice): string[] {
  return Object.entries(REMEDIES).flatMap(([name, words]) => (steps.some((step) => words.test(step)) ? name : []));
}

test("more evidence never takes a step away, and an offered removal has its check in the next step", async () => {
  const lock = fc.record<FactChanges>({
    certainty: fc.constantFrom("confirmed", "confirmed", "possible"),
    purpose: fc.constantFrom("mutex", "mutex", "job", "schedule", "unique", "leader"),
    holder: fc.constantFrom(null, null, holderWith("responsive"), holderWith("disconnected")),
    heldMs: fc.constantFrom(0, 60_000, 7_200_000),
    hold: fc.constantFrom({}, { renewals: 3 }, { maybeRetakenAt: 0 }, TRACED.hold, STOPPED.hold, LONG_TTL),
    countChangedAt: fc.constantFrom(undefined, undefined, 0),
  });
  const evidence = fc.subarray<FactChanges>([
    WAITING,
    { waiting: { count: 1, longestMs: 600_000 } },
    { isAccessed: true },
    { tracedAt: Number.MAX_SAFE_INTEGER },
    { connection: OPEN },
    { connection: { ...OPEN, status: "closed", closedAt: -60_000, cause: "unexpected" } },
    { deadlock: { key: "c1,c2", clients: 2, limitMs: 5000, threads: [] } },
  ]);
  await fc.assert(
    fc.property(fc.constantFrom(HELD, onAll("a")), lock, evidence, (text, known, more) => {
      const advice = adviceFor(text, Object.assign({}, known, ...more));
      expect(listRemedies(advice)).toEqual(expect.arrayContaining(listRemedies(adviceFor(text, known))));
      expect(advice.nextStep).not.toMatch(/^$|If so/);
      if (advice.action !== "request_release" && offersRemoval(advice))
        expect(advice.nextStep).toMatch(/\bif .*(has ended|has stopped|no progress|not queued)/i);
    }),
    { numRuns: runs(700, 100_000) },
  );
});

test("nodes that did not respond are told apart from nodes that disagree", () => {
  expect(adviceFor("A A A ? ?").reason).toMatch(/^Some nodes are down or cannot be read. Restore the nodes,/);
  expect(adviceFor("A A A B ?").reason).toMatch(/are down.*other nodes do not all report the same key/);
  expect(adviceFor("A A A - -", { heldMs: 10_000 }).reason).toMatch(/^The nodes do not all report the same key/);
});

test("in an outage, restoring the nodes waits if a running node has lost the holder's key", () => {
  const store = newLockStore();
  store.judge("r", statesAt(0, "A@1080000 A@1080000 A@1080000 ? ?"), contextAt(0, 3));
  const [states, context] = [statesAt(1000, "A@1079000 A@1079000 - ? ?"), contextAt(1000, 3)];
  store.judge("r", states, context);
  const { facts, assessment } = store.inspector.inspect("r", context, states);
  expect(advise(facts, assessment).nextStep).toMatch(/^Before you restore a node, .* let its validity end/);
});

test.each([
  [
    "A@1080000 A@1080000 A@1080000 - -",
    "?A@1080000 ?A@1080000 A@1080000 - -",
    "Restore the nodes, and keep the others running.",
  ],
  ["A@1080000 A@1080000 A@1080000 A@1080000 ?", "- - ?A@1080000 ?A@1080000 ?", "Restore at least 1 node."],
  [onAll("A@1080000"), "?A@1080000 ?A@1080000 ?A@1080000 A@1080000 A@1080000", "Restore at least 1 node."],
])("in an outage, a lock's first step is that of the Overview: %s, then %s", (before, during, step) => {
  const store = newLockStore();
  store.judge("r", statesAt(0, before), contextAt(0));
  const context = contextAt(1000, during.split(" ").filter((word) => !word.startsWith("?")).length);
  store.judge("r", statesAt(1000, during), context);
  const { facts, assessment } = store.inspector.inspect("r", context, statesAt(1000, during));
  expect(advise(facts, assessment).nextStep).toBe(`${step} ${BEFORE_EMPTY_START}`);
});

test("nodes that agree are not said to disagree when some of their votes do not count", () => {
  const nodes = factsOf(expand(HELD))
    .nodes()
    .map((node, index) => ({ ...node, quarantined: index < 2 }));
  expect(adviceFor("A A A - -", { nodes: () => nodes }).reason).toMatch(
    /^The nodes agree, but not all of their votes count/,
  );
});

const OPEN: RecordedConnection = {
  node: "a",
  server: "10.0.0.1:6379 run",
  address: "10.4.1.17:38236",
  id: "7",
  name: "billing",
  library: null,
  usedAt: 0,
  status: "open",
  closedAt: null,
};
const TRACED = {
  ...HUNG,
  hold: { ...HUNG.hold, fullMs: 9990, isStartExact: true },
  connection: OPEN,
  showsAddresses: true,
};
const SS = "ss -tnp 'sport = :38236' || netstat -tnp | awk '$4~/:38236$/'";

function headlineFor(changes: FactChanges): string | null {
  const facts = factsOf(expand(HELD), changes);
  return diagnose(facts, assess(facts)).headline;
}

test("a holder that has gone is checked, and its lock force-expired", () => {
  const gone = { ...WAITING, hold: { isStartExact: true }, holder: holderWith("disconnected") };
  expect(headlineFor(gone)).toBe("worker disconnected 1m ago, and 2 are waiting");
  expect(headlineFor({ ...gone, hold: { isStartExact: false } })).toContain("at least 1m ago");
  expect(adviceFor(HELD, gone)).toMatchObject({
    action: "force_expire",
    check: "Check that the work of worker (PID 7 on web-1) has ended, and no other process continues it.",
    steps: [
      expect.stringMatching(/^Look in the logs of worker.* Check that the work of worker/),
      expect.stringMatching(/^If that is confirmed, force-expire/),
      expect.stringMatching(/makes progress, wait.* hangs, cancel it/),
    ],
    buttons: ["force_expire"],
  });
});

test("a holder that hangs is found and stopped, and its lock then frees itself", () => {
  expect(headlineFor(TRACED)).toBe("Held for 1m, expected at most 1s. Its holder keeps renewing it, and 2 are waiting");
  const { steps, command, buttons } = adviceFor(HELD, TRACED);
  expect(command).toBe(SS);
  expect(steps?.[0]).toContain(`Find the process. On 10.4.1.17 (billing): \`${SS}\``);
  expect(steps?.[1]).toBe(
    "While the work makes progress, wait. If the work of the process on 10.4.1.17 (billing) hangs, cancel it, or end the child process that hangs. As a last resort, stop the whole process with its children, which interrupts all its other work. The lock then frees itself within 10s.",
  );
  expect(buttons).not.toContain("force_expire");
});

const REDISSON = {
  id: "redisson-lock",
  holderLabel: "client 1f, thread 45",
  holderProcess: "client 1f",
} as Recognition;

test.each<[string, FactChanges, RegExp, string | undefined]>([
  [
    "does not renew",
    { hold: { ...TRACED.hold, renewals: 0 } },
    /\(2\) If .* has ended.*force-expire.*\(3\) While .* hangs, cancel.*last resort, stop the whole process/,
    SS,
  ],
  [
    "is a Java thread",
    { layout: REDISSON },
    /thread 45\) .*`jcmd PID Thread.dump_to_file.*asynchronous.*stop the whole process/,
    SS,
  ],
  ["is unknown", { connection: undefined }, /^\(1\) Find the process: look at .* value.* trace .* logs/, undefined],
  [
    "uses the redlock-console library",
    { connection: undefined, holder: holderWith("responsive") },
    /PID 7 on web-1.*\(2\).*request a release.*\(3\).*stop the whole process/,
    undefined,
  ],
  [
    "cannot be asked",
    { connection: undefined, holder: holderWith("responsive", { canRequestRelease: false }) },
    /PID 7 on web-1.*\(2\).*stop the whole process/,
    "ps -A -o pid,args | grep '^ *7 '",
  ],
  [
    "closed an idle connection",
    { connection: { ...OPEN, status: "closed", closedAt: 0, cause: "idle" } },
    /^\(1\) Look in the logs .* has ended, and no other process continues it\. \(2\) If that is confirmed, force-expire/,
    undefined,
  ],
  ["took a unique lock", { purpose: "unique" }, /^\(1\) Look for the job in the queue(?!.*stop)/, undefined],
])("an overdue holder that %s has its own steps", (_, changes, steps, command) => {
  const advice = adviceFor(HELD, { ...TRACED, ...changes });
  expect([formatSteps(advice), advice.command]).toEqual([expect.stringMatching(steps), command]);
});

test("a viewer's advice has no address, port or connection name", () => {
  expect(JSON.stringify(adviceFor(HELD, { ...TRACED, showsAddresses: false }))).not.toMatch(
    /10\.\d|38236|6379|billing/,
  );
});

test("a connection's name neither enters the command nor looks like one", () => {
  const advice = adviceFor(HELD, { ...TRACED, connection: { ...OPEN, address: "[::1]:38236", name: "';`id`$(id)" } });
  expect([advice.command, formatSteps(advice).match(/`[^`]*`/g)]).toEqual([SS, [`\`${SS}\``]]);
});

test("a fair queue's name does not look like a command", () => {
  const fairQueue = { key: "redisson_lock_queue:{`reboot`}", dead: 1, clearsInMs: 5000 } as FactChanges["fairQueue"];
  expect(adviceFor("- - - - -", { fairQueue }).reason).toMatch(/^[^`]*reboot[^`]*$/);
});

const USUAL = {
  name: "orders:*",
  holds: 40,
  longestMs: 4500,
  holdMs: { p50: 900, p99: 4100 },
  renewals: { p50: 0, p99: 1 },
};

test.each<[string, string, FactChanges, string]>([
  [
    "held_long",
    HELD,
    {
      heldMs: 31_000,
      hold: {
        usual: { normal: USUAL, longestMs: 0, isTentative: false },
        limits: { unusualMs: 30_000, stuckMs: 300_000 },
      },
    },
    "Held longer than every normal hold of orders:*. The longest took 4.5s.",
  ],
  ["no_expiry", "a@9000 a a@9000 a@9000 a@9000", {}, "No TTL on b: the key never expires."],
  ["minority", "A A - - -", {}, "Token on 2 of 5 nodes, 3 needed: not held, can be acquired."],
  ["minority", "A A B B -", {}, "No token on more than 2 of 5 nodes, 3 needed: not held, but blocks other clients."],
  [
    "uneven_expiry",
    "a@30000 a@30000 a@4000 a@4010 a@4020",
    { unevenForMs: 1000 },
    "TTLs differ by 26s. Longest on a, b (2 of 5 nodes).",
  ],
])("the evidence %s gives its numbers", (kind, text, changes, sentence) => {
  const facts = factsOf(expand(text), changes);
  expect(describeEvidence(facts, assess(facts))).toMatchObject([{ kind, text: sentence }]);
});

test("one reading gives no all-clear for a hold with an issue that a console has recorded", () => {
  const facts = { ...factsOf(expand(HELD)), recordedEvidence: ["queue_stalled"] as const };
  expect(advise(facts, assess(facts))).toMatchObject({
    action: "investigate",
    reason: expect.stringContaining("queue_stalled"),
  });
});

test("a lock that is also held elsewhere gets that hint and the steps for its holder", () => {
  const facts = { ...factsOf(expand(HELD)), isAlsoHeld: true };
  expect(advise(facts, assess(facts)).reason).toMatch(/Find the process.*also held elsewhere/s);
});

test.each<[string, FactChanges]>([
  ["its value", { holderName: "web-1, PID 7" }],
  ["the key beside it", { neighbor: { holder: "web-1, PID 7", job: null, startedAt: null } }],
])("the steps for a leader lead to the process that %s names, but not in public advice", (_, changes) => {
  const leader = { ...changes, purpose: "leader" } as const;
  const { reason } = adviceFor(HELD, { ...leader, showsAddresses: true });
  expect(reason).toContain("Find the process: the lock names web-1, PID 7.");
  expect(reason).not.toContain("search your");
  expect(adviceFor(HELD, leader).reason).not.toContain("web-1");
});

test.each([
  [0, "expired without a release"],
  [3, "expired before their release"],
])("of expired holds, %i were released late: they %s", (releasedLate, words) => {
  const expiries = { name: "job", holds: 4, expired: 3, releasedLate, ttlMs: 1000, client: null, lastAt: 0, until: 0 };
  const facts = factsOf(expand("A A A A A"), {
    series: { pattern: "job", expiries, lastExpiry: expiries, crashLoop: null },
  });
  expect(describeEvidence(facts, assess(facts)).find(({ kind }) => kind === "expiring")?.text).toContain(words);
});

test("nobody is told to wait for the TTL of a lock that is renewed", () => {
  const waits = (changes: FactChanges): boolean => adviceFor(HELD, changes).reason.includes("wait for the TTL");
  const overdue = (hold: FactChanges["hold"]): FactChanges => ({ ...OVERDUE, hold: { ...OVERDUE.hold, ...hold } });
  const renewed = [OVERDUE, overdue({ renewals: 1 }), { ...overdue({ renewals: 0 }), tracedRenewalAt: 0 }, HUNG];
  expect(renewed.map(waits)).toEqual([false, false, false, false]);
  expect([overdue({ renewals: 0 }), overdue(STOPPED.hold)].map(waits)).toEqual([true, true]);
});
