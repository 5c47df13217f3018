import type { Confirmation, HoldRecord } from "@/lib/contract";
import { looksLikeLock } from "@/lib/masters/layouts";
import { RecentMap } from "../common/recent-map";
import type { ViewContext } from "../observe/context";
import type { NodeKeyState } from "../observe/mirror/key-state";
import { listConfirmingMatchers } from "../observe/mirror/patterns";
import type { FamilyRecords } from "./family-records";
import { findProof, isRevoked, mayProve, PROOFS, type RecordedFacts } from "./proofs";
import type { LockRules } from "./rules";

/** Names whose evidence is kept while they are not listed. */
const REMEMBERED_MAX = 10_000;

/** What is known about whether a key is a lock. */
export interface Proof {
  /** Null for a possible lock. */
  readonly confirmedBy: Confirmation | null;
  /** As `confirmedBy`, but ignoring rules and configured patterns, which can be withdrawn. */
  readonly observedBy: Confirmation | null;
}

/** What people have declared about the keys. */
export interface Declarations {
  /** The configured key patterns, which confirm the locks that they match. */
  readonly patterns?: readonly string[];
  /** Keys that no layout recognizes are listed too. */
  readonly listsEverything: boolean;
  readonly rules?: LockRules;
}

/** The last reading of a listed lock. */
interface Earlier extends Pick<Proof, "observedBy"> {
  readonly states: readonly NodeKeyState[];
}

interface EndedLock extends Earlier, Pick<HoldRecord, "resource" | "fingerprint" | "renewals"> {}

/**
 * Decides for each reading whether the key is a confirmed lock, and whether it is listed. A *proof* is a row of the
 * table in `proofs.ts`, and a `Confirmation` is its result as the API names it: the `renewals` proof, for example,
 * gives `behavior`. Admins' rules override the table, and so do configured patterns where no rule matches.
 */
export class Confirmations {
  readonly #declarations: Declarations;
  readonly #records: FamilyRecords;
  readonly #configured: readonly ((resource: string) => boolean)[];
  /** By name: the last token that was acquired, renewed and released, and how many different ones were. */
  readonly #renewed = new RecentMap<{ readonly fingerprint: string; readonly tokens: number }>(REMEMBERED_MAX);
  /** The last readings of confirmed locks that left the list during an outage or under a rule, and may return. */
  readonly #unreachable = new RecentMap<Earlier>(REMEMBERED_MAX);

  constructor(declarations: Declarations, records: FamilyRecords) {
    this.#declarations = declarations;
    this.#records = records;
    this.#configured = listConfirmingMatchers(declarations.patterns ?? []);
  }

  /** Decides what confirms a key as a lock, if anything. @param before the last reading, if the key is listed */
  prove(
    resource: string,
    states: readonly NodeKeyState[],
    before: Earlier | undefined,
    context: ViewContext,
    { wasOnMasters, isContended, hasProgress = false, pastProof, hasRetries, revokedProof, storedProof }: RecordedFacts,
  ): Proof {
    const earlier = before ?? this.#unreachable.get(resource);
    // The fields are written out because a spread is several times slower, and this runs for every reading.
    const observedBy = findProof({
      resource,
      states,
      context,
      records: this.#records,
      isKnown: earlier !== undefined,
      inherited: inheritProof(earlier, states),
      hasRenewedHolds: (this.#renewed.get(resource)?.tokens ?? 0) >= PROOFS.renewals.behavior.timesMin,
      wasOnMasters,
      isContended,
      hasProgress,
      pastProof,
      hasRetries,
      revokedProof,
      storedProof,
    });
    // The family learns the form of its tokens, to confirm later ones that happen to look regular. Keys that probably
    // belong to a known library are skipped, since its tokens always look random.
    const unknown =
      observedBy === null ? undefined : states.find(({ key }) => key?.recognition?.confidence !== "probable")?.key;
    if (unknown) this.#records.noteTokenForm(resource, unknown);
    const rule = this.#declarations.rules?.match(resource) ?? null;
    if (rule !== null) return { observedBy, confirmedBy: rule.kind === "locks" ? "rule" : null };
    const isConfigured = this.#configured.some((matches) => matches(resource));
    return { observedBy, confirmedBy: isConfigured ? "configuration" : observedBy };
  }

  /** Whether a key is listed, as a confirmed lock or as a possible one. */
  isListed(resource: string, states: readonly NodeKeyState[], { confirmedBy }: Proof, isRecognized: boolean): boolean {
    if (confirmedBy !== null) return true;
    if (this.#declarations.rules?.match(resource)?.kind === "not_locks") return false;
    if (isRecognized || this.#declarations.listsEverything) return true;
    return states.some(({ key }) => key !== null && looksLikeLock(resource, key));
  }

  /**
   * Counts an ended hold toward the `renewals` proof if it was acquired, renewed and released. All three are required:
   * sessions are renewed too, and one-time tokens and cache entries are deleted and written again.
   */
  noteEnd(lock: EndedLock, end: HoldRecord["end"], ttlMs: number | null): void {
    const { resource, states, observedBy, fingerprint, renewals } = lock;
    if (observedBy !== null) {
      if (end === "unknown") this.#unreachable.set(resource, { states, observedBy });
      // A confirmed lock is still counted if its proof may be `renewals` itself, or is the weaker `cycles`.
      if (observedBy !== "behavior" && observedBy !== "cycles") return;
    }
    if (end !== "released" || renewals === 0 || ttlMs === null || fingerprint === null) return;
    if (!states.some(({ key }) => mayProve("renewals", resource, key, ttlMs))) return;
    const last = this.#renewed.get(resource);
    this.#renewed.set(resource, {
      fingerprint,
      tokens: (last?.tokens ?? 0) + Number(last?.fingerprint !== fingerprint),
    });
  }
}

/** The proof of the earlier reading, if the key still has the same token or was revoked; otherwise null. */
function inheritProof(earlier: Earlier | undefined, states: readonly NodeKeyState[]): Confirmation | null {
  if (earlier === undefined || earlier.observedBy === null) return null;
  const isSameLock = (state: NodeKeyState): boolean => {
    const { key } = state;
    if (isRevoked(state)) return true;
    // Another node may have unrelated data under the same name.
    if (key === null || (key.valueKind === "other" && earlier.states.some(namesHolder))) return false;
    return earlier.states.some((old) => old.key?.fingerprint === key.fingerprint);
  };
  return states.some(isSameLock) ? earlier.observedBy : null;
}

function namesHolder({ key }: NodeKeyState): boolean {
  return key !== null && key.valueKind !== "other";
}
