// What a trace tells its reader about rejected commands, and about the normal releases of libraries.

import { assert, describe, expect, test } from "vitest";
import { toCommandList } from "@/lib/api/actions/traces/trace-commands";
import { formatTraceCommands } from "@/lib/contract";
import type { KeyReading } from "@/lib/masters";
import { joinAttempts, listConclusions, listFindings, toAnswer } from "@/lib/trace";
import { Traffic } from "@/lib/trace/effect/traffic";
import { CallReader } from "@/lib/trace/parse/calls";
import { INVALID_COMMANDS, VALID_COMMANDS } from "../../support/locks/command-validity";
import { toMonitorLine } from "../../support/locks/monitor-line";
import { traceLines } from "../../support/locks/trace-lines";

const TOKEN = "0a1b2c3d-token";
const WARNING = /could work at once|cannot follow|at the same time|deleted the keys|outlasts? the TTL/;

/**
 * Replays commands on a key that is absent at the end.
 *
 * @param lines each is a connection and a command, 100 ms after the previous one. `k` stands for the key. The first
 * letter of a connection is its name.
 */
function replay(lines: readonly string[], resource = "k", before: Partial<KeyReading> = {}) {
  const reading: KeyReading = { resource, type: "none", value: null, remainingMs: null, elements: null };
  const findName = (address: string): string => address.charAt("host:".length);
  const traffic = new Traffic(resource, {
    readBefore: () => ({ ...reading, ...before }),
    showsScripts: () => true,
  });
  const reader = new CallReader(0, (call) => traffic.add(call));
  for (const [index, line] of lines.entries()) {
    const [connection = "", ...words] = line.split(" ");
    const printed = words.map((word) => JSON.stringify(word === "k" ? resource : word)).join(" ");
    const address = connection === "lua" ? connection : `host:${connection}`;
    reader.add(toMonitorLine(`+${1_800_000_000 + index / 10} [0 ${address}] ${printed}`), 0);
  }
  reader.end();
  const durationMs = 100 * lines.length;
  const summary = traffic.list()[0]?.trace.summarize(reading, false, durationMs);
  assert(summary);
  const key = {
    ...summary,
    resource,
    reading,
    field: null,
    clients: summary.clients.map((each) => ({ ...each, name: null })),
    commands: summary.commands.map((each) => ({ ...each, name: null })),
  };
  const join = joinAttempts({
    nodes: [{ node: "a", period: { from: -200, until: durationMs + 200, isComplete: true }, errorMs: 1, findName }],
    streams: [{ node: "a", database: null, commands: summary.lockCommands, offsetMs: 0 }],
    isLock: true,
    findEngineClient: () => null,
    isOneServer: () => false,
  });
  const facts = { join, node: "a", totals: key, durationMs, rising: [], laggingNodes: [] };
  const found = listFindings(facts);
  const conclusions = listConclusions(found).map(({ text }) => text);
  return {
    effects: key.commands.map(({ effect }) => effect?.kind),
    steps: key.steps.map(({ kind }) => kind),
    table: formatTraceCommands(toCommandList(key, 0, false), 0).join("\n"),
    conclusions,
    text: [...conclusions, ...toAnswer(facts, found, []).findings.map(({ text, fix }) => `${text} ${fix}`)].join("\n"),
  };
}

describe("a command that Redis rejects", () => {
  const ways = [
    (command: string) => [`2 ${command}`],
    (command: string) => ["2 MULTI", `2 ${command}`, "2 EXEC"],
    (command: string) => [`2 EVAL s 1 k ${TOKEN} 600`, "lua GET k", `lua ${command}`],
  ];

  test("is invalid, and leaves a held lock held and a free one free", () => {
    const acquire = `1 SET k ${TOKEN} NX EX 60`;
    for (const lines of INVALID_COMMANDS.flatMap((command) => ways.map((send) => send(command)))) {
      const { effects, steps, conclusions, text } = replay([...lines, acquire, ...lines, "1 DEL k"]);
      expect({ effects, steps, conclusions }, lines.join()).toEqual({
        effects: ["invalid", "acquired", "invalid", "deleted"],
        steps: ["acquired", "deleted"],
        conclusions: [],
      });
      expect(text, lines.join()).not.toMatch(WARNING);
    }
  });

  test("is told from its valid neighbors", () => {
    for (const command of [...VALID_COMMANDS, "SET k T IFEQ U PX 600", "DELEX k IFDEQ U"])
      expect(replay([`1 ${command}`]).effects, command).not.toContain("invalid");
  });

  test("shows a number in the position of a TTL, but no other text", () => {
    const { table } = replay(["1 SET k T NX PX 30000.5", "2 PEXPIRE k NaN", `3 SETEX k ${TOKEN} T`]);
    expect(table).toMatch(/NX PX 30000\.5 +invalid\n.+PEXPIRE k NaN +invalid\n.+SETEX k <.+invalid$/);
    expect(table).not.toContain(TOKEN);
  });

  test("does not undo what its script wrote before it", () => {
    const script = [`1 EVAL s 1 k ${TOKEN} 0.5`, `lua SETNX k ${TOKEN}`, "lua EXPIRE k 0.5"];
    const { effects, table } = replay([...script, ...Array<string>(9).fill("2 PING"), "2 SET k U NX EX 9"]);
    expect(effects).toEqual(["acquired", "refused"]);
    expect(table).toMatch(/ EXPIRE k 0\.5 +invalid/);
  });
});

