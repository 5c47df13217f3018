import { describeLoss, type Fault, nextSerial } from "@/lib/engine/core";
import { isDenied } from "../connection/denial";
import { MARKER_KEY } from "../scripts/keys";
import type { GuardReply } from "../scripts/votes";
import { performance } from "../timers";
import type { GuardInput, NodeAutoGuard, Route } from "./auto-guard";
import type { Guard } from "./guard";
import type { ServerTime } from "./server-time";

/** Whether the server keeps every vote through a restart: ? not read yet, n not permitted to read, 0 no, 1 yes. */
export type Durability = "?" | "n" | "0" | "1";

/** The last known state of the server. */
export interface ServerIdentity {
  readonly runId: string | null;
  readonly durability: Durability;
}

/** Whether the node's votes count, by its marker. */
export type Standing =
  | { readonly kind: "admitted" }
  /** The marker was not read since the server started, or may not be read. */
  | { readonly kind: "unverified"; readonly reason: string }
  | {
      readonly kind: "quarantined";
      readonly forMs: number;
      readonly reason: string;
      /** It was drained before it restarted, and this process has the receipt that ends the quarantine. */
      readonly isUndrainable: boolean;
    }
  /** An operator has excluded it from votes until he undrains it. */
  | { readonly kind: "drained"; readonly reason: string }
  | { readonly kind: "config_mismatch"; readonly reason: string };

/** Whether `undrain` has an effect. */
export function isUndrainable(standing: Standing): boolean {
  return standing.kind === "drained" || (standing.kind === "quarantined" && standing.isUndrainable);
}

const ADMITTED: Standing = { kind: "admitted" };

const OTHER_MEMBERSHIP =
  "other clients use it with a different node list: if this list is the wrong one, correct it. To change theirs, stop all clients, wait for the longest TTL, and only then end the quarantine (bootstrap)";
const DRAINED = "drained by an operator: undrain it when maintenance is complete";
/** A check that was in flight while the node was drained still replies `admitted`, but two in a row do not. */
const CHECKS_TO_BE_SURE = 2;
const UNVERIFIED = "checking whether it kept its locks";

/** How often the marker of a voting node is checked, milliseconds. Votes check it as well, but do not return the ttls of other clients. */
const CHECK_EVERY_MS = 10_000;

/** Time limit of a check on the server, milliseconds. Without one a quarantine would seem to be over after the clock was set forward. */
export const CHECK_WITHIN_MS = 1000;

/** The input of a script that checks only its deadline. */
export function unguardedInput(notAfter: number): GuardInput {
  return { keys: [], args: [notAfter, "off"] };
}

/** The restart guard of one node: its last known state, and the keys and arguments that each vote needs. */
export class NodeGuard {
  /** Set in the mode auto, in which the node's standing is always `admitted`. */
  readonly auto: NodeAutoGuard | undefined;
  readonly #guard: Guard;
  readonly #time: ServerTime;
  readonly #identity: () => ServerIdentity;
  #admission: GuardReply | null = null;
  /** Of the server that replied with `#admission`. */
  #runId: string | null = null;
  /** Monotonic. */
  #learntAt = 0;
  /** When an operator's last change of the guard was answered, monotonic. */
  #changedAt = 0;
  /** Why the marker could not be read, with the next step. */
  refusal: string | null = null;
  /** Of the last drain by this process, until it is undone. */
  #receipt: string | null = null;
  /** Monotonic. */
  #receiptAt = 0;
  #hasVoted = false;
  /** Checks in a row that replied `admitted`. */
  #admittedChecks = 0;
  #directRunId: string | null = null;

  constructor(guard: Guard, time: ServerTime, identity: () => ServerIdentity, auto?: NodeAutoGuard) {
    this.auto = auto;
    this.#guard = guard;
    this.#time = time;
    this.#identity = identity;
  }

  get isFull(): boolean {
    return this.#guard.isFull;
  }

  /** No vote is requested of the node. */
  get isReadOnly(): boolean {
    return this.#guard.isReadOnly;
  }

  /** The keys and arguments after those of the verb. @param notAfter latest execution, see `notAfter()`; 0 = no limit */
  words(notAfter = 0, serial = nextSerial(), route: Route = "proxied"): GuardInput {
    if (!this.isFull) return this.auto?.input(notAfter, serial, route) ?? unguardedInput(notAfter);
    const mode = route === "direct" ? "connection" : this.#guard.mode;
    const { configHash, knownTtlMs } = this.#guard;
    const { runId, durability } = this.#identity();
    return { keys: [MARKER_KEY], args: [notAfter, mode, runId ?? "", configHash, knownTtlMs, durability] };
  }

  /** `limitMs` from now on the server's clock; 0 before that was read. */
  notAfter(limitMs: number): number {
    return this.#time.deadline(performance.now(), limitMs);
  }

  /** To be called for each new connection of the votes. @param runId of its server; null behind a proxy, where the server can change */
  connected(runId: string | null): void {
    this.#directRunId = runId;
  }

