import { expect, onTestFinished, test } from "vitest";
import { listChildren } from "../../support/child-processes";
import { makeCommandLine } from "../../support/console/command-line";
import { until } from "../../support/until";

const SIGNALS = ["SIGUSR1", "SIGUSR2", "SIGALRM"] as const;

/** Prints each signal, and ends with its `cat`, which any of these signals would kill. */
const PROGRAM = `
  for (const signal of ${JSON.stringify(SIGNALS)}) process.on(signal, () => console.log(signal));
  const cat = require("node:child_process").spawn("cat", { stdio: "inherit" });
  cat.on("spawn", () => console.log("started")).on("exit", (code) => process.exit(code ?? 1));`;

test("the program gets its own signals, and neither run nor the watchdog reacts to them", async () => {
  const commands = await makeCommandLine();
  onTestFinished(() => commands.remove());
  const clients = commands.servers.map(({ client }) => client);
  await Promise.all(clients.map((client) => client.set("job", "other")));
  const options = ["--lock", "job", "--wait", "1m", "--grace", "1ms"];
  const { child, finished, output } = commands.start(["run", ...options, "--", process.execPath, "-e", PROGRAM]);
  onTestFinished(() => void child.kill("SIGKILL"));

  // An attempt shows that `run` is waiting, and that its watchdog has started.
  const monitor = await clients[0]?.monitor();
  onTestFinished(() => monitor?.disconnect());
  await new Promise<void>((resolve) =>
    monitor?.on(
      "monitor",
      (_time, words: string[]) => /^eval/i.test(words[0] ?? "") && words.includes("30000") && resolve(),
    ),
  );
  const [watchdog] = listChildren(Number(child.pid));
  for (const signal of SIGNALS) child.kill(signal);
  await Promise.all(clients.map((client) => client.del("job")));
  await until(() => output().includes("started"), "the program to start");

  for (const signal of SIGNALS) {
    process.kill(Number(watchdog), signal);
    child.kill(signal);
    await until(() => output().includes(signal), `the program to get ${signal}`);
  }
  child.stdin.end();
  const { code, out, err } = await finished;
  expect({ code, out }).toEqual({ code: 0, out: `started\n${SIGNALS.join("\n")}\n` });
  expect(err).not.toMatch(/debugger|SIGKILL/i);
  expect(await Promise.all(clients.map((client) => client.exists("job")))).toEqual([0, 0, 0]);
});
