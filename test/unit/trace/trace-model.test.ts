import { assert, expect, test } from "vitest";
import type { KeyReading } from "@/lib/masters";
import { Traffic } from "@/lib/trace/effect/traffic";
import { CallReader } from "@/lib/trace/parse/calls";
import { toMonitorLine } from "../../support/locks/monitor-line";

const reading = (value: string | null, remainingMs: number | null = 60_000, type = "string") =>
  ({ resource: "k", type, value, remainingMs, elements: null }) as KeyReading;
const NONE = reading(null, null, "none");

/** @param script commands 100 ms apart, each after its connection. `#1` stands for a token, and `&` for 1 ms in place of `;`. */
function tell(script: string, before = NONE, after = before, mayBeStale?: () => boolean) {
  const traffic = new Traffic("k", { readBefore: () => before, mayBeStale, showsScripts: () => reader.showsScripts });
  const reader: CallReader = new CallReader(0, (call) => traffic.add(call));
  const lines = script.replaceAll("#", "0a1b2c3d-").split(/; | (?=& )/);
  let seconds = 1000;
  for (const line of lines) {
    seconds += line.startsWith("&") ? 0.001 : 0.1;
    const [address, ...words] = line.replace("& ", "").split(" ");
    reader.add(toMonitorLine(`+${seconds} [0 ${address}] ${words.map((word) => JSON.stringify(word)).join(" ")}`), 0);
  }
  reader.end();
  const [key] = traffic.list();
  assert(key);
  return { ...key.trace.summarize(after, false, 100 * lines.length), bytes: key.trace.bytes };
}

function play(script: string, before = NONE) {
  const { steps, mistakes } = tell(script, before);
  return {
    steps: steps.map(({ address, kind }) => `${address} ${kind}`).join(", "),
    found: mistakes.map(({ kind }) => kind).join(),
  };
}

test.each([
  ["A SET k #1 NX PX 50; B SET k #2 NX EX 9; A DEL k", "A acquired, B acquired, A deleted", ""],
  ["A SET k 1 NX PX 50; A SET k 1 NX EX 9; A DEL k; A DEL k", "A acquired, A acquired, A deleted", ""],
  ["A SET k 1 NX EX 9; B SET k 1 NX EX 9; B UNLINK k", "A acquired, B refused, B deleted", ""],
  ["A SET k #1 NX EX 9; B DEL k; A EVAL s 1 k #1; lua GET k", "A acquired, B deleted", ""],
  ["A SET k #1 NX EX 9; B SET k #2 NX EX 9; C PING; C PING; B DEL k", "A acquired, B refused, B deleted", ""],
  [
    "A SET k #1 NX EX 9; B SET k #2 NX EX 9; B DEL k; A SET k #3 NX EX 9",
    "A acquired, B refused, B deleted, A acquired",
    "",
  ],
  ["A SET k #1 NX EX 9; B DEL k", "A acquired, B deleted", ""],
  ["A SET k #1 NX EX 9; A DEL k; A DEL k", "A acquired, A deleted", ""],
  [
    "A SET k #1 NX EX 9; B SETNX k #2; B WATCH k; B GET k; B MULTI; B DEL k; B EXEC",
    "A acquired, B refused, B deleted",
    "",
  ],
  [
    "A SET k #1 NX PX 50; B SET k #2 NX EX 9; A DELIFEQ k #1; B DELEX k IFEQ #2",
    "A acquired, B acquired, B deleted",
    "",
  ],
  ["A SETNX k 1; A EXPIRE k 9; A EXPIRE k 9; A DEL k", "A acquired, A renewed, A deleted", "separate_expire"],
  ["A MULTI; A SETNX k 1; A EXPIRE k 9; A EXEC", "A acquired", ""],
  ["A SETNX k 0; A EXPIRE k 9; A INCR k", "A acquired", ""],
  [
    "A EVAL s 1 k #1 10 9000; lua MSETNX k #1; lua PEXPIRE k 9000; B EVAL s 1 k #2 10 9000; lua MSETNX k #2; lua GETRANGE k 0 9",
    "A acquired, B refused",
    "",
  ],
  [
    "A EVAL s 1 k 9000 #1; lua EXISTS k; lua HINCRBY k #1 1; lua PEXPIRE k 9000; B EVAL s 1 k 9000 #2; lua EXISTS k; lua HEXISTS k #2; C EVAL s 1 k 9000 #1; lua HEXISTS k #1; lua HINCRBY k #1 -1; lua DEL k",
    "A acquired, B refused, C deleted",
    "",
  ],
  // The key was taken between its reading and the start.
  ["B SET k #2 NX EX 9; A EVAL s 1 k #1; lua GET k; lua DEL k", "B refused, A deleted", ""],
])("%s", (script, steps, found) => {
  expect(play(script)).toEqual({ steps, found });
});

