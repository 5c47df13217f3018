import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { Traffic } from "@/lib/trace/effect/traffic";
import { CallReader } from "@/lib/trace/parse/calls";
import { INVALID_COMMANDS, VALID_COMMANDS } from "../../support/locks/command-validity";
import { toMonitorLine } from "../../support/locks/monitor-line";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";

const SCRIPT = "return redis.call(unpack(ARGV))";

test("a trace calls a command invalid exactly if Redis rejects it: alone, in a script and in MULTI", async () => {
  const { servers, stop } = await startRedisServers(1);
  const [{ client, port }] = servers as [TestServer];
  const socket = connect(port, "127.0.0.1");
  onTestFinished(async () => {
    socket.destroy();
    await stop();
  });
  socket.write("MONITOR\r\n");
  await once(socket, "data");
  const lines = createInterface(socket)[Symbol.asyncIterator]();
  const senders: Record<string, (name: string, args: string[]) => Promise<unknown>> = {
    alone: (name, args) => client.call(name, args),
    script: (name, args) => client.eval(SCRIPT, 1, "k", name, ...args),
    async multi(name, args) {
      const [error] = (await client.multi().call(name, args).exec())?.[0] ?? [];
      if (error) throw error;
    },
  };
  const readUntil = async (marker: string, reader?: CallReader): Promise<void> => {
    await client.echo(marker);
    for (let line = await lines.next(); !line.done && !line.value.endsWith(`"${marker}"`); line = await lines.next())
      reader?.add(toMonitorLine(line.value), 0);
    reader?.end();
  };

  for (const [way, send] of Object.entries(senders))
    for (const command of [...INVALID_COMMANDS, ...VALID_COMMANDS]) {
      const [name = "", ...args] = command.split(" ");
      // GETEX checks its TTL only if the key exists.
      await (name === "GETEX" ? client.set("k", "T") : client.del("k"));
      await readUntil("start");
      const error = await send(name, args).then(() => null, String);
      const traffic = new Traffic("k", { readBefore: () => undefined, showsScripts: () => true });
      await readUntil("end", new CallReader(0, (call) => traffic.add(call)));
      const rows = traffic.list()[0]?.trace.summarize(null, false, 1000).commands ?? [];
      const label = `${command} (${way}): ${error}`;
      expect.soft(error !== null, label).toBe(INVALID_COMMANDS.includes(command));
      // MONITOR does not print a command with too few or too many arguments.
      const hasWrongArity = /wrong number of|EXECABORT/i.test(error ?? "");
      if (hasWrongArity && rows.every(({ effect }) => effect === null)) continue;
      expect
        .soft(
          rows.map(({ effect }) => effect?.kind === "invalid"),
          label,
        )
        .toEqual([error !== null]);
    }
});
