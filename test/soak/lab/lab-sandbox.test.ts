import { afterEach, expect, test } from "vitest";
import { type LabCommandBody, type LabRun, labCommandAnswerSchema } from "@/lib/contract";
import type { Lab } from "@/lib/lab";
import { headlessLab } from "../../support/lab/lab";
import { troublesOf } from "../../support/lab/lab-verdict";
import { until } from "../../support/until";

// A run that viewers command, driven as the API drives it.

const LIMIT_MS = 120_000;
const SOON_MS = 40_000;
const headless = headlessLab();

let lab: Lab;
let runId: string;
afterEach(() => lab.close(), LIMIT_MS);

async function start(): Promise<void> {
  lab = headless.open();
  runId = (await lab.start({ scenario: "sandbox", seed: 5, n: 5 })).id;
  await until(() => told("The sandbox is open") || view().problem !== null, "the sandbox to be open", SOON_MS);
  expect(view().problem).toBeNull();
}

const view = (): LabRun => lab.run(runId);
const told = (text: string): boolean =>
  view().events.some((event) => event.kind === "told" && event.text.includes(text));
const command = async (body: LabCommandBody): Promise<string> =>
  labCommandAnswerSchema.parse(await lab.command(runId, body, null)).text;
const grants = (): number => view().events.filter(({ kind }) => kind === "granted").length;

async function grantsAgain(): Promise<void> {
  const before = grants();
  await until(() => grants() > before, "another grant", SOON_MS);
}

async function end(): Promise<LabRun> {
  await command({ on: "run", act: "end" });
  await until(() => !["starting", "playing"].includes(view().state), "the run to be over", SOON_MS);
  return view();
}

test("a minority may be down, hung and cut off, and clients may sleep and die: no two hold", async () => {
  await start();
  await grantsAgain();
  await command({ on: "node", node: "a", act: "pause" });
  await command({ on: "node", node: "b", act: "kill" });
  await command({ on: "link", client: "A", node: "c", act: "deafen" });
  await command({ on: "distance", client: "B", node: "d", ms: 40 });
  await command({ on: "client", client: "C", act: "pause" });
  await grantsAgain();
  await command({ on: "run", act: "heal" });
  expect(await command({ on: "entrance", isGuarded: true })).toBe("Dave joined.");
  expect(await command({ on: "client", client: "A", act: "kill" })).toBe("Alice was killed.");
  await command({ on: "work", client: "B", act: "long" });
  await grantsAgain();
  await until(() => view().events.some(({ kind }) => kind === "extended"), "an extension", SOON_MS);
  const run = await end();
  expect(troublesOf(run)).toEqual([]);
  const faults = run.events.flatMap((event) => (event.kind === "fault" ? [`${event.target} ${event.text}`] : []));
  expect(faults).toEqual(
    expect.arrayContaining([
      "node a paused (SIGSTOP)",
      "node b killed (SIGKILL)",
      "client C paused (SIGSTOP)",
      "client A killed (SIGKILL)",
      "node b resumed or restarted",
    ]),
  );
  await expect(lab.command(runId, { on: "run", act: "heal" }, null)).rejects.toMatchObject({ code: "not_found" });
});

test("who takes a lock away by force makes two hold it, and the verdict says so", async () => {
  await start();
  await command({ on: "work", client: "A", act: "forget" });
  await until(
    async () => {
      await command({ on: "lock", act: "force-expire" });
      return view().overlaps.length > 0;
    },
    "two holders",
    SOON_MS,
  );
  const run = await end();
  expect(troublesOf(run)).toEqual(["not_met: ", "There was never more than one holder"]);
});

test("a node keeps its votes when it is started again with its data, and has none once it is started empty or flushed", async () => {
  await start();
  const votesSince = (from: number) =>
    view()
      .events.slice(from)
      .flatMap((event) => (event.kind === "node" && event.node === "a" ? event.keys.map(({ holder }) => holder) : []));
  /** Does it to a node that has voted. @returns whether the next vote it is seen with is the same one */
  const outlives = async (act: "restart" | "restart-with-data" | "flush") => {
    const before = view().events.length;
    await until(() => votesSince(before).length > 0, "a vote of node a", SOON_MS);
    const voted = votesSince(before).at(-1);
    const askedAt = view().events.length;
    await command({ on: "node", node: "a", act });
    // A vote that is kept may be seen again before the answer. One that is lost may be noted once more until then: it was there.
    const from = act === "restart-with-data" ? askedAt : view().events.length;
    await until(() => votesSince(from).length > 0, "node a to have a vote again", SOON_MS);
    return votesSince(from)[0] === voted;
  };
  for (const client of ["A", "B", "C"]) await command({ on: "work", client, act: "forget" });
  // On a slow machine a vote may expire before its node is back.
  await until(() => outlives("restart-with-data"), "a vote that outlives a restart", SOON_MS);
  expect(await outlives("restart")).toBe(false);
  expect(await outlives("flush")).toBe(false);
});

