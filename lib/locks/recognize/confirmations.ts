import type { Confirmation, HoldRecord } from "@/lib/contract";
import {
  confirmKey,
  hasDataWord,
  isConfirmedByAgreement,
  looksLikeLock,
  REVOKED_LAYOUT_ID,
} from "@/lib/masters/layouts";
import type { ViewContext } from "../observe/context";
import type { LockStoreOptions } from "../inventory-options";
import type { LockRow } from "../diagnose/rows/row";
import type { KeyState, NodeKeyState } from "../observe/mirror/key-state";
import { listConfirmingMatchers } from "../observe/mirror/patterns";
import { RecentMap } from "../common/recent-map";

/** Names whose evidence is kept while they have no row. */
const REMEMBERED_MAX = 10_000;
/** Locks that are renewed have short TTLs. Sliding sessions have minutes or hours. */
const RENEWED_TTL_MS_MAX = 60_000;

/** What is known about whether a key is a lock. */
export interface Proof {
  /** Null for a possible lock. */
  readonly confirmedBy: Confirmation | null;
  /** The same without rules and configuration, which can be withdrawn. */
  readonly observedBy: Confirmation | null;
}

type Earlier = Pick<LockRow, "states" | "observedBy">;

/** Decides which keys are listed, and which of them are confirmed locks. */
export class Confirmations {
  readonly #options: LockStoreOptions;
  readonly #configured: readonly ((resource: string) => boolean)[];
  /** The last token that was acquired, renewed and released under each name, and whether another was before it. */
  readonly #cycles = new RecentMap<{ readonly fingerprint: string; readonly isRepeated: boolean }>(REMEMBERED_MAX);
  /** Confirmed locks that left the list during an outage or under a rule, and may return. */
  readonly #unreachable = new RecentMap<Earlier>(REMEMBERED_MAX);

  constructor(options: LockStoreOptions) {
    this.#options = options;
    this.#configured = listConfirmingMatchers(options.patterns ?? []);
  }

  /** @param recorded what the audit log, the waiters or the holds prove */
  prove(
    resource: string,
    states: readonly NodeKeyState[],
    before: Earlier | undefined,
    context: ViewContext,
    recorded: Confirmation | null,
  ): Proof {
    const earlier = before ?? this.#unreachable.get(resource);
    const inherited = inheritProof(earlier, states);
    // Cycles are the weakest proof, so any other replaces them. A revoke adds no proof.
    const isFinal = inherited !== "cycles" || states.some(({ key }) => isRevoked(key));
    const observedBy =
      findHolderProof(states, context) ??
      (isFinal ? inherited : null) ??
      // The value that a revoke writes is a token on every master, whatever the key was before.
      findKeyProof(resource, earlier === undefined ? states : states.filter(({ key }) => !isRevoked(key)), context) ??
      (recorded === "cycles" ? null : recorded) ??
      (this.#cycles.get(resource)?.isRepeated === true && hasToken(states) ? "behavior" : (inherited ?? recorded));
    const rule = this.#options.rules?.match(resource) ?? null;
    if (rule !== null) return { observedBy, confirmedBy: rule.kind === "locks" ? "rule" : null };
    const isConfigured = this.#configured.some((matches) => matches(resource));
    return { observedBy, confirmedBy: isConfigured ? "configuration" : observedBy };
  }

  isListed(resource: string, states: readonly NodeKeyState[], { confirmedBy }: Proof, isRecognized: boolean): boolean {
    if (confirmedBy !== null) return true;
    if (this.#options.rules?.match(resource)?.kind === "not_locks") return false;
    if (isRecognized || this.#options.listsEverything) return true;
    return states.some(({ key }) => key !== null && looksLikeLock(resource, key));
  }

  /**
   * Learns from the end of a hold. Only the whole cycle counts, because each part has a look-alike: sessions are renewed, and one-time tokens
   * and cache entries are deleted and written again.
   */
  noteEnd(row: LockRow, end: HoldRecord["end"], fullMs: number | null): void {
    const { resource, states, observedBy, fingerprint, renewals } = row;
    if (observedBy !== null) {
      if (end === "unknown") this.#unreachable.set(resource, { states, observedBy });
      if (observedBy !== "behavior" && observedBy !== "cycles") return;
    }
    if (end !== "released" || renewals === 0 || fullMs === null || fullMs > RENEWED_TTL_MS_MAX) return;
    if (fingerprint === null || !hasToken(states) || hasDataWord(resource)) return;
    const last = this.#cycles.get(resource);
    const isRepeated = last !== undefined && (last.isRepeated || last.fingerprint !== fingerprint);
    this.#cycles.set(resource, { fingerprint, isRepeated });
  }
}

function findHolderProof(states: readonly NodeKeyState[], { ownerOf, clients }: ViewContext): Confirmation | null {
  let checked: string | null = null;
  for (const { key } of states) {
    if (key === null || key.fingerprint === null || key.fingerprint === checked) continue;
    checked = key.fingerprint;
    if (ownerOf?.(checked)) return "console";
    if (clients?.findClient(checked, states)) return "client";
  }
  return null;
}

/** Evidence lasts as long as the token does, and through a revoke. */
function inheritProof(earlier: Earlier | undefined, states: readonly NodeKeyState[]): Confirmation | null {
  if (earlier === undefined || earlier.observedBy === null) return null;
  const isSameLock = ({ key }: NodeKeyState): boolean => {
    if (isRevoked(key)) return true;
    // Another node may have unrelated data under the same name.
    if (key === null || (key.valueKind === "other" && earlier.states.some(namesHolder))) return false;
    return earlier.states.some((old) => old.key?.fingerprint === key.fingerprint);
  };
  return states.some(isSameLock) ? earlier.observedBy : null;
}

function findKeyProof(resource: string, states: readonly NodeKeyState[], context: ViewContext): Confirmation | null {
  const onMasters: string[] = [];
  for (const { node, key, silent } of states) {
    if (key === null) continue;
    const proof = confirmKey(resource, key);
    if (proof !== null) return proof;
    // An unreachable node may be a replica.
    if (key.fingerprint === null || silent !== null || context.notCounted?.(node)) continue;
    if (onMasters.includes(key.fingerprint) && isConfirmedByAgreement(resource, key, key.remainingMs !== null))
      return "masters";
    onMasters.push(key.fingerprint);
  }
  return null;
}

function namesHolder({ key }: NodeKeyState): boolean {
  return key !== null && key.valueKind !== "other";
}

function hasToken(states: readonly NodeKeyState[]): boolean {
  return states.some(({ key }) => key?.valueKind === "token");
}

function isRevoked(key: KeyState | null): boolean {
  return key?.recognition?.id === REVOKED_LAYOUT_ID;
}
