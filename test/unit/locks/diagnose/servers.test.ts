// Every state of the servers behind a node, from the text of INFO to what is said.

import { describe, expect, test } from "vitest";
import { formatServerFinding, type Server } from "@/lib/contract";
import { assessServers } from "@/lib/locks/diagnose/servers/assess-servers";
import { type LockOnGroup, listLockFindings } from "@/lib/locks/diagnose/servers/lock-findings";
import type { GroupReading, ServerReading } from "@/lib/masters";
import { parseServerInfo } from "@/lib/masters/replication/server-info";
import { ServerLog } from "@/lib/masters/replication/server-log";

const NOW = 10_000_000;
const MINUTE = 60_000;
const [P, R1, R2] = ["10.0.0.1:6379", "10.0.0.2:6379", "10.0.0.3:6379"] as const;

type Fields = Record<string, string | number | undefined>;

function info(fields: Fields, at = NOW) {
  const all = { run_id: "p", uptime_in_seconds: 86_400, master_replid: "new", master_replid2: "000", ...fields };
  const lines = Object.entries(all).flatMap(([name, value]) => (value === undefined ? [] : `${name}:${value}`));
  return parseServerInfo(`# Server\r\n${lines.join("\r\n")}\r\n`, at, at);
}

function line(address: string, rest = "state=online,offset=900,lag=0"): string {
  return `ip=${address.replace(":", ",port=")},${rest}`;
}

function primary(lines: readonly string[], more: Fields = {}): ServerReading {
  const replicas = Object.fromEntries(lines.map((each, index) => [`slave${index}`, each]));
  const fields = { role: "master", connected_slaves: lines.length, ...replicas, master_repl_offset: 1000, ...more };
  return { address: P, info: info(fields), problem: null };
}

function replica(address: string, more: Fields = {}): ServerReading {
  const link = { master_host: "10.0.0.1", master_port: 6379, master_link_status: "up", slave_read_only: 1 };
  return {
    address,
    info: info({ run_id: address, role: "slave", ...link, master_repl_offset: 1000, ...more }),
    problem: null,
  };
}

function otherPrimary(more: Fields): ServerReading {
  return { address: R1, info: info({ run_id: "other", role: "master", connected_slaves: 0, ...more }), problem: null };
}

const unread = (address: string, hasFailed: boolean): ServerReading => ({
  address,
  info: null,
  problem: "connection refused",
  listing: { hasFailed, downMs: 86_400_000, isNeverPromoted: false },
});

/** The primary has written 100 bytes a second. */
const OFFSETS = Array.from({ length: 11 }, (_, second) => ({ at: NOW - 10_000 + 1000 * second, offset: 100 * second }));
const DOWN = { master_link_status: "down", master_link_down_since_seconds: 12 };
const LOADING = { master_link_status: "down", master_link_down_since_seconds: -1, master_sync_in_progress: 1 };

const SENTINEL = { configEpoch: 0, quorum: 2, roleSince: 0, startedAt: 0 };
const counting = (reached: number, known: number, quorum: number) => ({
  ...SENTINEL,
  quorum,
  peers: { reached, known },
});

function assess(group: Partial<GroupReading>, now = NOW, before?: ReturnType<typeof assessServers>) {
  const whole = { primary: primary([]), others: [], offsets: OFFSETS, onlineAt: new Map(), failover: null, ...group };
  return assessServers(whole, { now, toEpoch: (at) => at }, before);
}

function summarize(group: Partial<GroupReading>) {
  const { servers, findings } = assess(group);
  const label = ({ role, sync, lagMs }: Server) => [sync ?? role, lagMs].filter((each) => each !== undefined).join(" ");
  return [servers.slice(1).map(label), findings.map(({ kind }) => kind)];
}

