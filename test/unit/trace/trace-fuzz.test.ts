import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ClientList } from "@/lib/masters/trace/client-list";
import { Traffic } from "@/lib/trace/effect/traffic";
import { type Call, CallReader, escapeBytes, unescapeBytes } from "@/lib/trace/parse/calls";
import { copyUse, listKeyUses } from "@/lib/trace/parse/key-uses";
import { type MonitorLine, MonitorLines } from "@/lib/trace/parse/monitor-lines";

const HEAD = "+1700000000.5 [0 10.0.0.1:5000] ";
const RUNS = { numRuns: 500 };

const anyByte = fc.nat(255).map((code) => String.fromCharCode(code));
const piece = fc.oneof(anyByte, fc.constantFrom('"', "\\", '\\"', "\\x", "\n", "\r\n", " ", '" "', "] ", HEAD));
const bytes = fc.string({ unit: piece, maxLength: 12 });
const chunkSizes = fc.array(fc.integer({ min: 1, max: 70 }), { minLength: 1 });

const print = (words: readonly string[], head = HEAD): string =>
  `${head}${words.map((word) => `"${escapeBytes(word)}"`).join(" ")}\r\n`;

function readLines(output: string, sizes: readonly number[] = [65_536]): MonitorLine[] {
  const [buffer, reader, lines] = [Buffer.from(output, "latin1"), new MonitorLines(), [] as MonitorLine[]];
  for (let at = 0, turn = 0; at < buffer.length; turn += 1) {
    const size = sizes[turn % sizes.length] ?? 1;
    lines.push(...reader.read(buffer.subarray(at, at + size)));
    at += size;
  }
  return lines;
}

function readCalls(output: string, sizes?: readonly number[]): Call[] {
  const calls: Call[] = [];
  const reader = new CallReader(0, (call) => calls.push(call));
  for (const line of readLines(output, sizes)) reader.add(line, 0);
  reader.end();
  return calls;
}

/** The reference: the closed words after the first bracket that a quote follows. */
function splitWords(line: string): string[] {
  const start = line.indexOf('] "');
  const matches = start < 0 ? [] : [...line.slice(start).matchAll(/"((?:[^"\\]|\\.)*)("|\\?$)/gs)];
  return matches.flatMap(([, word = "", end]) => (end === '"' ? word : []));
}

test("any bytes are read as they were sent and counted without escapes, however the chunks cut them", async () => {
  await fc.assert(
    fc.property(fc.array(fc.array(bytes, { maxLength: 6 }), { maxLength: 5 }), chunkSizes, (commands, sizes) => {
      const output = commands.map((args) => print(["SET", ...args])).join("");
      expect(readCalls(output, sizes).map(({ args }) => args.map(unescapeBytes))).toEqual(commands);
      expect(readLines(output, sizes).map((line) => line.bytes)).toEqual(
        commands.map((args) => `${HEAD}"${["SET", ...args].join('" "')}"\r`.length),
      );
    }),
    RUNS,
  );
});

test("cut and damaged lines have the words of the reference, and do not affect the next line", async () => {
  const command = fc.constantFrom("SET", "EVAL", "DEL", "HELLO", "CLIENT", "PEXPIRE", "MULTI");
  const damaged = fc
    .tuple(command, fc.array(bytes, { maxLength: 5 }), fc.nat(150), bytes)
    .map(([name, args, length, noise]) => `${print([name, ...args]).slice(0, length)}${noise}`);
  await fc.assert(
    fc.property(fc.array(damaged, { maxLength: 5 }), chunkSizes, (lines, sizes) => {
      const output = `${lines.join("\n")}\n${print(["GET", "last"])}`;
      const expected = output.split("\n").slice(0, -1).map(splitWords);
      expect(readLines(output, sizes).map(({ words }) => words)).toEqual(expected);
      const calls = readCalls(output, sizes);
      const traffic = new Traffic(undefined, { readBefore: () => undefined, showsScripts: () => true });
      for (const call of calls) traffic.add(call);
      expect(calls.at(-1)).toMatchObject({ name: "get", args: ["last"], address: "10.0.0.1:5000" });
    }),
    RUNS,
  );
});

