import {
  type Certainty,
  type Confirmation,
  EVIDENCE_KINDS,
  type Evidence,
  type HolderClient,
  type HolderMarks,
  hostOf,
  type LockState,
  nodeMeant,
  type Searched,
  type Waiting,
} from "@/lib/contract";
import { REVOKED_LAYOUT_ID, type Recognition } from "@/lib/masters/layouts";
import { isHeld } from "../../holds/observation";
import { listFormerHolders } from "../../holds/validity/validity";
import type { PlacementClaim } from "../../holds/verdict/claims";
import type { Period } from "../../holds/verdict/compare";
import { findNextHolderExpiry, readingAt } from "../../holds/verdict/view";
import type { ClientDirectory } from "../../observe/clients/directory";
import { encodeNodeStates, type ViewContext } from "../../observe/context";
import { earliestEnd, findHolderName, type KeyState, type NodeKeyState } from "../../observe/mirror/key-state";
import type { Proof } from "../../recognize/confirmations";
import { listEvidenceKinds } from "../assess/assess";
import { isDataName } from "../assess/data-signs";
import type { Assessment, LockFacts } from "../assess/facts";
import { findHolderState } from "../assess/holder-state";
import { hashLimits } from "../assess/limits";
import { isExposedByRestoring } from "../assess/restoring";
import { measureStatedAgeMs } from "../assess/stated-age";
import { findLostVotes, type LostVotes } from "../issues/lost-votes";
import { countWaiting } from "../lock-state";
import { predatesConsole } from "./predates-console";

/** The time of a list, monotonic milliseconds. */
export type Moment = Pick<ViewContext, "now">;

/** One evidence object for each kind, shared by all rows to save memory. */
const EVIDENCE = Object.fromEntries(EVIDENCE_KINDS.map((kind) => [kind, { kind }])) as Record<
  Evidence["kind"],
  Pick<Evidence, "kind">
>;

interface RowSource extends Pick<LockRow, "states" | "assessment" | "claims" | "uneven"> {
  readonly proof: Proof;
  readonly facts: LockFacts;
  /** The row that this one replaces. */
  readonly before?: LockRow | undefined;
}

/**
 * One listed lock: what lists filter and sort it by, and what its next reading is compared with. It combines the key on
 * each node (`states`), the library's layout (`recognition`), what the nodes' votes add up to (`verdict`), and the
 * status and issue that follow (`assessment`). The API's `LockState` is made from it only when the lock is on a page.
 *
 * What lists sort by never changes in a row, so a sorted list finds an old row by its sort key. Each lock is one flat
 * object, since there may be a hundred thousand.
 */
export class LockRow implements Searched<Moment>, Proof {
  readonly resource: string;
  /** The lock's family when the row was made; `Families.find` gives the current one. */
  readonly family: string;
  readonly states: readonly NodeKeyState[];
  readonly recognition: Recognition | null;
  readonly verdict: LockState["verdict"];
  readonly assessment: Assessment;
  /** What proves that the key is a lock; null for a possible lock. */
  readonly confirmedBy: Confirmation | null;
  /** As `confirmedBy`, but ignoring rules and configured patterns, which can be withdrawn. */
  readonly observedBy: Confirmation | null;
  /** A possible lock without an issue, whose name suggests data and has no lock word. The Locks page folds these. */
  readonly isLikeData: boolean;
  readonly fingerprint: string | null;
  readonly client: HolderClient | null;
  readonly connection: LockFacts["connection"];
  readonly purpose: LockFacts["purpose"];
  readonly votes: number;
  readonly noExpiry: boolean;
  /** How long after `at` others can acquire the lock; null if never, or unknown. */
  readonly freeFromMs: number | null;
  /** Monotonic milliseconds, as all times here. */
  readonly firstSeenAt: number | null;
  /** Too few nodes can be read to tell who holds it, but it had no holder before that. */
  readonly wasNotHeld: boolean;
  readonly renewals: number;
  readonly waiting: Waiting | null;
  /** The count that lists show, see `countWaiting`; null if unknown. */
  readonly shownWaiters: number | null;
  /**
   * The result of `hashLimits` when the row was made. A different result means that the lock must be assessed again.
   */
  readonly limitsHash: number;
  /** What the readings so far prove about where each token's client locks: on a majority, or on one server. */
  readonly claims: readonly PlacementClaim[];
  /** The period during which its token's expiry times were seen to differ between the nodes; null if they do not. */
  readonly uneven: Period | null;
  /** The nodes from which a held lock's keys have gone, and how many more it can lose; null if none have gone. */
  readonly lostVotes: LostVotes | null;
  /** Only an outage keeps a second client from it. */
  readonly isExposed: boolean;
  /** Grows with every change that is sent to pages. */
  version = 0;
  /** False as soon as another row has taken its place. */
  isCurrent = true;
  /**
   * Set when it must be assessed again because something other than its keys changed, such as a rule or its waiters.
   */
  isOutdated = false;
  /** When the last key on any node expires. Unlike the remaining time, it stays the same from one page to the next. */
  readonly endAt: number;
  /** When time alone changes its assessment, other than by the expiry of a key. */
  readonly nextChangeAt: number;
  /** When it was made. */
  readonly at: number;
  /** `endAt` on the nodes that are reachable. */
  readonly #reachableEndAt: number;
  /** The result of `summarizeActivity`, which changes with the reported waiters and with what the holder reports. */
  readonly #activity: number;
  /** The start that its holder reports or its value states, or else `firstSeenAt`. */
  readonly #heldSince: number | null;
  readonly #isRenewing: boolean;
  /** When its holder last reported progress; 0 if it has not. */
  readonly #progressAt: number;
  readonly #predatesConsole: boolean;
  readonly #formerHolders: number;
  /** The states of the nodes, as the bits of `encodeNodeStates`. */
  readonly #membership: number;
  /** The name of the token's client, if this process issued the token itself; otherwise null. */
  readonly #owner: string | null;
  #evidence: readonly Pick<Evidence, "kind">[] | null = null;

