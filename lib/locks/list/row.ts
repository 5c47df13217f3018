import {
  type Certainty,
  type Confirmation,
  type Evidence,
  type HolderClient,
  isProblem,
  type LockState,
  nodeMeant,
  SEVERITY,
  type Searched,
} from "@/lib/contract";
import type { Verdict } from "@/lib/engine/core";
import { REVOKED_LAYOUT_ID, type Recognition } from "@/lib/masters/layouts";
import type { ClientDirectory } from "../clients/directory";
import type { Proof } from "../confirmations";
import { membershipOf, type ViewContext } from "../context";
import { earliestEnd, type NodeKeyState } from "../mirror/key-state";
import { withoutFigures } from "../mirror/scan-reasons";
import type { ResourceFacts } from "../timeline/history";
import type { Claim } from "../verdict/claims";
import type { Period } from "../verdict/compare";
import { readingAt } from "../verdict/view";

/** The time of a list: monotonic and wall clock, milliseconds. */
export type Moment = Pick<ViewContext, "now" | "readAt">;

/** What a row is made of. */
export interface RowSource
  extends Pick<
    LockRow,
    "resource" | "states" | "recognition" | "evidence" | "moreAt" | "claims" | "promised" | "uneven"
  > {
  readonly proof: Proof;
  readonly verdict: Verdict;
  readonly facts: Pick<ResourceFacts, "firstSeenAt" | "renewals">;
}

/**
 * One listed lock: what lists filter and sort it by, and what its next reading is compared with. Its `LockState` is made only when it is on a page.
 *
 * It is valid until `nextChangeAt`, when a key expires or there is more evidence; then another row takes its place. What lists sort by never
 * changes in a row, so a sorted list finds an old one by its sort key. One object for each lock, since there may be a hundred thousand.
 */
export class LockRow implements Searched<Moment>, Proof {
  readonly resource: string;
  readonly states: readonly NodeKeyState[];
  readonly recognition: Recognition | null;
  readonly verdict: LockState["verdict"];
  readonly confirmedBy: Confirmation | null;
  readonly observedBy: Confirmation | null;
  readonly severity: number;
  readonly fingerprint: string | null;
  readonly client: HolderClient | null;
  readonly votes: number;
  readonly noExpiry: boolean;
  readonly freeFromMs: number | null;
  readonly firstSeenAt: number | null;
  readonly renewals: number;
  readonly evidence: readonly Pick<Evidence, "kind">[];
  readonly claims: readonly Claim[];
  /** See `promisedBy`. */
  readonly promised: readonly NodeKeyState[];
  /** When the expiries of its token were read to lie apart; null when they do not. */
  readonly uneven: Period | null;
  /** When time alone will add to the evidence, monotonic milliseconds. Brought forward when usual durations have changed. */
  moreAt: number;
  /** Grows with every change that is sent to pages. */
  version = 0;
  /** False as soon as another row has taken its place. */
  isCurrent = true;
  /** End of the last key on any node, monotonic milliseconds: unlike the remaining time it is the same on the next page. */
  readonly endAt: number;
  readonly nextChangeAt: number;
  readonly isProblem: boolean;
  /** When it was made, monotonic milliseconds. */
  readonly at: number;
  /** The row of the last reading, itself unless only time has passed since. */
  readonly asRead: LockRow;
  /** `endAt` on the nodes that are reachable. */
  readonly #heardEndAt: number;
  readonly #activity: number;
  readonly #membership: number;
  /** Whose the token is, as far as this process knows itself. */
  readonly #owner: string | null;

