import { type ActionContext, Holdings } from "@/lib/api/actions";
import type { AuditEntry } from "@/lib/contract";
import { type LockNode, RedlockEngine } from "@/lib/engine/core";
import { systemClock, systemRandom } from "@/lib/engine/redis";
import type { AuditLog } from "@/lib/history";
import { Lab } from "@/lib/lab";
import { Discovery, IncidentLog, LockRules } from "@/lib/locks";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import type { FakeMaster } from "../../../support/fakes/fake-master";
import { inventoryOver } from "../../../support/locks/inventory-over";

/** What actions work with, on masters that are maps. @param nodes vote on the locks; the masters themselves grant none */
export function contextOver(masters: readonly FakeMaster[], nodes: readonly LockNode[] = masters): ActionContext {
  const inventory = inventoryOver(masters);
  const common = { masters, layouts: KNOWN_LAYOUTS, wallClock: Date.now };
  const config = { id: "main", readOnly: false };
  const cluster: ActionContext["cluster"] = {
    ...common,
    config,
    engine: new RedlockEngine(nodes, { clock: systemClock, random: systemRandom }),
    inventory,
    discovery: new Discovery({ ...common, clock: systemClock, patternsSet: null, patternsRead: ["*"] }),
    incidents: new IncidentLog({ clock: systemClock, wallClock: Date.now }),
    audit: recordInMemory(),
    store: undefined as never, // No test over this context reads it.
    recorder: undefined as never,
    alerts: { applySilences: (pending: unknown) => pending } as never,
    storedRules: undefined as never,
    rules: new LockRules(),
    patternsRead: ["*"],
    notes: { list: async () => [], add: async () => [], end: async () => null },
    holdings: new Holdings(),
    guard: { mode: "off", isFull: false },
    maxTtlMs: 86_400_000,
    embedded: null,
    demonstration: null,
    status: () => {
      throw new Error("This test has no cluster.");
    },
    newId: () => "id",
    newToken: () => "0a".repeat(20),
    onAction: () => undefined,
    onAuditFailure: (error) => {
      throw error;
    },
  };
  return {
    cluster,
    console: {
      config: { ...config, hasLogin: false, tokens: [] },
      lab: new Lab({ folder: "", clientProgram: "", isReadOnly: true, isAllowed: true, newId: () => "id" }),
      stopping: new AbortController().signal,
      cliProgram: "npx --no-install redlock-console",
      isInImage: false,
      invocation: { flags: [], variables: [] },
      summaries: () => [],
      connections: {} as never,
    },
    caller: { actor: "ann", person: { name: "ann", role: "admin", patterns: null, clusters: null } },
  };
}

function recordInMemory(): AuditLog {
  const entries: AuditEntry[] = [];
  return {
    append: async (entry) => void entries.push(entry),
    list: async ({ limit }) => entries.slice(-limit).toReversed(),
    unreadable: async () => null,
    problem: async () => null,
    close: async () => undefined,
  };
}
