// The table of proofs that a key is a lock. Viewers see the name of every confirmed lock, even one that looks like
// data, so a proof by behavior must exclude what may be private data.
//
// A row's name is internal. It returns the API's `confirmedBy`, which rows can share: `retries` and `releases` both
// give "trace". `records` is what has been learned about each family. In a *cycle*, a name is taken and then deleted. A
// value's *form* is its length, and whether it has capitals and punctuation.

import type { Confirmation } from "@/lib/contract";
import {
  confirmKey,
  hasDataWord,
  isConfirmedByAgreement,
  isNamedLikeData,
  isSameForm,
  isTokenForm,
  NO_FORM,
  REVOKED_LAYOUT_ID,
} from "@/lib/masters/layouts";
import type { ViewContext } from "../observe/context";
import type { KeyState, NodeKeyState } from "../observe/mirror/key-state";
import { mayConfirmName } from "./cycles/names";
import type { FamilyRecords } from "./family-records";
import { findValueScope, isProbablyUnique, type LockValue } from "./value-scope";

/**
 * Matches the names of keys for deduplication and rate limits. These refuse a second writer on purpose, and may hold
 * the ID of a request.
 */
export const WRITTEN_ONCE = /idem|dedup|uniq|seen|processed|once|throttl|limit|cooldown|debounce/i;

/**
 * Contention confirms a name after this many traced holds, and a family after this many names. Each must have been
 * taken, refused to others and deleted.
 */
export const CONTENDED_HOLDS_MIN = 5;

/** What `holds` and `diagnose` have recorded about a key. */
export interface RecordedFacts {
  /** The audit log shows its token on several masters. */
  readonly wasOnMasters: boolean;
  /** Clients wait for it, or use it with conflicting lists of masters. */
  readonly isContended: boolean;
  /** A holder has written its progress key. */
  readonly hasProgress?: boolean;
  /** Set if an earlier hold still has an issue although the lock is free. Any proof but `cycles` becomes `behavior`. */
  readonly pastProof: "behavior" | "cycles" | null;
  /** A timed trace saw the `retries` behavior while it had this value. */
  readonly hasRetries: boolean;
  /** The proof of the hold that a revoke has replaced with this value. */
  readonly revokedProof: Confirmation | null;
  /** The proof of the stored hold that has this value. */
  readonly storedProof: Confirmation | null;
}

export interface ProofFacts extends RecordedFacts {
  readonly resource: string;
  readonly states: readonly NodeKeyState[];
  readonly context: ViewContext;
  readonly records: FamilyRecords;
  /** The lock was listed before this reading. */
  readonly isKnown: boolean;
  /** The proof of the last reading, if this one is of the same lock. */
  readonly inherited: Confirmation | null;
  /** The name has shown the `renewals` behavior often enough. */
  readonly hasRenewedHolds: boolean;
}

/** A way in which locks are used. It counts only for a value that is probably unique. */
interface Behavior {
  /** How often it must be observed. */
  readonly timesMin: number;
  /** Names for which it proves nothing, because data behaves alike. */
  excludesName(resource: string, layoutId: string | undefined): boolean;
  /** A key with a longer TTL is excluded too. */
  readonly ttlMsMax?: number;
}

interface ProofRow {
  /** @returns the value of `confirmedBy` in the API; null if this proof does not apply */
  find(facts: ProofFacts): Confirmation | null;
  /** Set if the proof rests on a behavior. Whatever observes that behavior calls `mayProve` first. */
  readonly behavior?: Behavior;
}

