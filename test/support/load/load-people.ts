import type { AuditEntry, AuditList } from "@/lib/contract";
import { sleep } from "../../tools/bench/support/bench";
import type { RunningConsole } from "../console/console";

/** Answered actions by their target, in order: `action outcome`. */
export type Ledger = Map<string, string[]>;

const PAUSE_MS = 50;
const TTL_MS = 2000;
const FAULT_MS = 3000;
const RECORD_PAGES_MAX = 2000;

interface Answer {
  readonly data?: {
    readonly outcome?: string;
    readonly lock?: { readonly token: string; readonly fingerprint: string } | null;
  };
  readonly error?: { readonly code: string };
}

interface Action {
  readonly action: string;
  readonly target: string;
  readonly request: readonly [method: string, path: string, body?: unknown];
  /** What the record has for an answer without an outcome. */
  readonly outcome?: string;
}

/** Sends actions, and notes the answer of each. */
function actor(console: RunningConsole, ledger: Ledger) {
  return async ({ action, target, request: [method, path, body], outcome }: Action): Promise<Answer["data"]> => {
    const response = await console.send(method, `/api/v1${path}`, body);
    const { data, error } = response.body as Answer;
    const done = error === undefined ? (outcome ?? data?.outcome) : `refused: ${error.code}`;
    note(ledger, target, `${action} ${done}`);
    return data;
  };
}

/** Acquires a lock of its own again and again, and ends it in each way that the API has. */
export async function useLocks(console: RunningConsole, ledger: Ledger, name: string, ended: AbortSignal) {
  const act = actor(console, ledger);
  const send = (action: string, path: string, body: object) =>
    act({ action, target: name, request: ["POST", `/locks${path}`, body] });
  const id = encodeURIComponent(name);
  for (let round = 0; !ended.aborted; round += 1) {
    const answer = await send("lock.acquired", "", { resources: [name], ttlMs: TTL_MS });
    if (answer?.lock) {
      const { token, fingerprint } = answer.lock;
      const seen = { fingerprint, reason: `round ${round}` };
      await send("lock.extended", `/${id}/extend`, { token, ttlMs: TTL_MS });
      if (round % 4 === 0) await send("lock.revoked", `/${id}/revoke`, seen);
      else if (round % 4 === 1) await send("lock.force_expired", `/${id}/force-expire`, seen);
      else await send("lock.released", `/${id}/release`, { token });
    }
    await sleep(PAUSE_MS);
  }
}

/** Kills and pauses one node after the other. Each works again before the next one fails. */
export async function disturbNodes(console: RunningConsole, ledger: Ledger, forMs: number): Promise<void> {
  const act = actor(console, ledger);
  const { nodes } = await console.cluster();
  const startedAt = performance.now();
  for (let turn = 0; performance.now() - startedAt < forMs; turn += 1) {
    const target = nodes[turn % nodes.length]?.id ?? "";
    const path = `/cluster/nodes/${target}/faults`;
    const fault = turn % 2 === 0 ? "kill" : "pause";
    await act({ action: "node.faulted", target, request: ["POST", path, { fault }], outcome: fault });
    await sleep(FAULT_MS);
    await act({ action: "node.healed", target, request: ["DELETE", path], outcome: "healed" });
    await sleep(FAULT_MS / 2);
  }
}

/** Every entry of the record, oldest first. */
export async function readRecord(console: RunningConsole): Promise<readonly AuditEntry[]> {
  const entries: AuditEntry[] = [];
  let cursor: string | null = "";
  for (let page = 0; cursor !== null && page < RECORD_PAGES_MAX; page += 1) {
    const behind: string = cursor === "" ? "" : `&cursor=${cursor}`;
    const list: AuditList = await console.get<AuditList>(`/api/v1/audit?limit=500${behind}`);
    entries.push(...list.entries);
    cursor = list.nextCursor;
  }
  return entries.reverse();
}

/** The outcomes in the record, in the form of the answers. Why a lock was not acquired is a sentence in the answer and a word in the record. */
export function ledgerOf(entries: readonly AuditEntry[]): Ledger {
  const ledger: Ledger = new Map();
  for (const { phase, target, action, outcome } of entries) {
    if (phase === "outcome") note(ledger, target, `${action} ${outcome?.replace(/^not_acquired: .*/, "not_acquired")}`);
  }
  return ledger;
}

/** The phases of each action, such as `intent outcome`, by its correlation id. */
export function phasesOf(entries: readonly AuditEntry[]): Ledger {
  const phases: Ledger = new Map();
  for (const { correlationId, phase } of entries) note(phases, correlationId, phase);
  return phases;
}

function note(ledger: Ledger, name: string, words: string): void {
  const earlier = ledger.get(name);
  if (earlier === undefined) ledger.set(name, [words]);
  else earlier.push(words);
}