const STATES: Record<string, [Partial<GroupReading>, servers: string[], findings: string[]]> = {
  "a primary never had a replica": [{}, [], []],
  "a replica has what was written two seconds earlier": [
    { primary: primary([line(R1, "state=online,offset=800,lag=1")]) },
    ["in_sync"],
    [],
  ],
  "a slow replica keeps acknowledging": [
    { primary: primary([line(R1, "state=online,offset=250,lag=0")]) },
    ["behind 7000"],
    ["no_replica"],
  ],
  "a replica has stopped acknowledging": [
    { primary: primary([line(R1, "state=online,offset=1000,lag=48")]) },
    ["behind 48000"],
    ["no_replica"],
  ],
  "there is one reading": [
    { primary: primary([line(R1, "state=online,offset=1,lag=2")]), offsets: OFFSETS.slice(-1) },
    ["linked"],
    [],
  ],
  "the previous reading is half a minute old": [
    { primary: primary([line(R1)]), offsets: [{ at: NOW - 30_000, offset: 5 }] },
    ["linked"],
    [],
  ],
  "a provider fakes the offsets": [
    { primary: primary([line(R1, "state=online,offset=0,lag=0")], { master_repl_offset: undefined }), offsets: [] },
    ["linked"],
    [],
  ],
  "the first write is not acknowledged yet": [
    {
      primary: primary([line(R1, "state=online,offset=0,lag=0")]),
      offsets: [
        { at: NOW - 3000, offset: 0 },
        { at: NOW, offset: 1000 },
      ],
    },
    ["linked"],
    [],
  ],
  "a replica that only the primary names is loading its copy": [
    { primary: primary([line(R1, "state=online,offset=0,lag=0")]) },
    ["copying"],
    ["no_replica"],
  ],
  "a provider counts replicas without listing them": [
    { primary: primary([], { connected_slaves: 2 }), onlineAt: new Map([[R1, NOW - 5]]) },
    [],
    [],
  ],
  "a provider hides replication": [
    { primary: primary([], { connected_slaves: undefined }), others: [unread(R1, false)] },
    ["replica"],
    [],
  ],
  "a backup is connected": [{ primary: primary(["ip=10.0.0.9,port=0,state=wait_bgsave,offset=0,lag=0"]) }, [], []],
  "a replica is copying": [
    { primary: primary([line(R1, "state=wait_bgsave,offset=0,lag=0")]) },
    ["copying"],
    ["no_replica"],
  ],
  "a replica is loading its copy, which the primary calls online": [
    { primary: primary([line(R1, "state=online,offset=0,lag=0")]), others: [replica(R1, LOADING)] },
    ["copying"],
    ["no_replica"],
  ],
  "a replica has only its connection for the copy so far": [
    { primary: primary([line(R1, "state=wait_bgsave,offset=0,lag=0,type=rdb-channel")]) },
    ["copying"],
    ["no_replica"],
  ],
  "a replica's connection for the copy is still listed": [
    { primary: primary([line(R1, "state=rdb_transmitted,offset=0,lag=0,type=rdb-channel"), line(R1)]) },
    ["in_sync"],
    [],
  ],
  "a replica has reconnected, and its dead connection is still listed": [
    { primary: primary([line(R1, "state=online,offset=1,lag=40"), line(R1)]), others: [replica(R1)] },
    ["in_sync"],
    [],
  ],
  "Dragonfly counts the lag in writes": [
    { primary: primary([line(R1, "state=online,lag=500"), line(R2, "state=stable_sync,lag=0")]) },
    ["linked", "linked"],
    [],
  ],
  "a replica that is not read may be linked under another address": [
    { primary: primary([line("redis-1:6379")]), others: [unread(R1, false)] },
    ["replica", "in_sync"],
    [],
  ],
  "another service's replica refuses writes at a listed address, and ours is not announced": [
    {
      primary: primary([line(R2)]),
      others: [
        {
          ...replica(R1, { master_host: "10.0.9.9", master_replid: "foreign" }),
          refusedWrites: { count: 3, withinMs: 2000 },
        },
      ],
    },
    ["unlinked", "in_sync"],
    [],
  ],
  "one of two replicas is behind": [
    { primary: primary([line(R1), line(R2, "state=online,offset=1,lag=9")]) },
    ["in_sync", "behind 9000"],
    [],
  ],
  "a replica was online five minutes ago": [
    { onlineAt: new Map([[R1, NOW - 5 * MINUTE]]) },
    ["unlinked 300000"],
    ["no_replica"],
  ],
  "a replica was online eleven minutes ago": [{ onlineAt: new Map([[R1, NOW - 11 * MINUTE]]) }, [], []],
  "a listed replica is unlinked": [{ others: [replica(R1, DOWN)] }, ["unlinked 12000"], ["no_replica"]],
  "a listed replica has failed": [{ others: [unread(R1, true)] }, ["failed 86400000"], ["no_replica"]],
  "a removed replica is listed beside one in sync": [
    { primary: primary([line(R1)]), others: [replica(R1), unread(R2, true)] },
    ["in_sync", "failed 86400000"],
    [],
  ],
  "the console cannot reach a replica that is in sync": [
    { primary: primary([line(R1)]), others: [unread(R1, false)] },
    ["in_sync"],
    [],
  ],
  "the primary knows a replica under another address": [
    { primary: primary([line(R1)]), others: [replica("redis-1:6379")] },
    ["in_sync"],
    [],
  ],
  "the only replica in sync has priority 0": [
    { primary: primary([line(R1)]), others: [replica(R1, { slave_priority: 0 })] },
    ["in_sync"],
    ["no_replica"],
  ],
  "the primary is not read": [
    { primary: unread(P, false), others: [replica(R1, DOWN), otherPrimary({})] },
    ["unlinked 12000", "replica"],
    [],
  ],
  "a replica refuses writes": [
    { primary: primary([line(R1)]), others: [{ ...replica(R1), refusedWrites: { count: 3, withinMs: 2000 } }] },
    ["in_sync"],
    ["refused_writes"],
  ],
  "the former primary accepts writes": [
    { primary: primary([], { master_replid2: "old" }), others: [otherPrimary({ master_replid: "old" })] },
    ["former_primary"],
    ["two_primaries"],
  ],
  "the former primary has restarted from its snapshot": [
    {
      primary: primary([], { master_replid2: "old" }),
      others: [otherPrimary({ master_replid: "next", master_replid2: "old" })],
    },
    ["second_primary"],
    ["two_primaries"],
  ],
  "the former primary has dropped its replication ID with its backlog": [
    { others: [otherPrimary({ master_replid: "next" })], failover: { at: 0, from: R1, fromRunId: "other" } },
    ["former_primary"],
    ["two_primaries"],
  ],
  "a second address leads to a primary without a run ID": [
    { primary: primary([], { run_id: undefined }), others: [otherPrimary({ run_id: undefined })] },
    ["unrelated"],
    [],
  ],
  "a replica was promoted beside the primary": [
    { others: [otherPrimary({ master_replid: "next", master_replid2: "new" })] },
    ["second_primary"],
    ["two_primaries"],
  ],
  "another service has a listed address": [{ others: [otherPrimary({ master_replid: "foreign" })] }, ["unrelated"], []],
  "the Sentinels list a primary without a known ID after a failover": [
    { others: [otherPrimary({ master_replid: "foreign" })], sentinels: [{ ...SENTINEL, configEpoch: 1 }] },
    ["second_primary"],
    ["two_primaries"],
  ],
  "the Sentinels list another service, and there never was a failover": [
    { others: [otherPrimary({ master_replid: "foreign" })], sentinels: [SENTINEL] },
    ["unrelated"],
    [],
  ],
  "two of three Sentinels are left": [{ sentinels: [counting(2, 3, 2)] }, [], []],
  "two of three Sentinels are left, and their quorum is three": [
    { sentinels: [counting(2, 3, 3)] },
    [],
    ["few_sentinels"],
  ],
  "two of five Sentinels are left, and their quorum is two": [
    { sentinels: [counting(2, 5, 2)] },
    [],
    ["few_sentinels"],
  ],
  "the Sentinels were just reset": [{ sentinels: [{ ...counting(1, 1, 2), roleSince: NOW - 1000 }] }, [], []],
  "one Sentinel is cut off from the others": [{ sentinels: [counting(1, 3, 2), counting(2, 3, 2)] }, [], []],
  "the Sentinels do not list each other": [{ sentinels: [SENTINEL] }, [], []],
  "the primary is listed under a second address": [{ others: [otherPrimary({ run_id: "p" })] }, ["unrelated"], []],
};

