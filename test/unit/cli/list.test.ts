import { expect, onTestFinished, test } from "vitest";
import { list } from "@/lib/cli/commands/list";
import { sessionOf } from "@/lib/cli/session";
import type { Runtime } from "@/lib/server";
import { fakeMasters } from "../../support/fakes/fake-master";
import { contextOver } from "../api/actions/context-over";

test.each([{ sort: "colour" }, { limit: "many" }])("list refuses %j as the API does", async (values) => {
  const session = sessionOf(contextOver(fakeMasters(3)) as Runtime, null);
  onTestFinished(() => session.inventory.stop());
  await session.inventory.start();
  const nowhere = { isTerminal: false, print: () => undefined, answer: () => undefined, note: () => undefined };
  const given = { words: [], values, rest: [], output: nowhere, signal: new AbortController().signal };
  const message = expect.stringContaining(`${Object.keys(values)[0]}: `);
  await expect(list.run(given, session)).rejects.toMatchObject({ code: "invalid_request", message });
});
