import { expect, onTestFinished, test } from "vitest";
import type { ActionContext } from "@/lib/api/actions";
import { addSilence } from "@/lib/api/actions/issues/alerts";
import { previewRule } from "@/lib/api/actions/rules/rules";
import { rules as rulesCommand } from "@/lib/cli/commands/rules";
import type { Session } from "@/lib/cli/session";
import type { Rule } from "@/lib/contract";
import { LockRules } from "@/lib/locks";
import { FakeMaster } from "@/test/support/fakes/fake-master";
import { Simulation } from "@/test/support/scorecard/simulation";
import { contextOver } from "./context-over";

const REQUEST = {
  params: {},
  query: {},
  body: undefined,
  signal: new AbortController().signal,
};
const CONFIRMATION = { id: "r", kind: "locks", expectedHoldMs: null, runbookUrl: null, author: "", time: 0 } as const;

async function createContext(held: string, all: readonly Rule[]): Promise<ActionContext> {
  const simulation = new Simulation({ nodeCount: 1, library: "unidentified" });
  const rules = new LockRules(all);
  const inventory = simulation.createInventory({ rules });
  onTestFinished(() => inventory.stop());
  simulation.worker("job").acquire(held, { ttl: 3600 });
  await simulation.clock.until(inventory.start());
  await simulation.advanceTo(1);
  const list = inventory.list.bind(inventory);
  inventory.list = (...args) => simulation.clock.until(list(...args));
  const context = contextOver([new FakeMaster("a")]);
  return { ...context, cluster: { ...context.cluster, inventory, rules } };
}

/** What `rules add 'lock:reconcile:*' --expected-hold 1m` prints while `lock:reconcile:eu` is held. */
async function addWiderRule(existing: Rule): Promise<string> {
  const context = await createContext("lock:reconcile:eu", [existing]);
  const query = { pattern: "lock:reconcile:*", kind: "locks" } as const;
  const preview = await previewRule.run({ ...REQUEST, query }, context);
  const { scan } = await context.cluster.inventory.list({ q: "", sort: "resource", limit: 1 });
  const call = async (name: string) => (name === "GET /rules/preview" ? preview : { rules: [], warning: null, scan });
  const session = { direct: null, check: () => {}, call } as unknown as Session;
  const lines: string[] = [];
  const note = (line: string): void => void lines.push(line);
  const output = { isTerminal: false, print: note, note, answer: () => {} };
  const given = { words: ["add", query.pattern], values: { "expected-hold": "1m" }, rest: [], output };
  await rulesCommand.run({ ...given, signal: REQUEST.signal }, session);
  return lines.join("\n");
}

test("a new rule applies to a lock that another rule only confirms", async () => {
  const printed = await addWiderRule({ ...CONFIRMATION, pattern: "lock:reconcile:eu" });
  expect(printed).toContain("Matching locks: 1 confirmed, 0 possible.");
  expect(printed).not.toMatch(/No listed lock|override/);
});

test.each(["lock:reconcile:eu", "lock:*econcile:eu"])(
  "a new rule names the rule %s, which overrides it",
  async (pattern) => {
    const printed = await addWiderRule({ ...CONFIRMATION, pattern, expectedHoldMs: 5000 });
    expect(printed).toContain(`More specific rules override this one, such as ${pattern}.`);
    expect(printed).not.toContain("No listed lock");
  },
);

test("a new rule names an override whose lock is free now", async () => {
  const printed = await addWiderRule({ ...CONFIRMATION, pattern: "lock:reconcile:us", intent: "leader" });
  expect(printed).toContain("such as lock:reconcile:us.");
});

test("a silence for a name with a star is refused, unless a lock has that name", async () => {
  const context = await createContext("index:*", [{ ...CONFIRMATION, pattern: "index:*" }]);
  const causes: unknown[] = [];
  const alerts = {
    addSilence: async ({ cause }: { readonly cause: string | null }) => void causes.push(cause),
    list: async () => ({ alerts: [], mutes: [], deliveries: [] }),
  } as unknown as ActionContext["cluster"]["alerts"];
  const silence = (resource: string) =>
    addSilence.run(
      { ...REQUEST, body: { resource, until: Date.now() + 3_600_000 } },
      { ...context, cluster: { ...context.cluster, alerts } },
    );
  await expect(silence("mail:*")).rejects.toThrow("send it as `pattern`");
  await silence("index:*");
  await silence("mail:1");
  expect(causes).toEqual(["lock:index:*", "lock:mail:1"]);
});