describe("a Laravel unique job on two named workers", () => {
  const KEY = "laravel_cache:laravel_unique_job:App\\Jobs\\Poll:1";
  const queue = (worker: number, run: number, ttl = "EX 60"): string =>
    `${worker} SET k Owner4Run${run}abcdef ${ttl} NX`;
  const requeued = [1, 2, 3, 4].flatMap((run) => [queue(1 + (run % 2), run), `${2 - (run % 2)} DEL k`]);

  test("may queue itself again", () => {
    expect(replay(requeued, KEY).text).not.toMatch(WARNING);
    expect(replay(requeued, "lock:poll").text).toMatch(WARNING);
  });

  test("may be refused just before its worker releases", () => {
    expect(replay([queue(1, 1), "1 PING", queue(2, 2), "2 DEL k"], KEY).text).not.toMatch(WARNING);
  });

  test("is reported if it outlasts its TTL", () => {
    expect(replay([queue(1, 1, "PX 50"), queue(3, 2), "2 DEL k"], KEY).conclusions.join()).toMatch(/TTL had run out/);
  });
});

describe("ShedLock", () => {
  const KEY = "job-lock:default:report";
  const toValue = (second: number, host = "app-1"): string => `ADDED:2027-01-01T00:00:0${second}.000Z@${host}`;
  const VALUE = `${toValue(0)}:3f2b8c1e-5a47-4d09-9c36-7e1f0a2b4d68`;
  const WAIT = Array<string>(5).fill("9 PING");
  const NEXT_RUN = [`2 SET k ${toValue(5, "app-2")} NX PX 60000`, "22 DEL k"];

  test.each([
    ["with its value", [`1 SET k ${VALUE} NX PX 60000`, `1 SET k ${VALUE} XX PX 200`]],
    ["in a script", [`1 SET k ${VALUE} NX PX 60000`, `1 EVAL s 1 k ${VALUE} 200`, "lua GET k", "lua PEXPIRE k 200"]],
    ["with a new time, through a pool", [`1 SET k ${toValue(0)} NX PX 60000`, `11 SET k ${toValue(1)} XX PX 200`]],
    ["equal to lockAtMostFor", [`1 SET k ${VALUE} NX PX 300`, `1 SET k ${VALUE} XX PX 201`]],
  ])("may release by lockAtLeastFor: %s", (_, lines) => {
    expect(replay([...lines, ...WAIT], KEY).text).not.toMatch(WARNING);
    expect(replay([...lines, ...WAIT, ...NEXT_RUN], KEY).text).not.toMatch(WARNING);
  });

  test("may have released before the trace, unless its release comes late", () => {
    const before = { type: "string", value: VALUE, remainingMs: 200 } as const;
    expect(replay(WAIT, KEY, before).text).not.toMatch(WARNING);
    expect(replay([...WAIT, "1 DEL k"], KEY, before).text).toMatch(WARNING);
    expect(replay([...WAIT, ...NEXT_RUN.slice(0, 1), "1 DEL k"], KEY, before).conclusions.join()).toMatch(WARNING);
  });

  test("is reported if it outlasts lockAtMostFor", () => {
    const late = [`1 SET k ${VALUE} NX PX 200`, ...WAIT];
    expect(replay(late, KEY).text).toMatch(/expired under its holder/);
    expect(replay([...late, ...NEXT_RUN.slice(0, 1), "1 DEL k"], KEY).conclusions.join()).toMatch(/TTL had run out/);
  });

  test("does not excuse a shortened TTL of another lock", () => {
    expect(replay([`1 SET k ${TOKEN} NX PX 60000`, "1 PEXPIRE k 60", ...WAIT]).text).toMatch(/check its unit/);
  });
});

// A server can print a command late, so the next acquire may seem to come before the expiry.
test.each([0.3, 1.5, 3, 20])(
  "reports an expiry if the next hold begins %d ms after PEXPIRE 1, and ends the trace",
  (ms) => {
    const epochMs = 1_800_000_000_000;
    const commands = [
      [200, "10.0.0.11:1", `SET k ${TOKEN} NX PX 60000`],
      [201, "10.0.0.11:1", "PEXPIRE k 1"],
      [201 + ms, "10.0.0.12:1", "EVAL lock 1 k 9f8e7d6c-token 60000"],
      [201 + ms, "lua", "EXISTS k"],
      [201 + ms, "lua", "SET k 9f8e7d6c-token PX 60000"],
      [202 + ms, "10.0.0.12:1", "DEL k"],
    ] as const;
    const lines = commands.map(([at, address, words]) => ({
      at,
      text: `+${((epochMs + at) / 1000).toFixed(6)} [0 ${address}] "${words.replaceAll(" ", '" "')}"`,
    }));
    const free = { resource: "k", type: "none", value: null, remainingMs: null, elements: null };
    const nodes = [{ node: "a", lines, before: free, after: free }];
    const { findings, joinedSummary } = traceLines("k", nodes, { from: 0, until: 203 + ms, epochMs });
    expect(joinedSummary).toContain("Whether holds overlapped is unknown");
    expect(findings).toContainEqual(expect.objectContaining({ kind: "shortened_ttl" }));
  },
);