/** The strongest first. The first row that applies decides. */
export const PROOFS = {
  /** This console or a client of the engine owns the token. */
  holder: { find: findHolderProof },
  /**
   * A proof lasts as long as the token does. Only `cycles` is not inherited here, so that any other proof can replace
   * it, unless a revoke has hidden the value.
   */
  inherited: { find: ({ inherited, states }) => (inherited !== "cycles" || states.some(isRevoked) ? inherited : null) },
  /** A library's layout, a token under a lock's name, or one value on several masters. See `certainty.ts` in lib/masters/layouts. */
  key: { find: findKeyProof },
  removedFromMasters: { find: ({ wasOnMasters }) => (wasOnMasters ? "masters" : null) },
  /**
   * Clients wait for the lock or use it with conflicting lists of masters, or an earlier confirmed hold still has an
   * issue. Refusals in traced holds (`CONTENDED_HOLDS_MIN`) belong to `cycles` instead, as does an earlier hold with
   * that proof.
   */
  contention: { find: ({ isContended, pastProof }) => (isContended || pastProof === "behavior" ? "behavior" : null) },
  progress: { find: ({ hasProgress }) => (hasProgress ? "behavior" : null) },
  /** One connection retried throughout a timed trace. Deduplication keys refuse retries too, and outlast any work. Observed in lib/api/actions/traces/trace-findings.ts. */
  retries: {
    find: ({ hasRetries }) => (hasRetries ? "trace" : null),
    behavior: {
      timesMin: 3,
      excludesName: (resource, layoutId) => isNamedLikeData(resource, layoutId) || WRITTEN_ONCE.test(resource),
      ttlMsMax: 60 * 60_000,
    },
  },
  /** Tokens of the family were set only if absent, and deleted after a comparison. Observed in holds/holders/learning.ts. */
  releases: {
    find: ({ resource, states, records }): Confirmation | null =>
      records.isConfirmedByReleases(resource) && states.some(({ key }) => mayProve("releases", resource, key))
        ? "trace"
        : null,
    behavior: { timesMin: 5, excludesName: isNamedLikeData },
  },
  revoked: { find: ({ revokedProof }) => revokedProof },
  stored: { find: ({ storedProof }) => (storedProof === "cycles" ? null : storedProof) },
  /** Different tokens were acquired, renewed and released under the name. Sliding sessions have longer TTLs. Observed in confirmations.ts. */
  renewals: {
    find: ({ resource, states, hasRenewedHolds }): Confirmation | null =>
      hasRenewedHolds && states.some(({ key }) => mayProve("renewals", resource, key)) ? "behavior" : null,
    behavior: { timesMin: 2, excludesName: (resource) => hasDataWord(resource), ttlMsMax: 60_000 },
  },
  /** Its value happens not to look random, but has the form of its family's tokens. */
  tokenForm: {
    find: ({ resource, states, records }): Confirmation | null =>
      states.map(({ key }) => findFormProof(records, resource, key)).find((proof) => proof !== null) ?? null,
  },
  /**
   * The name was taken and deleted again and again: with new tokens, which cycles/ observes, or while other clients were refused, which
   * holds/holders/learning.ts does. A cache's version key can behave alike, so this proof raises no alert.
   */
  cycles: {
    find: ({ resource, states, records, inherited, pastProof, storedProof }): Confirmation | null =>
      [inherited, pastProof, storedProof].includes("cycles") ||
      states.some(({ key }) => isConfirmedByCycles(records, resource, key))
        ? "cycles"
        : null,
    behavior: { timesMin: 10, excludesName: (resource, layoutId) => !mayConfirmName(resource, layoutId) },
  },
} as const satisfies Record<string, ProofRow>;

const ROWS: readonly ProofRow[] = Object.values(PROOFS);

/** Rules and configured patterns are not in the table: they override its result, in confirmations.ts. */
export function findProof(facts: ProofFacts): Confirmation | null {
  for (const row of ROWS) {
    const proof = row.find(facts);
    if (proof !== null) return proof;
  }
  return null;
}