test.each([
  [reading('{"id":1}'), "#1", "data_key"],
  [reading("42", null), "#1", "data_key"],
  [reading("42", null), "1", "data_key"],
  [reading(null, null, "hash"), "#1", "data_key"],
  [reading('{"owner":1}'), '{"owner":2}', ""],
  [reading('{"status":200}'), "pending", ""],
  [reading("4711", null), "4712", ""],
  [reading("1", null), "1", ""],
  [reading("1798420015958"), "#1", ""],
  [reading("\x01\xfe\x80"), "#1", ""],
])("%j, refused to %s: %s", (key, value, found) => {
  expect(play(`A SET k ${value} NX EX 60`, key)).toEqual({ steps: "A refused", found });
});

test("the marker beside a Symfony token is no second holder", () => {
  const renewal = "A EVAL s 1 k #1 30000; lua ZSCORE k #1; lua ZADD k 9 #1; lua ZADD k 9 __write__";
  expect(play(renewal, reading(null, 60_000, "zset")).steps).toBe("A renewed");
});

test("a client that sets the TTL after its refusal is a waiter", () => {
  const key = reading("0a1b2c3d-1");
  expect(tell("A SETNX k #2; A EXPIRE k 9", key)).toMatchObject({
    clients: [{ role: "waiter" }],
    mistakes: [{ kind: "separate_expire" }],
  });
  expect(play("A MULTI; A SETNX k #2; A EXPIRE k 9 NX; A EXEC", key)).toEqual({ steps: "A refused", found: "" });
});

test.each(["2", "-b", ":2"])("a waiter whose value is the holder's plus %s is a waiter", (suffix) => {
  const attempt = `B SET k billing-worker-1${suffix} NX EX 9`;
  const renewal = "A EVAL s 1 k billing-worker-1 9000; lua GET k; lua PEXPIRE k 9000";
  expect(tell(`${attempt}; ${renewal}; ${attempt}`, reading("billing-worker-1")).clients).toMatchObject([
    { address: "A", role: "holder" },
    { address: "B", role: "waiter", refused: { count: 2 } },
  ]);
});

test("counts every refusal of clients that use one value for all attempts", () => {
  const attempt = (name: string) => `${name} EVALSHA s 1 k #${name} 60000; lua GET k`;
  const holds = [..."ABCD".repeat(10)].flatMap((name) => [
    `${attempt(name)}; lua SET k #${name} PX 60000`,
    ...[..."ABCD".replace(name, "")].map(attempt),
    `${name} GET k; ${name} UNLINK k`,
  ]);
  expect(tell(holds.join("; "))).toMatchObject({ refused: { count: 120 }, isUncertain: false });
});

test.each([
  "PEXPIRE k 50 GT",
  "PEXPIRE k 0 XX GT",
  "SET k #3 IFNE #1 PX 50",
  "DELEX k IFNE #1",
  "PEXPIRE k 150; A GETEX k PERSIST",
])("the holder keeps its lock after %s, and is not accused", (command) => {
  expect(play(`A SET k #1 NX EX 60; A ${command}; B SET k #2 NX EX 60; A DEL k`)).toEqual({
    steps: expect.stringMatching(/B refused, A deleted$/),
    found: "",
  });
});

test("keeps no more for more commands, connections and values, and still counts all", () => {
  const run = (length: number) => {
    const attempts = Array.from({ length }, (_, index) => `& C${index} SET k #c${index} NX EX 99`).join(" ");
    return tell(`A SET k #1 NX PX 50; B SET k #2 NX EX 99 ${attempts}; A DEL k`);
  };
  const long = run(40_000);
  expect(long).toMatchObject({
    refused: { count: 40_000 },
    isTruncated: true,
  });
  expect(long.bytes).toBeLessThan(1.5 * run(15_000).bytes);
});

test("notices a backlog of input, but not a short stall", () => {
  const reader = new CallReader(0, () => {});
  const line = `+1000 [0 A] "GET" "${"k".repeat(100_000)}"`;
  for (const receivedAt of [0, 5000]) reader.add(toMonitorLine(line), receivedAt);
  expect(reader.isBehind).toBe(false);
  for (let count = 0; count < 20; count += 1) reader.add(toMonitorLine(line), 5000);
  expect(reader.isBehind).toBe(true);
});

test.each([
  ["Redis", false, ["100.050006", "100.150006", "101.000006"]],
  ["Dragonfly", true, ["100.500006", "100.1500006", "101.06"]],
  ["a Dragonfly that appends nothing", true, ["100.50000", "100.150000", "101.0"]],
])("the times of %s are read", (_, isDragonfly, times) => {
  const read: number[] = [];
  const reader = new CallReader(0, ({ at }) => read.push(Math.round(at)), isDragonfly);
  for (const time of times) reader.add(toMonitorLine(`+${time} [0 127.0.0.1:1] "GET" "k"`), 0);
  expect(read).toEqual([0, 100, 950]);
});

function listRows(script: string, before = NONE) {
  return tell(script, before).commands.map(({ address, sent, effect, count }) =>
    [address, sent.name, effect?.kind, count > 1 && count].filter(Boolean).join(" "),
  );
}

