import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { createMasters, type MasterNode, probeServer } from "@/lib/masters";
import { judgeProbes } from "@/lib/server/connections/findings";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import type { TestServer } from "../../support/servers/redis-server";

const ACL = "+subscribe &__redis__:invalidate";

let commands: CommandLine;
beforeAll(async () => {
  commands = await makeCommandLine();
});
afterAll(() => commands.remove());

async function prepare(rights: string, limits = "normal 0 0 0"): Promise<Pick<TestServer, "client" | "url">> {
  const { client, url } = commands.servers[0] as TestServer;
  await client.call("ACL", ..."SETUSER app reset on >secret ~* +@all".split(" "), ...rights.split(" "));
  await client.config("SET", "client-output-buffer-limit", `normal 0 0 0 pubsub 32mb 8mb 60 ${limits}`);
  return { client, url: url.replace("//", "//app:secret@") };
}

test.each([
  ["resetchannels", "normal 0 0 0", ACL],
  ["allchannels -subscribe -config", "normal 0 0 0", ACL],
  ["allchannels", "pubsub 0 0 0", "CONFIG SET client-output-buffer-limit"],
  ["resetchannels", "normal 32mb 0 0", null],
  [`resetchannels -config ${ACL}`, "normal 0 0 0", null],
])("with %s and %s, the node and the connection test advise: %s", async (rights, limits, cure) => {
  const { url } = await prepare(rights, limits);
  const { findings, outcome } = judgeProbes(
    [await probeServer(url, { keyPatterns: null, readOnly: false })],
    false,
    [],
  );
  const [node] = JSON.parse((await commands.run(["nodes", "--json", "--nodes", url])).out).nodes;
  for (const texts of [node.notes as string[], findings.map(({ text }) => text)])
    expect(texts.filter((text) => text.includes("buffer"))).toEqual(cure ? [expect.stringContaining(cure)] : []);
  expect([outcome, node.faults]).toEqual(["passed", []]);
});

test("the warning follows changes on the server without a reconnect", async () => {
  const { client, url } = await prepare("resetchannels");
  const [master] = createMasters([url], { probeEveryMs: 0 }) as [MasterNode];
  const armed = vi.fn();
  const feed = master.follow([], { armed, changed() {}, lost() {} });
  onTestFinished(() => feed.close().then(() => master.close()));
  const readNotes = (): string => String(master.status().notes);
  const now = performance.now.bind(performance);
  const fenceAfter = (minutes: number): Promise<boolean> => {
    const clock = vi.spyOn(performance, "now").mockReturnValueOnce(now() + minutes * 60_000);
    return feed.fence().finally(() => clock.mockRestore());
  };
  await expect.poll(readNotes).toContain(ACL);
  await client.call("ACL", "SETUSER", "app", ...ACL.split(" "));
  await fenceAfter(2);
  await expect.poll(readNotes).not.toContain("buffer");
  await client.config("SET", "client-output-buffer-limit", "pubsub 0 0 0");
  await fenceAfter(2);
  await expect.poll(readNotes).toContain("CONFIG SET");
  expect(armed).toHaveBeenCalledOnce();
});

test("without channels, a busy cache is not buffered for a suspended process", async () => {
  const { client, url } = await prepare("resetchannels");
  const { child } = commands.start(["watch", "--nodes", url]);
  onTestFinished(() => void child.kill("SIGKILL"));
  const listClients = (): Promise<unknown> => client.call("CLIENT", "LIST");
  const write = (): Promise<unknown> =>
    client.mset(Array.from({ length: 100 }, (_, index) => [`cache:${"x".repeat(400)}:${index}`, "1"]).flat());
  await expect.poll(listClients).toMatch(/flags=\w*t/);
  const [wideTracking] = /^id=\d+ addr=\S+(?=.*flags=\w*t)/m.exec(String(await listClients())) ?? [""];
  // Too few changes to narrow tracking by their number.
  await expect.poll(() => write().then(listClients), { interval: 200 }).not.toContain(wideTracking);
  child.kill("SIGSTOP");
  for (let round = 0; round < 500; round += 1) await write();
  expect(await listClients()).not.toMatch(/omem=[1-9]/);
});