test.for(Object.entries(STATES))("if %s", ([, [group, servers, findings]]) => {
  expect(summarize(group)).toEqual([servers, findings]);
});

test.for([
  ["two primaries", "the former primary accepts writes", "critical"],
  ["no replica in sync", "a replica is copying", "warning"],
  ["a refused write", "a replica refuses writes", "warning"],
  ["a lack of Sentinels", "two of five Sentinels are left, and their quorum is two", "warning"],
] as const)("%s is a fact at once, and an issue after 30 unbroken seconds", ([, state, severity]) => {
  const [group] = STATES[state] ?? [{}];
  const first = assess(group);
  expect(assess(group, NOW + 29_000, first).findings).toMatchObject([{ since: NOW, severity: undefined }]);
  expect(assess(group, NOW + 30_000, first).findings).toMatchObject([{ since: NOW, severity }]);
  expect(assess(group, NOW + 30_000).findings).toMatchObject([{ severity: undefined }]);
});

describe("a second primary that can no longer be read", () => {
  const [both] = STATES["the former primary accepts writes"] ?? [{}];
  const lost = { ...both, others: [{ ...unread(R1, true), problem: "no response" }] };
  const critical = () => assess(both, NOW + MINUTE, assess(both));

  test("is unknown, and stays an issue", () => {
    const { findings, servers } = assess(lost, NOW + 60 * MINUTE, assess(lost, NOW + 2 * MINUTE, critical()));
    expect(findings).toMatchObject([{ kind: "two_primaries", severity: "critical", since: NOW }]);
    expect(findings[0]?.headline).toContain(`unknown whether ${R1}`);
    expect(findings[0]?.nextStep).not.toContain("stop the clients");
    expect(servers[1]).toMatchObject({ role: "former_primary", problem: "no response" });
  });

  test.for<[string, Partial<GroupReading>]>([
    ["refuses connections", { others: [{ ...unread(R1, true), isStopped: true }] }],
    ["replicates the primary", { ...lost, primary: primary([line(R1)]) }],
    ["is no longer listed", { others: [] }],
  ])("is resolved once it %s", ([, group]) => {
    const { findings } = assess(group, NOW + 3 * MINUTE, assess(lost, NOW + 2 * MINUTE, critical()));
    expect(findings.map(({ kind }) => kind)).not.toContain("two_primaries");
  });

  test("raises no issue if it went within the seconds of a planned failover", () => {
    expect(assess(lost, NOW + MINUTE, assess(both)).findings.map(({ kind }) => kind)).not.toContain("two_primaries");
  });
});