  /** @param asRead left out for the row of a reading */
  constructor(source: RowSource, context: ViewContext, asRead?: LockRow) {
    const { states, verdict, moreAt } = source;
    const { now } = context;
    this.resource = source.resource;
    this.states = states;
    this.recognition = source.recognition;
    this.verdict = verdict.kind;
    this.confirmedBy = source.proof.confirmedBy;
    this.observedBy = source.proof.observedBy;
    this.severity = SEVERITY.indexOf(verdict.kind);
    this.fingerprint = verdict.fingerprint;
    this.client = context.clients?.findClient(verdict.fingerprint, states) ?? null;
    this.#activity = context.clients?.summarizeActivity(this.resource, this.fingerprint, this.client) ?? 0;
    this.votes = verdict.votes;
    this.noExpiry = verdict.noExpiry;
    this.freeFromMs = verdict.freeFromMs;
    this.firstSeenAt = source.facts.firstSeenAt;
    this.renewals = source.facts.renewals;
    this.evidence = source.evidence;
    this.claims = source.claims;
    this.promised = source.promised;
    this.uneven = source.uneven;
    this.moreAt = moreAt;
    this.asRead = asRead ?? this;
    this.at = now;
    this.#membership = membershipOf(states, context);
    this.#owner = ownerIn(context, verdict.fingerprint);
    let [endAt, heardEndAt, nextChangeAt] = [0, 0, moreAt];
    for (const { key, silent } of states) {
      if (key === null) continue;
      const end = earliestEnd(key);
      endAt = Math.max(endAt, end);
      if (silent === null) heardEndAt = Math.max(heardEndAt, end);
      if (end > now) nextChangeAt = Math.min(nextChangeAt, end);
    }
    this.endAt = Number.isFinite(endAt) ? Math.round(endAt) : Number.MAX_SAFE_INTEGER;
    this.#heardEndAt = heardEndAt;
    this.nextChangeAt = nextChangeAt;
    this.isProblem = isProblem(this);
  }

  get certainty(): Certainty {
    return this.confirmedBy === null ? "possible" : "confirmed";
  }

  get nodes(): readonly NodeKeyState[] {
    return this.states;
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

  /** The part of the holder's name that its locks have in common. */
  get holderProcess(): string | null {
    if (this.fingerprint === null || this.recognition === null) return null;
    const { holderLabel, holderProcess = holderLabel } = this.recognition;
    return holderProcess || null;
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

  remainingMs({ now }: Moment): number {
    return Math.max(0, this.#heardEndAt - now);
  }

  seenForMs({ readAt }: Moment): number {
    return this.firstSeenAt === null ? 0 : Math.max(0, readAt - this.firstSeenAt);
  }

  /** Whether its holder and waiters are still as in this row. */
  hasSameClients(clients: ClientDirectory): boolean {
    const { resource, fingerprint, client } = this;
    return (
      client === clients.findClient(fingerprint, this.states) &&
      this.#activity === clients.summarizeActivity(resource, fingerprint, client)
    );
  }

  /** Whether a page would show both alike but for the countdown. */
  isShownLike(other: LockRow): boolean {
    return (
      this.confirmedBy === other.confirmedBy &&
      this.verdict === other.verdict &&
      this.fingerprint === other.fingerprint &&
      this.client === other.client &&
      this.#activity === other.#activity &&
      this.votes === other.votes &&
      this.noExpiry === other.noExpiry &&
      this.recognition?.id === other.recognition?.id &&
      this.recognition?.label === other.recognition?.label &&
      this.recognition?.holderLabel === other.recognition?.holderLabel &&
      this.renewals === other.renewals &&
      this.firstSeenAt === other.firstSeenAt &&
      kindsOf(this) === kindsOf(other) &&
      // Without the first bit, which only the verdict rests on.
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
    if (this.states.length !== states.length || this.#membership !== membershipOf(states, context)) return false;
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

/** Kinds of evidence, one after another. */
export function kindsOf({ evidence }: Pick<LockRow, "evidence">): string {
  return evidence.length === 0 ? "" : evidence.map(({ kind }) => kind).join();
}

function ownerIn({ ownerOf }: ViewContext, fingerprint: string | null): string | null {
  return fingerprint === null ? null : (ownerOf?.(fingerprint) ?? null);
}

function isReadAlike(one: NodeKeyState, oneAt: number, other: NodeKeyState | undefined, otherAt: number): boolean {
  if (other === undefined) return false;
  const [first, second] = [readingAt(one, oneAt), readingAt(other, otherAt)];
  if (first.kind === "unknown" || second.kind === "unknown") {
    return withoutFigures(one.silent) === withoutFigures(other.silent);
  }
  if (first.kind === "free" || second.kind === "free") return first.kind === second.kind;
  return one.key?.type === other.key?.type && one.key?.fingerprint === other.key?.fingerprint;
}
