import { afterEach, expect, test } from "vitest";
import type { Lab } from "@/lib/lab";
import { clientPids, headlessLab, isAlive } from "../../support/lab/lab";
import { troublesOf } from "../../support/lab/lab-verdict";
import { until } from "../../support/until";

const headless = headlessLab();
const SOON_MS = 30_000;

let lab: Lab;
afterEach(() => lab.close());

const isOver = (id: string) => () => !["starting", "playing"].includes(lab.run(id).state);

test("a run whose driver leaves is ended with all its processes when nobody else watches", async () => {
  lab = headless.open({ leaveMs: 300 });
  const leave = lab.watch("viewer-driver", () => undefined);
  const { id } = await lab.start({ scenario: "crash-restart", seed: 1, viewer: "viewer-driver" });
  await until(() => clientPids(lab.run(id)).length === 2, "two clients to be there", SOON_MS);
  const pids = clientPids(lab.run(id));
  leave();
  await until(isOver(id), "the run to be ended", SOON_MS);
  expect(lab.run(id)).toMatchObject({ state: "stopped", problem: expect.stringContaining("no viewers remain") });
  expect(pids.some(isAlive)).toBe(false);
});

test("the sandbox goes on with a minority down and hung, as its viewers command", async () => {
  lab = headless.open();
  const { id } = await lab.start({ scenario: "sandbox", seed: 5, n: 5 });
  const events = () => lab.run(id).events;
  const grants = () => events().filter(({ kind }) => kind === "granted").length;
  const isOpen = () => events().some((event) => event.kind === "told" && event.text.includes("The sandbox is open"));
  await until(isOpen, "the sandbox to be open", SOON_MS);
  await lab.command(id, { on: "node", node: "a", act: "pause" }, null);
  await lab.command(id, { on: "node", node: "b", act: "kill" }, null);
  const before = grants();
  await until(() => grants() > before + 1, "more grants", SOON_MS);
  await expect(lab.command(id, { on: "node", node: "z", act: "kill" }, null)).rejects.toMatchObject({
    code: "invalid_request",
  });
  await lab.command(id, { on: "run", act: "end" }, null);
  await until(isOver(id), "the run to be over", SOON_MS);
  expect(troublesOf(lab.run(id))).toEqual([]);
});