  /** As `words`, for votes: on a direct connection the script need not read the run_id again. */
  wordsOfVote(notAfter: number, serial?: number): GuardInput {
    const isDirect = this.#directRunId !== null && this.#directRunId === this.#identity().runId;
    return this.words(notAfter, serial, isDirect ? "direct" : "proxied");
  }

  /** For a bootstrap: the ttls of earlier locks no longer matter. */
  forgetTtls(): void {
    this.#guard.forgetTtls();
  }

  /** A lock with this ttl was granted here, or may have been. */
  noteTtl(ttlMs: number): void {
    if (this.isFull) this.#guard.noteTtl(ttlMs);
  }

  /** The node has voted, so it is admitted and no longer drained. @param sentAt when the vote was requested, monotonic */
  voted(sentAt: number): void {
    this.#hasVoted = true;
    if (sentAt > this.#receiptAt) this.#receipt = null;
  }

  /** Whether the marker has to be checked: there was no vote since the last call, or the longest ttl may have become known too late. */
  isCheckDue(): boolean {
    const hasVoted = this.#hasVoted;
    this.#hasVoted = false;
    const everyMs = Math.min(CHECK_EVERY_MS, this.#guard.quarantineMs / 4);
    return !hasVoted || this.standing().kind !== "admitted" || performance.now() - this.#learntAt >= everyMs;
  }

  /** Whether it is in a quarantine that was reported before this moment, monotonic. */
  isQuarantinedSince(at: number): boolean {
    return this.#learntAt < at && this.standing().kind === "quarantined";
  }

  /** As `learn`, for the reply to a change by an operator. */
  learnChange(admission: GuardReply): Fault {
    this.#changedAt = performance.now();
    return this.learn(admission);
  }

  /**
   * As `learn`, for a check. It has a connection of its own, so its reply may come after that of a later change, and say how the node was before it.
   *
   * @param sentAt when the check was sent, monotonic
   * @returns whether the reply counts
   */
  learnCheck(admission: GuardReply, sentAt: number): boolean {
    if (sentAt < this.#changedAt) return false;
    this.learn(admission);
    return true;
  }

  /** Stores the reply of the guard script. @returns it as a fault */
  learn(admission: GuardReply): Fault {
    if (admission.word === "stale") {
      return { kind: "error", reason: "stale: the request arrived after its timeout and was ignored" };
    }
    if (!this.isFull) return { kind: "error", reason: DRAINED };
    this.#admission = admission;
    this.#runId = this.#identity().runId;
    this.refusal = null;
    this.#learntAt = performance.now();
    this.#guard.learnTtl(admission.longestTtlMs);
    this.#admittedChecks = admission.word === "admitted" ? this.#admittedChecks + 1 : 0;
    // The node votes again, so a later restart could lose votes that the receipt does not cover.
    if (this.#admittedChecks >= CHECKS_TO_BE_SURE) this.#receipt = null;
    const standing = this.standing();
    switch (standing.kind) {
      case "quarantined":
        return { kind: "quarantined", forMs: standing.forMs, reason: standing.reason };
      case "config_mismatch":
        return { kind: "error", reason: standing.reason };
      case "unverified":
      case "drained":
        return { kind: "error", reason: standing.reason };
      case "admitted":
        return { kind: "error", reason: UNVERIFIED };
      default:
        return standing satisfies never;
    }
  }

  /** Stores the receipt of a drain. */
  keepReceipt(receipt: string): void {
    this.#receipt = receipt;
    this.#receiptAt = performance.now();
    this.#admittedChecks = 0;
  }

  /** Returns the receipt once: used twice it would admit a node that has voted in between. */
  takeReceipt(): string | null {
    const receipt = this.#receipt;
    this.#receipt = null;
    return receipt;
  }

  /** The marker could not be read. @param message of the server */
  noteRefusal(message: string): void {
    const lacks = /unknown.* command|not allowed|run_id/i.test(message);
    const denied = isDenied(message) ? ": grant the user +info and +time, and the keys ~redlock:{guard}:*" : null;
    const nextStep = denied ?? (lacks ? ": it needs a server with run_id in INFO, and INFO and TIME in scripts" : "");
    this.refusal = `the restart guard cannot check it (${message})${nextStep}`;
  }

  /** By the last check. The remaining time of a quarantine runs down. */
  standing(): Standing {
    const known = this.#admission;
    if (!this.isFull) return ADMITTED;
    if (known === null || known.word === "unverified" || this.#runId !== this.#identity().runId) {
      return { kind: "unverified", reason: this.refusal ?? UNVERIFIED };
    }
    if (known.word === "config") return { kind: "config_mismatch", reason: OTHER_MEMBERSHIP };
    if (known.word === "drained") return { kind: "drained", reason: DRAINED };
    if (known.word !== "quarantined") return ADMITTED;
    const forMs = Math.round(known.number - (performance.now() - this.#learntAt));
    if (forMs <= 0) return ADMITTED;
    const isUndrainable = known.text === "drained" && this.#receipt !== null;
    return { kind: "quarantined", forMs, reason: describeLoss(known.text), isUndrainable };
  }
}