  constructor({ states, assessment, claims, uneven, proof, facts, before }: RowSource, context: ViewContext) {
    const { verdict, hold } = facts;
    this.resource = facts.resource;
    this.family = hold.family;
    this.states = states;
    this.recognition = facts.layout;
    this.verdict = verdict.kind;
    this.assessment = assessment;
    this.confirmedBy = proof.confirmedBy;
    this.observedBy = proof.observedBy;
    this.isLikeData =
      proof.confirmedBy === null && assessment.issue === null && isDataName(facts.resource, facts.layout?.id);
    this.fingerprint = verdict.fingerprint;
    this.client = facts.holder?.client ?? null;
    this.#activity = context.clients?.summarizeActivity(this.resource, this.fingerprint, this.client) ?? 0;
    this.#formerHolders = listFormerHolders(facts.holds, facts.now).length;
    this.connection = facts.connection;
    this.purpose = facts.purpose;
    this.votes = verdict.votes;
    this.noExpiry = verdict.noExpiry;
    this.freeFromMs = verdict.freeFromMs;
    this.firstSeenAt = hold.firstSeenAt;
    const statedMs = facts.holder?.heldMs ?? measureStatedAgeMs(facts);
    this.#heldSince = statedMs === null ? hold.firstSeenAt : context.now - statedMs;
    this.wasNotHeld =
      verdict.kind === "possibly_held" &&
      (facts.hasHoldEnded === true || isNewInOutage(facts) || hadNoHolder(before, states));
    // A rewritten key keeps its `firstSeenAt`, but gets a new hold record, which no longer shows that the first scan
    // found it. So the previous row's answer is kept.
    const isSameHold = before !== undefined && before.firstSeenAt === hold.firstSeenAt;
    this.#predatesConsole = isSameHold ? before.#predatesConsole : predatesConsole(facts, context);
    this.renewals = hold.renewals;
    this.waiting = facts.waiting;
    this.shownWaiters = countWaiting(facts, context)?.count ?? null;
    this.limitsHash = hashLimits(hold);
    this.claims = claims;
    this.uneven = uneven;
    this.lostVotes = findLostVotes(facts);
    this.isExposed = proof.confirmedBy !== null && isExposedByRestoring(facts);
    this.at = context.now;
    this.#membership = encodeNodeStates(states, context);
    this.#owner = ownerIn(context, verdict.fingerprint);
    let [endAt, reachableEndAt] = [0, 0];
    for (const { key, silent } of states) {
      if (key === null) continue;
      endAt = Math.max(endAt, earliestEnd(key));
      if (silent === null) reachableEndAt = Math.max(reachableEndAt, earliestEnd(key));
    }
    this.endAt = Number.isFinite(endAt) ? Math.round(endAt) : Number.MAX_SAFE_INTEGER;
    this.#reachableEndAt = reachableEndAt;
    this.#isRenewing = findHolderState(facts)?.renewal === "renewing";
    this.#progressAt = facts.progress?.at ?? 0;
    const lateAt = this.#isRenewing && hold.rhythm !== null ? hold.rhythm.lateAt : Number.POSITIVE_INFINITY;
    this.nextChangeAt = Math.min(assessment.reassessAt, lateAt, findNextHolderExpiry(states, context.now));
  }

