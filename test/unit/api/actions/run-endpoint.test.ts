import { AsyncLocalStorage } from "node:async_hooks";
import { expect, test, vi } from "vitest";
import * as z from "zod";
import { ANONYMOUS, createCaller, createLocalCall, runEndpoint } from "@/lib/api/run-endpoint";
import { endpoint, type Person } from "@/lib/contract";
import { fakeMasters } from "../../../support/fakes/fake-master";
import { contextOver } from "./context-over";

const admin = contextOver(fakeMasters(3));
const limited = (limits: Partial<Person>) => ({
  ...admin,
  caller: createCaller({ ...admin.caller.person, ...limits }),
});

test.each([
  ["an anonymous caller", limited(ANONYMOUS)],
  ["an operator", limited({ role: "operator" })],
  ["an admin of some names", limited({ patterns: ["a:*"] })],
  ["an admin of another cluster", limited({ clusters: ["other"] })],
  ["a request without a cluster", { console: admin.console, caller: admin.caller }],
])("a change that declares no permissions is denied to %s", async (_, context) => {
  const run = vi.fn(async () => "done");
  const change = endpoint("POST /x", { summary: "", body: z.unknown(), answer: z.string(), run });
  const raw = {
    params: {},
    query: {},
    readBody: vi.fn(),
    signal: new AbortController().signal,
  };
  await expect(runEndpoint(change, raw, context)).rejects.toMatchObject({ code: "forbidden" });
  expect(raw.readBody).not.toHaveBeenCalled();
  expect(run).not.toHaveBeenCalled();
  expect(await runEndpoint(change, raw, admin)).toBe("done");
});

test("a local bulk call skips forbidden locks, and is denied when all are forbidden", async () => {
  const call = createLocalCall(limited({ patterns: ["a:*"] }), "command");
  const expire = (...names: string[]) =>
    call("POST /locks/bulk/force-expire", {
      body: {
        reason: "a test",
        dryRun: true,
        items: names.map((resource) => ({ resource, fingerprint: "01234567" })),
      },
    });
  expect(JSON.stringify(await expire("a:1", "b:1"))).toMatch(/a:1.*lock_changed.*b:1.*forbidden/);
  await expect(expire("b:1")).rejects.toMatchObject({ code: "forbidden" });
});

test("what an endpoint caches does not keep the server's state of its request", async () => {
  const request = new AsyncLocalStorage<string>();
  const run = async (): Promise<string> => request.getStore() ?? "none";
  const read = endpoint("GET /x", { summary: "", answer: z.string(), run });
  const raw = { params: {}, query: {}, readBody: vi.fn(), signal: AbortSignal.abort() };
  const seen = request.run("response", async () => [await runEndpoint(read, raw, admin), request.getStore()]);
  expect(await seen.finally(() => request.disable())).toEqual(["none", "response"]);
});
