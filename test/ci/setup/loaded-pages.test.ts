import { expect, onTestFinished, test } from "vitest";
import { startConsole } from "../../support/console/console";

const PAGES = [
  "",
  "locks",
  "locks/a",
  "clients",
  "nodes",
  "insights",
  "history",
  "lab",
  "alerts",
  "discovery",
  "stage",
];

test("the console loads every page before it watches the nodes, and none at a first visit", async () => {
  // With this variable, Node.js prints each file that it loads.
  const running = await startConsole({ NODE_DEBUG: "module" });
  onTestFinished(async () => void (await running.stop()));
  const findLoadedChunks = (output: string) => output.match(/load ".*?\.next\/server\/chunks\/.*?"/g) ?? [];
  // The console logs this line once it has started its nodes, to the same stream.
  await expect.poll(running.output).toContain("5 embedded nodes");

  for (const page of PAGES) {
    const response = await fetch(`${running.url}/${page}`);
    expect(response.status, page).toBe(200);
    await response.text();
  }
  await running.cluster();

  const [before = "", after = ""] = running.output().split("5 embedded nodes");
  expect(findLoadedChunks(before)).not.toEqual([]);
  expect(findLoadedChunks(after)).toEqual([]);
  expect(running.output()).not.toContain("could not be loaded in advance");
});