/** Whether a behavior of this key counts toward the given proof. @param ttlMs omit it if the TTL was checked before */
export function mayProve(
  proof: "retries" | "releases" | "renewals" | "cycles",
  resource: string,
  key: LockValue | null,
  ttlMs: number = 0,
): boolean {
  const { excludesName, ttlMsMax = ttlMs }: Behavior = PROOFS[proof].behavior;
  if (key === null || ttlMs > ttlMsMax || !isProbablyUnique(findValueScope(key))) return false;
  return !excludesName(resource, key.recognition?.id);
}

/** Whether refusals may confirm this name. They show a lock whatever its value, so only names are excluded. */
export function mayProveByContention(resource: string, key: Pick<LockValue, "recognition"> | null): boolean {
  return !PROOFS.cycles.behavior.excludesName(resource, key?.recognition?.id) && !WRITTEN_ONCE.test(resource);
}

type KeyForm = LockValue & Pick<KeyState, "valueForm">;

/** What confirms a key because of what its family has shown, although its own name and value may not look like a lock's. */
export function findTokenProof(records: FamilyRecords, resource: string, key: KeyForm): Confirmation | null {
  return findFormProof(records, resource, key) ?? (isConfirmedByCycles(records, resource, key) ? "cycles" : null);
}

/** The proof that a key would have if its value looked as random as the others of its form. Every exclusion still applies. */
function findFormProof(records: FamilyRecords, resource: string, key: KeyForm | null): Confirmation | null {
  if (key === null || key.valueKind === "token" || !isTokenForm(key.valueForm)) return null;
  const { tokenForm = null } = records.find(resource) ?? {};
  if (tokenForm === null || !isSameForm(tokenForm, key.valueForm)) return null;
  const token = { fingerprint: key.fingerprint, recognition: null, valueKind: "token" } as const;
  const isReleased = records.isConfirmedByReleases(resource) && mayProve("releases", resource, token);
  return (
    confirmKey(resource, token) ??
    (isReleased ? "trace" : isConfirmedByCycles(records, resource, token) ? "cycles" : null)
  );
}

/** Whether cycles would confirm a key of this name that has the right token. */
export function isCoveredByCycles(records: FamilyRecords, resource: string): boolean {
  if (records.hasCycles(resource)) return true;
  if (records.isContended(resource) && mayProveByContention(resource, null)) return true;
  const libraryId = records.findCycledLibrary(resource);
  return libraryId !== undefined && !PROOFS.cycles.behavior.excludesName(resource, libraryId);
}

/**
 * Whether the `cycles` proof applies to a key. The cycles of one name also confirm its pattern, but only for the tokens
 * of the same lock library.
 */
export function isConfirmedByCycles(records: FamilyRecords, resource: string, key: KeyForm | null): boolean {
  const isShortValue = key !== null && (key.valueForm ?? NO_FORM) !== NO_FORM;
  if (isShortValue && records.isContended(resource) && mayProveByContention(resource, key)) return true;
  if (key?.valueKind !== "token") return false;
  if (records.hasCycles(resource)) return true;
  const libraryId = key.recognition?.id;
  return (
    libraryId !== undefined && records.findCycledLibrary(resource) === libraryId && mayProve("cycles", resource, key)
  );
}

function findHolderProof({ states, context: { ownerOf, clients } }: ProofFacts): Confirmation | null {
  let checked: string | null = null;
  for (const { key } of states) {
    if (key === null || key.fingerprint === null || key.fingerprint === checked) continue;
    checked = key.fingerprint;
    if (ownerOf?.(checked)) return "console";
    if (clients?.findClient(checked, states)) return "client";
  }
  return null;
}

function findKeyProof({ resource, states, context, isKnown }: ProofFacts): Confirmation | null {
  const onMasters: string[] = [];
  for (const state of states) {
    const { node, key, silent } = state;
    // The value that a revoke writes is a token on every master, whatever the key was before.
    if (key === null || (isKnown && isRevoked(state))) continue;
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

export function isRevoked({ key }: { readonly key: KeyState | null }): boolean {
  return key?.recognition?.id === REVOKED_LAYOUT_ID;
}
