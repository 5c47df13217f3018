import { afterAll, beforeAll, expect, test } from "vitest";
import type { Argument, Connection, Reply } from "@/lib/engine/redis/node-api";
import { NoTouch } from "@/lib/masters/reading/no-touch";
import { KeyReader } from "@/lib/masters/reading/reader";
import { MasterWorld, TOKEN } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";

const world = new MasterWorld();
const NAMES = ["lock:0", "lock:1", "lock:2", "lock:3"];
let shards: readonly [TestServer, TestServer];
const findShard = (key: unknown): TestServer => shards[/[13]$/.test(String(key)) ? 1 : 0];

beforeAll(async () => {
  shards = await Promise.all([world.server(), world.server()]);
  for (const name of NAMES) await findShard(name).client.set(name, TOKEN, "EX", 600);
});
afterAll(() => world.clear());

/** Two servers behind one endpoint, which routes a command by its first key. */
function createReader(refuseScript: (keys: readonly Argument[]) => string | null): KeyReader {
  async function route(command: string, args: Argument[]): Promise<unknown> {
    if (command === "SCAN")
      return ["0", (await Promise.all(shards.map(({ client }) => client.keysBuffer("*")))).flat()];
    const isScript = command.startsWith("EVAL");
    const keys = isScript ? args.slice(2, 2 + Number(args[1])) : args;
    const refusal = isScript ? refuseScript(keys) : null;
    if (refusal !== null) throw new Error(refusal);
    return findShard(keys[0]).client.callBuffer(command, ...args);
  }
  const send = (command: string, ...args: Argument[]): Promise<Reply> =>
    route(command, args).then(
      (value) => ({ kind: "answer", value }),
      (error: Error) => ({ kind: "error", reason: error.message }),
    );
  const connection = { isUsable: true, send, together: (write: () => void) => write() } as unknown as Connection;
  return new KeyReader(connection, { voteMs: 5000, readMs: 5000, actionMs: 5000 }, new NoTouch(connection, () => null));
}

test.each<[string, Parameters<typeof createReader>[0]]>([
  ["runs a script on the shard of its first key", () => null],
  [
    "refuses keys of several shards",
    (keys) => (new Set(keys.map(findShard)).size > 1 ? "CROSSSLOT Keys in request don't hash to the same slot" : null),
  ],
  ["reports an undeclared key", () => "ERR script tried accessing undeclared key"],
])("no held lock is read as free through an endpoint that %s", async (_, refuseScript) => {
  const reader = createReader(refuseScript);
  const held = { type: "string", value: TOKEN };
  expect(await reader.read(["lock:1"])).toMatchObject({ readings: [held] });
  expect(await reader.scan({ cursor: "0", match: "*", count: 10 })).toMatchObject({ readings: NAMES.map(() => held) });
  expect(await reader.read([...NAMES, "free"])).toMatchObject({
    readings: [...NAMES.map(() => held), { type: "none" }],
  });
});