test("the time without a replica is that of the one that was in sync last", () => {
  const [finding] = assess({ others: [replica(R1, DOWN), unread(R2, true)] }).findings;
  expect(finding && formatServerFinding(finding, NOW)).toBe(`No replica of ${P} is in sync, for at least 12s`);
});

describe("a failover's time from the Sentinels", () => {
  const view = { configEpoch: 1, roleSince: NOW - MINUTE, startedAt: 0 };
  const restarted = { ...view, roleSince: NOW - MINUTE, startedAt: NOW - MINUTE - 500 };
  const old = { ...view, roleSince: NOW - 60 * MINUTE };
  const promoted = primary([], { master_replid2: "old" });
  test.for([
    ["they agree", promoted, [view, view, view], NOW - MINUTE],
    ["one has restarted since", promoted, [view, view, { ...view, roleSince: NOW, startedAt: NOW }], NOW - MINUTE],
    ["the leader switched later", promoted, [view, view, { ...view, roleSince: NOW }], NOW - MINUTE],
    ["all have restarted", promoted, [restarted, restarted, restarted], undefined],
    ["two were reset", promoted, [view, view, old], undefined],
    ["all were reset without a failover", promoted, [{ ...view, configEpoch: 0 }], undefined],
    ["their uptimes are unknown", promoted, [{ ...view, startedAt: null }], undefined],
    ["the primary has no former ID", primary([]), [view], undefined],
    [
      "the primary has restarted since",
      primary([], { master_replid2: "old", uptime_in_seconds: 30 }),
      [view],
      undefined,
    ],
  ] as const)("if %s", ([, server, sentinels, at]) => {
    expect(assess({ primary: server, sentinels }).failover?.at).toBe(at);
  });
});

test.for([
  ["a replica was promoted", replica(P).info, info({ run_id: P, role: "master" }, NOW + 1000), P],
  [
    "a running replica has taken the address",
    primary([]).info,
    info({ run_id: "q", role: "master", master_replid2: "new" }, NOW + 5000),
    null,
  ],
  [
    "the primary has restarted from its snapshot",
    primary([]).info,
    info({ run_id: "q", role: "master", master_replid2: "new", uptime_in_seconds: 2 }, NOW + 5000),
    undefined,
  ],
] as const)("the console's own record if %s", ([, before, after, from]) => {
  const log = new ServerLog({ beginReading: () => () => undefined }, () => P);
  for (const each of [before, after]) if (each !== null) log.add(each);
  expect(log.failover?.from).toBe(from);
});

test("a new name for the same primary is no failover", () => {
  const addresses = [P, "redis-0:6379"];
  const log = new ServerLog({ beginReading: () => () => undefined }, () => addresses.shift() ?? "");
  for (const at of [NOW, NOW + 1000]) log.add(info({ role: "master" }, at));
  expect(log.failover).toBeNull();
});