const HELD = "A SET k #1 NX PX 30000";
const HELD_HASH = "A EVAL s 1 k #1; lua EXISTS k; lua HINCRBY k #1 1; lua PEXPIRE k 30000";
const REENTERED = `${HELD_HASH}; A EVAL s 1 k #1; lua HEXISTS k #1; lua HINCRBY k #1 1; lua PEXPIRE k 30000`;

// The examples of the rules in command-effect.ts, in their order.
test.each([
  ["A INCR k", null],
  ["A RESTORE k 0 x; A SET k #1 NX", "unknown"],
  ["A RESTORE k 0 x; A GET k", null],
  ["A DELEX k IFEQ #1", "unknown", reading(null)],
  [`${HELD}; B DELEX k IFEQ #2`, "mismatch"],
  [`${HELD}; B SET k #2`, "overwrote"],
  [HELD, "acquired"],
  [`${HELD}; B DEL k`, "deleted"],
  [`${HELD}; B SET k #2 NX`, "refused"],
  [REENTERED, "reentered"],
  [`${REENTERED}; A EVAL u 1 k #1; lua HEXISTS k #1; lua HINCRBY k #1 -1; lua PEXPIRE k 30000`, "released_entry"],
  [`${HELD}; A PERSIST k`, "removed_ttl"],
  [`${HELD}; A PEXPIRE k 100`, "shortened_ttl"],
  [`${HELD}; A EVAL s 1 k #1; lua GET k; lua PEXPIRE k 30000`, "renewed"],
  ["A SETNX k #1; A EXPIRE k 30", "set_ttl"],
  [`${HELD}; B EVAL s 1 k #2; lua GET k`, "mismatch"],
  [`${HELD}; B GET k`, null],
  ["A SET k #1", "created"],
  ["A DEL k", "no_key"],
  ["A PEXPIRE k 30000", "no_key"],
])("the last command of %s has the effect %s", (script, effect, before = NONE) => {
  expect(tell(script, before).commands.at(-1)?.effect?.kind ?? null).toBe(effect);
});

test("a reading outweighs a token that the trace has not seen acquired", () => {
  const script = "Z DELEX k IFEQ #9; A SET k #1 IFEQ #1 EX 60; B SET k #2 NX EX 60";
  expect(play(script, reading("0a1b2c3d-1"))).toEqual({ steps: "A renewed, B refused", found: "" });
  expect(listRows(script, reading("0a1b2c3d-1"))).toEqual(["Z DELEX mismatch", "A SET renewed", "B SET refused"]);
});

test("the effect of a comparison is unknown without the key's value, and with a digest", () => {
  expect(listRows("Z DELEX k IFEQ #9", reading(null))).toEqual(["Z DELEX unknown"]);
  const byDigest = "A SET k #1 NX EX 60; A DELEX k IFDEQ 0123456789abcdef";
  expect([listRows(byDigest), play(byDigest).found]).toEqual([["A SET acquired", "A DELEX unknown"], ""]);
});

test("a script that is called by its hash is a release once it was seen to delete any key", () => {
  const failing = "A SET k '#1' NX EX 60; A EVALSHA s 1 k #1; lua GET k";
  expect([listRows(failing), play(failing).found]).toEqual([["A SET acquired", "A EVALSHA mismatch"], ""]);
  expect(play(`${failing}; B EVALSHA s 1 j #2; lua GET j; lua DEL j`).found).toBe("mismatched_release");
});

test("retries do not push the acquire out of the list, even with a new token or connection each", () => {
  const retry = (toAddress: (index: number) => string) =>
    `A SET k #1 NX EX 99 ${Array.from({ length: 3000 }, (_, index) => `& ${toAddress(index)} SET k #c${index} NX EX 99`).join(" ")}; A DEL k`;
  expect(listRows(retry((index) => `C${index % 2}`))).toEqual([
    "A SET acquired",
    "C0 SET refused 1500",
    "C1 SET refused 1500",
    "A DEL deleted",
  ]);
  const { commands, omittedCommands } = tell(retry((index) => `C${index}`));
  expect([commands.length, omittedCommands, commands[0]?.effect?.kind]).toEqual([1000, 2002, "acquired"]);
});

test("an acquire just after the trace does not turn the traced ones into refusals", () => {
  const { steps } = tell("A SET k #1 NX PX 50; A SET k #2 NX PX 50", NONE, reading("0a1b2c3d-3"), () => false);
  expect(steps.map(({ kind }) => kind)).toEqual(["acquired", "acquired"]);
});

test.each([
  ["PEXPIRE k 30", "PEXPIRE shortened_ttl"],
  ["SET k #1 XX", "SET removed_ttl"],
  ["SET k #1 XX EX 30", "SET renewed"],
])("the row of %s says what became of the TTL", (command, row) => {
  expect(listRows(`A SET k #1 NX EX 30; A ${command}`)).toEqual(["A SET acquired", `A ${row}`]);
});