  /** A free lock that is only shown because of its issue. */
  get isKeyless(): boolean {
    return this.verdict === "free" && this.states.every(({ key }) => key === null);
  }

  /** A confirmed lock that has been held since before the console's start, although its purpose does not explain that. */
  get isOlderThanConsole(): boolean {
    if (!this.#predatesConsole || this.confirmedBy === null || this.revoked) return false;
    return isHeld(this.verdict) && this.purpose !== "leader" && this.purpose !== "expire";
  }

  /** Its token may name a client of the engine. */
  get isTagged(): boolean {
    return this.states.some(({ key }) => key?.clientTag && key.fingerprint === this.fingerprint);
  }

  /** A client reports that it holds the lock or waits for it. */
  get hasActivity(): boolean {
    return this.#activity > 0;
  }

  /** When it becomes free, or its loss stops being an issue; infinite if never, or unknown. */
  get freeAt(): number {
    return this.assessment.issue?.loss?.until ?? this.at + (this.freeFromMs ?? Number.POSITIVE_INFINITY);
  }

  get status(): LockState["status"] {
    return this.assessment.status;
  }

  get severity(): LockState["severity"] {
    return this.assessment.issue?.severity ?? null;
  }

  get evidence(): readonly Pick<Evidence, "kind">[] {
    this.#evidence ??= listEvidenceKinds(this.assessment, this.votes).map((kind) => EVIDENCE[kind]);
    return this.#evidence;
  }

  get certainty(): Certainty {
    return this.confirmedBy === null ? "possible" : "confirmed";
  }

  get layout(): Recognition | null {
    return this.recognition;
  }

  get holder(): LockState["holder"] {
    const { fingerprint, recognition } = this;
    if (fingerprint === null) return null;
    return {
      fingerprint,
      label: recognition?.holderLabel ?? null,
      shortLabel: recognition?.holderProcess,
      client: this.client,
    };
  }

  get unmaskedLabel(): string | undefined {
    return this.recognition?.unmaskedLabel;
  }

  /** The part of the holder's name that its locks have in common. */
  get holderProcess(): string | null {
    if (this.fingerprint === null || this.recognition === null) return null;
    const { holderLabel, holderProcess = holderLabel } = this.recognition;
    return holderProcess || null;
  }

  /** The holder's name from a confirmed lock's value. It is private: `addHolderDetails` decides who sees it. */
  get holderName(): string | null {
    return this.confirmedBy === null ? null : findHolderName(this.states, this.fingerprint);
  }

  get holderHost(): string | null {
    return this.connection === undefined ? null : hostOf(this.connection.address);
  }

  get revoked(): boolean {
    return this.recognition?.id === REVOKED_LAYOUT_ID;
  }

  hasKeyOn(name: string): boolean {
    const meant = nodeMeant(name, this.states);
    return this.states.some(
      ({ node, key, silent }) => node === meant && silent === null && key !== null && earliestEnd(key) > this.at,
    );
  }

  /**
   * Whether the key on any node belongs to this holder. All nodes are checked, since a token may have only a minority,
   * and Redisson's RedLock has another client on each.
   */
  hasKeyOf(holder: HolderMarks): boolean {
    return this.states.some(({ key }) => key !== null && isKeyOf(key, holder));
  }

  remainingMs({ now }: Moment): number {
    return Math.max(0, this.#reachableEndAt - now);
  }

  ageMs({ now }: Moment): number {
    return Math.max(0, now - (this.#heldSince ?? now));
  }

  /** Whether its holder and waiters are still as in this row. */
  hasSameClients(clients: ClientDirectory): boolean {
    const { resource, fingerprint, client } = this;
    const former = this.assessment.issue?.loss?.client;
    return (
      (!former || former === clients.findById(former.id)) &&
      client === clients.findClient(fingerprint, this.states) &&
      this.#activity === clients.summarizeActivity(resource, fingerprint, client)
    );
  }

  /** Whether a page would show the same for both rows, apart from the remaining time. */
  isShownLike(other: LockRow): boolean {
    return (
      this.confirmedBy === other.confirmedBy &&
      this.verdict === other.verdict &&
      this.fingerprint === other.fingerprint &&
      this.client === other.client &&
      this.connection === other.connection &&
      this.#activity === other.#activity &&
      this.#formerHolders === other.#formerHolders &&
      this.votes === other.votes &&
      this.purpose === other.purpose &&
      this.noExpiry === other.noExpiry &&
      this.recognition?.id === other.recognition?.id &&
      this.recognition?.label === other.recognition?.label &&
      this.recognition?.holderLabel === other.recognition?.holderLabel &&
      this.holderName === other.holderName &&
      this.renewals === other.renewals &&
      this.#isRenewing === other.#isRenewing &&
      Math.abs(this.#progressAt - other.#progressAt) < 1000 &&
      this.firstSeenAt === other.firstSeenAt &&
      this.waiting?.count === other.waiting?.count &&
      this.waiting?.longestMs === other.waiting?.longestMs &&
      isAssessedAlike(this.assessment, other.assessment) &&
      // The lowest bit (a quorum can vote) is ignored: it shows only through the verdict, which is compared above.
      Math.floor(this.#membership / 2) === Math.floor(other.#membership / 2) &&
      this.states.length === other.states.length &&
      this.states.every((state, index) => isReadAlike(state, this.at, other.states[index], other.at))
    );
  }

  /**
   * Whether the lock is certainly as in this row: the same keys, none of which expired since, and the same states of the nodes. When a node's
   * state changes, all locks are judged again, and most of them end here after a few comparisons.
   */
  isUntouched(states: readonly NodeKeyState[], context: ViewContext): boolean {
    if (this.isOutdated || this.nextChangeAt <= context.now) return false;
    if (this.states.length !== states.length || this.#membership !== encodeNodeStates(states, context)) return false;
    if (this.#owner !== ownerIn(context, this.fingerprint)) return false;
    if (context.clients !== undefined && !this.hasSameClients(context.clients)) return false;
    return states.every(({ key, silent }, index) => {
      const known = this.states[index];
      if (known === undefined || known.key !== key || known.silent !== silent) return false;
      if (key === null) return true;
      const end = earliestEnd(key);
      return end > context.now || end <= this.at;
    });
  }
}

export function isKeyOf(key: KeyState, { fingerprints, clientId, process }: HolderMarks): boolean {
  return (
    fingerprints.includes(key.ownFingerprint ?? key.fingerprint ?? "") ||
    key.clientTag?.clientId === clientId ||
    (process !== null && key.recognition?.holderProcess === process)
  );
}

/** Its token was seen being written, and has never had a quorum. */
function isNewInOutage({ holds, isInOutage, verdict }: LockFacts): boolean {
  const { kind, isStartExact, fingerprint } = holds.at(-1)?.record ?? {};
  return isInOutage && kind === "keys" && isStartExact === true && fingerprint === verdict.fingerprint;
}

function hadNoHolder(before: LockRow | undefined, states: readonly NodeKeyState[]): boolean {
  if (before === undefined || isHeld(before.verdict)) return false;
  if (before.verdict === "possibly_held" && !before.wasNotHeld) return false;
  return states.every(({ key }, index) => key === null || key.fingerprint === before.states[index]?.key?.fingerprint);
}

function isAssessedAlike(one: Assessment, other: Assessment): boolean {
  const encode = ({ status, issue, conditions }: Assessment): string =>
    `${status} ${issue?.severity} ${conditions.map(({ kind, explainedBy }) => `${kind} ${explainedBy}`)}`;
  return one === other || encode(one) === encode(other);
}

function ownerIn({ ownerOf }: ViewContext, fingerprint: string | null): string | null {
  return fingerprint === null ? null : (ownerOf?.(fingerprint) ?? null);
}

function isReadAlike(one: NodeKeyState, oneAt: number, other: NodeKeyState | undefined, otherAt: number): boolean {
  if (other === undefined) return false;
  const [first, second] = [readingAt(one, oneAt), readingAt(other, otherAt)];
  if ([first.kind, second.kind].some((kind) => kind === "free" || kind === "unknown"))
    return first.kind === second.kind;
  return one.key?.type === other.key?.type && one.key?.fingerprint === other.key?.fingerprint;
}