describe("for one lock", () => {
  function say(
    state: string | Partial<GroupReading>,
    lock: Partial<LockOnGroup> = {},
    key?: NonNullable<Server["key"]>["value"],
    ttlMs = 0,
  ) {
    const group = assess(typeof state === "string" ? (STATES[state]?.[0] ?? {}) : state);
    const servers = group.servers.map((each, index) =>
      index > 0 && key ? { ...each, key: { value: key, remainingMs: 1 } } : each,
    );
    return listLockFindings(
      [{ ...group, servers, hasKey: true, lockedReplicas: [], emptySince: undefined, ...lock }],
      NOW,
      ttlMs,
    );
  }
  const NONE = "a primary never had a replica";

  test("only a key that was read to be missing would be lost", () => {
    expect(say("a listed replica is unlinked", {}, "none")[0]?.effect).toContain("would lose this lock");
    expect(say("a listed replica is unlinked", {}, "same")[0]?.effect).toContain("could lose or bring back");
    expect(say("a listed replica has failed")[0]?.effect).toContain("could lose or bring back");
  });

  test("a first copy says nothing, and a repeated one does", () => {
    expect(say("a replica is copying")).toEqual([]);
    const again = assess({ ...STATES["a replica is copying"]?.[0], onlineAt: new Map([[R1, NOW - 3000]]) });
    expect(say(NONE, again)).toMatchObject([{ kind: "no_replica" }]);
  });

  test("two primaries are critical at once only if the other has a different key", () => {
    const state = "the former primary accepts writes";
    expect(say(state, {}, "other")).toMatchObject([
      { severity: "critical", headline: expect.stringContaining("another value"), since: undefined },
    ]);
    expect(say(state, { hasKey: false }, "other")[0]?.effect).toContain("A second client can acquire it");
    for (const key of ["same", "none", undefined] as const)
      expect(say(state, {}, key)).toMatchObject([{ severity: undefined }]);
  });

  test("refused writes concern a lock without a key", () => {
    expect(say("a replica refuses writes")).toEqual([]);
    expect(say("a replica refuses writes", { hasKey: false })).toMatchObject([{ kind: "refused_writes" }]);
  });

  test("a failover is recent for ten minutes, or for the lock's TTL", () => {
    const failover = (agoMs: number) => ({ failover: { at: NOW - agoMs } });
    expect(say(NONE, failover(9 * MINUTE))).toMatchObject([{ kind: "failover" }]);
    expect(say(NONE, failover(11 * MINUTE))).toEqual([]);
    expect(say(NONE, failover(11 * MINUTE), undefined, 60 * MINUTE)).toHaveLength(1);
  });

  test("after a failover, a server that was not read is named with a check", () => {
    const findings = say("a removed replica is listed beside one in sync", { failover: { at: NOW } });
    expect(findings[0]?.nextStep).toContain(`could not read ${R2}: check with ROLE`);
  });

  test("a recent start without data concerns a lock without a key", () => {
    expect(say(NONE, { emptySince: NOW - MINUTE, hasKey: false })).toMatchObject([{ kind: "empty_start" }]);
    expect(say(NONE, { emptySince: NOW - MINUTE })).toEqual([]);
    expect(say(NONE, { emptySince: NOW - 60 * MINUTE, hasKey: false })).toEqual([]);
  });

  test("a start without data also concerns a held lock if the replicas are older than their primary", () => {
    const withUptime = (seconds: number) => ({
      primary: primary([line(R1)], { uptime_in_seconds: 60 }),
      others: [replica(R1, { uptime_in_seconds: seconds })],
    });
    expect(say(withUptime(600), { emptySince: NOW - MINUTE })).toMatchObject([{ kind: "empty_start" }]);
    expect(say(withUptime(61), { emptySince: NOW - MINUTE })).toEqual([]);
  });

  test("a primary that its replicas have lost too is named, with what keeps them from taking over", () => {
    const dead = (more: Fields, rest = {}) => ({ primary: unread(P, true), others: [replica(R1, more)], ...rest });
    const view = counting(2, 3, 3);
    expect(say(dead(DOWN, { sentinels: [view, view] }), { hasKey: null })).toMatchObject([
      {
        kind: "no_failover",
        nextStep: expect.stringMatching(/^A failover needs 3 Sentinels, but has only 2/),
      },
    ]);
    expect(say(dead({ ...DOWN, slave_priority: 0 }), { hasKey: null })[0]?.nextStep).toMatch(/excluded from failovers/);
    expect(say(dead({}), { hasKey: null })).toEqual([]);
  });

  test("a key on a writable replica excludes nobody", () => {
    expect(say(NONE, { lockedReplicas: [R1] })).toMatchObject([{ kind: "writable_replica", severity: "critical" }]);
  });
});
