import { expect, onTestFinished, test } from "vitest";
import { makeCommandLine } from "../../support/console/command-line";

async function setUp() {
  const commands = await makeCommandLine();
  onTestFinished(() => commands.remove());
  return { servers: commands.servers, run: (...words: string[]) => commands.run(["run", "--lock", "job", ...words]) };
}

test("an outage is distinguished from a held lock, also after waiting", async () => {
  const { servers, run } = await setUp();
  await Promise.all(servers.map(({ client }) => client.set("job", "other")));
  expect(await run("--", "true")).toMatchObject({ code: 75, err: expect.stringContaining("Blocked by") });
  expect(await run("--outage-exit-code", "256", "--", "true")).toMatchObject({ code: 2 });
  await Promise.all(servers.slice(1).map((server) => server.kill()));
  expect(await run("--wait", "300ms", "--", "true")).toMatchObject({ code: 69 });
  await servers[0]?.kill();
  expect(await run("--", "true")).toMatchObject({ code: 69, err: expect.stringContaining("Redis is unavailable") });
  expect(await run("--outage-exit-code", "75", "--", "true")).toMatchObject({ code: 75 });
}, 120_000);

test.each([
  ["another holder's", "SET job other"],
  ["gone", "DEL job"],
])(
  "a program that succeeds just after its keys are %s ends with 76",
  async (_, command) => {
    const { servers, run } = await setUp();
    // If an extension notices the loss before the release does, the code is the same.
    const script = servers.map(({ port }) => `redis-cli -p ${port} ${command} &`).join(" ");
    const { code, err } = await run("--", "sh", "-c", `${script} wait`);
    expect(code).toBe(76);
    expect(err).toMatch(/lock (was|is) lost/);
  },
  120_000,
);