test.for([
  ["JSON", '{"id":1,"tags":["a"]},'],
  ["binary", "\x00\xff\n\x80"],
  ["backslash", "\\"],
  ["plain", "a"],
])("the keys and options after a large %s value are read, and little of it is kept", ([, unit = ""]) => {
  for (const shift of ["", "a", "ab", "abc"]) {
    const value = shift + escapeBytes(unit).repeat(300_000 / unit.length);
    const [set, mset] = readCalls(
      `${HEAD}"SET" "k" "${value}" "NX" "PX" "500"\r\n${HEAD}"MSET" "a" "${value}" "b" "${value}" "lock:c" "1"\r\n`,
    );
    expect(set && listKeyUses(set)).toMatchObject([{ key: "k", effects: [{ kind: "create", ttlMs: 500 }] }]);
    expect(mset && listKeyUses(mset).map(({ key }) => key)).toEqual(["a", "b", "lock:c"]);
    expect(mset?.args.join("").length).toBeLessThan(300_000);
  }
});

test("a line of any number of words, or of no words, is kept only in part", () => {
  const [many, none] = readLines(`${print(["DEL", ...Array(100_000).fill("k")])}${'x"'.repeat(500_000)}\n`);
  expect([many?.words.length, none?.head.length, none?.words]).toEqual([20_000, 300, []]);
});

test("the uses of a script grow with its size, not with the product of its keys, tokens and commands", () => {
  const listNames = (prefix: string): string[] => Array.from({ length: 3000 }, (_, index) => `${prefix}${index}`);
  const inner = print(["SET", "key:0", "1", "NX"], "+1700000000.5 [0 lua] ").repeat(3000);
  const calls = readCalls(print(["EVAL", "", "3000", ...listNames("key:"), ...listNames("token-0a1b-")]) + inner);
  const uses = calls.flatMap(listKeyUses).map(copyUse);
  expect(uses).toHaveLength(3000);
  expect([uses[0]?.script?.tokens.length, uses[0]?.effects.length]).toEqual([32, 101]);
  expect(uses[0]?.effects.at(-1)?.kind).toBe("unknown");
});

test("only the application's commands count toward the budget and a backlog", () => {
  const reader = new CallReader(0, () => {});
  reader.ownAddresses = new Set(["10.0.0.2:1"]);
  const from = (address: string, ...words: string[]): string => print(words, `+1700000000.5 [0 ${address}] `);
  const large = "k".repeat(2 ** 20);
  const output = [
    from("10.0.0.3:1", "hello", "2", "SETNAME", "redlock-console"),
    from("10.0.0.3:1", "PTTL", large),
    from("10.0.0.2:1", "EVAL", "", "0"),
    from("lua", "PTTL", large),
    from("10.0.0.4:1", "GET", "k"),
  ];
  for (const [index, line] of readLines(output.join("")).entries()) reader.add(line, 5000 * index);
  expect([reader.applicationBytes, reader.isBehind]).toEqual([from("10.0.0.4:1", "GET", "k").length - 1, false]);
});

test("cut and binary lines of CLIENT LIST have the fields of the reference", async () => {
  const text = fc.string({ unit: fc.oneof(anyByte, fc.constantFrom("addr=", "name=", "age=9", "=", '"', "\\")) });
  const value = text.map((each) => each.replace(/\s/g, ""));
  const seconds = fc.oneof(fc.nat().map(String), value);
  const line = fc
    .tuple(fc.nat(), fc.nat(3), value, seconds, seconds, value, fc.nat(250))
    .map(([id, port, name, age, idle, library, length]) =>
      `id=${id} laddr=h:9 addr=h:${port} lib-name=${library} name=${name} age=${age} idle=${idle}`.slice(0, length),
    );
  const toText = (field = ""): string | null => field.replace(/[^!-~]/g, "?") || null;
  const toMs = (field = ""): number => (/^\d{1,12}$/.test(field) ? 1000 * Number(field) : 0);
  await fc.assert(
    fc.property(fc.array(line), fc.constantFrom("\n", "\r\n"), (lines, end) => {
      const expected = new Map<string, object>();
      for (const each of lines) {
        const fields = Object.fromEntries(
          each.split(" ").flatMap((pair) => (pair.includes("=") ? [pair.split(/=(.*)/s)] : [])),
        );
        if (!fields.addr) continue;
        expected.set(fields.addr, {
          id: fields.id,
          name: toText(fields.name),
          library: toText(fields["lib-name"]),
          ageMs: toMs(fields.age),
          idleMs: toMs(fields.idle),
          wasPinged: fields.cmd === "ping",
        });
      }
      const list = new ClientList(lines.join(end));
      expect(new Map(Array.from(list.listAddresses(), (address) => [address, list.find(address)]))).toEqual(expected);
    }),
    RUNS,
  );
});