test("a way that refuses and disks that hang cost votes, which come back when they are healed", async () => {
  await start();
  const votesOf = (client: string, node: string) =>
    view().events.flatMap((event) =>
      (event.kind === "granted" || event.kind === "refused") && event.client === client
        ? event.votes.filter((vote) => vote.node === node).map(({ kind }) => kind)
        : [],
    );
  const next = async (client: string, node: string, kinds: readonly string[]) => {
    const from = votesOf(client, node).length;
    await until(
      () =>
        votesOf(client, node)
          .slice(from)
          .some((kind) => kinds.includes(kind)),
      `${client} to be told ${kinds} by ${node}`,
      SOON_MS,
    );
  };
  await command({ on: "link", client: "A", node: "a", act: "refuse" });
  await next("A", "a", ["unreachable"]);
  // Of a majority: one slow vote is not waited for.
  for (const node of ["b", "c", "d"]) await command({ on: "disk", node, fsyncMs: 1000 });
  await next("B", "b", ["timeout", "unreachable"]);
  await command({ on: "run", act: "heal" });
  await next("A", "a", ["granted", "held"]);
  await next("B", "b", ["granted", "held"]);
  const run = await end();
  expect(troublesOf(run)).toEqual([]);
  const disk = run.events.flatMap((event) =>
    event.kind === "fault" && event.target === "node b" ? [event.fsyncMs] : [],
  );
  expect(disk).toEqual([1000, 0]);
});

test("closes when its record is nearly full, and says so", async () => {
  await start();
  const fill = async () => {
    for (let ms = 0; ms < 20; ms += 1) await command({ on: "distance", client: "A", node: "a", ms }).catch(() => {});
    return told("The sandbox is closed");
  };
  await until(fill, "the sandbox to close", SOON_MS);
  expect(told("the event log is nearly full")).toBe(true);
});

test("refuses what is not there and what makes no sense", async () => {
  await start();
  const refused = { code: "invalid_request" };
  await expect(command({ on: "node", node: "z", act: "kill" })).rejects.toMatchObject(refused);
  await expect(command({ on: "client", client: "Z", act: "pause" })).rejects.toMatchObject(refused);
  await expect(command({ on: "node", node: "a", act: "resume" })).rejects.toMatchObject(refused);
  await expect(command({ on: "client", client: "A", act: "resume" })).rejects.toMatchObject(refused);
  await command({ on: "client", client: "A", act: "kill" });
  await expect(command({ on: "work", client: "A", act: "short" })).rejects.toMatchObject(refused);
  const { state } = await lab.stop(runId, null);
  expect(state).toBe("stopped");
});

test("a run that has a script takes no commands", async () => {
  lab = headless.open();
  const { id } = await lab.start({ scenario: "five-masters", seed: 1 });
  await expect(lab.command(id, { on: "run", act: "end" }, null)).rejects.toMatchObject({ code: "lab_busy" });
  await until(() => lab.run(id).state === "playing", "the run to play", SOON_MS);
  await expect(lab.command(id, { on: "run", act: "end" }, null)).rejects.toMatchObject({ code: "lab_busy" });
});

test("obeys its driver only", async () => {
  lab = headless.open();
  const [driver, other] = ["viewer-driver", "viewer-other"];
  lab.watch(driver, () => undefined);
  runId = (await lab.start({ scenario: "sandbox", seed: 5, n: 3, viewer: driver })).id;
  await until(() => told("The sandbox is open"), "the sandbox to be open", SOON_MS);
  const kill = { on: "node", node: "a", act: "kill" } as const;
  await expect(lab.command(runId, kill, other)).rejects.toMatchObject({ code: "lab_busy" });
  await lab.command(runId, kill, driver);
  lab.takeOver(runId, other);
  await lab.command(runId, { on: "run", act: "end" }, other);
});
