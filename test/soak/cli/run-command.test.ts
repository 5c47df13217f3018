import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { CommandLine } from "../../support/console/command-line";
import { jobsUnderLock } from "../../support/console/jobs-under-lock";
import { recordIn } from "../../support/console/record";
import { until } from "../../support/until";

let commands: CommandLine;
let cli: string;

const { startGroup, startJob, isHeld } = jobsUnderLock((made, path) => {
  commands = made;
  cli = path;
});

type Job = Awaited<ReturnType<typeof startJob>>;

function killWatchdog({ pid }: Job): void {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").trim().split(" ");
  const watchdog = children.find((child) => readFileSync(`/proc/${child}/cmdline`, "utf8").startsWith("redlock-watch"));
  process.kill(Number(watchdog), "SIGKILL");
}

test.each<[string, (job: Job) => unknown, number | null]>([
  ["SIGTERM", ({ child }) => child.kill("SIGTERM"), 143],
  ["SIGINT", ({ child }) => child.kill("SIGINT"), 130],
  ["SIGHUP", ({ child }) => child.kill("SIGHUP"), 129],
  ["the script exits", ({ child }) => child.stdin.end(), 7],
  ["SIGKILL", ({ child }) => child.kill("SIGKILL"), null],
  ["SIGKILL to the group", ({ pid }) => process.kill(-pid, "SIGKILL"), null],
  ["SIGKILL to the watchdog", killWatchdog, 76],
])("no process outlives the lock after %s", async (_, end, code) => {
  const job = await startJob();
  end(job);
  expect(await job.aliveOnceFree()).toEqual([]);
  expect(await job.exitCode, job.output()).toBe(code);
  expect(existsSync(`${job.file}.next-step`)).toBe(false);
});

test("no process outlives a lock that cannot be extended", async () => {
  const job = await startJob("1m");
  const setAcl = (rule: string) =>
    Promise.all(commands.servers.map(({ client }) => client.call("ACL", "SETUSER", "default", rule)));
  onTestFinished(async () => void (await setAcl("+@all")));
  await setAcl("-@scripting");
  expect(await job.aliveOnceFree()).toEqual([]);
  expect(await job.exitCode).toBe(76);
});

test("a deleted key stops its own job only, and both runs are audited", async () => {
  const [job, other] = [await startJob("1m"), await startJob()];
  await Promise.all(commands.servers.map(({ client }) => client.del(job.lock)));
  expect(await job.exitCode).toBe(76);
  expect(job.alive()).toEqual([]);
  expect(other.alive()).toHaveLength(4);
  other.child.stdin.end();
  await other.exitCode;
  expect((await recordIn(commands.dataDir)).filter(({ phase }) => phase === "outcome").slice(0, 4)).toMatchObject([
    { action: "lock.released", target: other.lock, outcome: "released", details: { exitCode: 7 } },
    { action: "lock.released", target: job.lock, details: { exitCode: 76 } },
    { action: "lock.acquired", target: other.lock, outcome: "acquired" },
    { action: "lock.acquired", target: job.lock, outcome: "acquired" },
  ]);
});

test("terminal input, Ctrl-C and Ctrl-Z work in an interactive shell", async () => {
  const script = `echo ready; read a; read b </dev/tty; trap 'echo caught' INT; echo "got $a $b"; cat; sleep 1; echo continued; sleep 100`;
  writeFileSync(join(commands.folder, "terminal.sh"), script);
  const terminal = startGroup("script", ["-qec", "bash --norc +o history -i", "/dev/null"]);
  const type = async (keys: string, expected: string) => {
    terminal.child.stdin.write(keys);
    await until(() => terminal.output().includes(expected), expected);
  };
  await type(`'${process.execPath}' '${cli}' run --lock tty --ttl 3s --grace 100ms -- sh terminal.sh\n`, "ready");
  await type("one\ntwo\n", "got one two");
  await type("echoed\n", "echoed\r\nechoed");
  await type("\x03", "continued");
  expect(terminal.output().match(/caught/g)).toHaveLength(1);
  await type("\x1a", "Stopped");
  await until(async () => !(await isHeld("tty")), "the lock to expire");
  terminal.child.stdin.write("fg; exit $?\n");
  expect(await terminal.exitCode).toBe(76);
});

test.each(["./missing", "./job.sh/below"])("the lock is released when %s cannot start", async (program) => {
  expect(await commands.run(["run", "--lock", "missing", "--", program])).toMatchObject({ code: 127 });
  expect(await isHeld("missing")).toBe(false);
});
