import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { makeCommandLine } from "../../support/console/command-line";
import { startRedisServers } from "../../support/servers/redis-server";

test("clients shows each list's number of nodes, and marks lists that differ", async () => {
  const [commands, { servers, stop }] = [await makeCommandLine(), await startRedisServers(4)];
  onTestFinished(() => stop().then(commands.remove));
  const urls = servers.map(({ url }) => url);
  const start = async (clientName: string, nodes: readonly string[]) => {
    const redlock = new Redlock([...nodes], { clientName, nodeTimeoutMs: 10_000 });
    onTestFinished(() => redlock.quit());
    await redlock.acquire([clientName], 600_000);
  };
  const list = async () => (await commands.run(["clients", "--nodes", urls.slice(0, 3).join(",")])).out;
  await start("billing", urls.slice(0, 3));
  await start("mail", urls.slice(0, 3).reverse());
  await expect.poll(list).toMatch(/billing .* 3\n.*mail .* 3$/m);
  await start("export", urls);
  await start("search", urls.slice(1));
  await expect
    .poll(list)
    .toMatch(/billing .* 3\n.*export .* 4 \(list differs\)\n.*mail .* 3\n.*search .* 3 \(list differs\)/);
});
