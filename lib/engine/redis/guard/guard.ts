import { createHash } from "node:crypto";
import { quarantineFor } from "@/lib/engine/core";
import { BEHIND_SENTINELS, type NodeEndpoint, parseNodeUrl } from "../connection/node-url";
import { REPLY_COUNTS_MS } from "../connection/sentinels";

/**
 * How a node is checked for lost votes. auto: see `core/grant.ts`. full: marker and run_id in every vote. connection: the run_id once per connection, which is cheaper but wrong
 * behind a proxy that changes the server. off: not at all.
 */
export type GuardMode = "auto" | "full" | "connection" | "off";

export interface GuardOptions {
  readonly mode: GuardMode;
  /** Longest ttl of any client, milliseconds. */
  readonly maxTtlMs: number;
  /** All masters as every client names them, see `membersOf`. In any order. */
  readonly members: readonly string[];
  /** Nothing is written to the nodes. */
  readonly isReadOnly?: boolean;
}

const HASH_DIGITS = 16;

/**
 * The restart guard: what the nodes that vote together share. Each node has a marker key, see `lua/includes/guard.lua`.
 *
 * A master without a marker may be new or may have lost everything, and nothing can show which. So it is quarantined until every lock that it may
 * have forgotten has ended: the longest ttl, with drift. Clients that do not use the guard are not kept from voting twice.
 */
export class Guard {
  readonly mode: GuardMode;
  /** Whether a quarantined node has no vote at all, as in the modes full and connection. */
  readonly isFull: boolean;
  /**
   * Hash of the members. Two clients with different lists of masters could hold one lock, so the node refuses one of them. Addresses are used, not
   * labels, which may differ.
   */
  readonly configHash: string;
  readonly maxTtlMs: number;
  readonly isReadOnly: boolean;
  /** For how long a former master may get votes beside the one that replaced it, milliseconds. */
  readonly #overlapMs: number;
  #knownTtlMs: number;

  constructor({ mode, maxTtlMs, members, isReadOnly = false }: GuardOptions) {
    this.mode = mode;
    this.isFull = isFullMode(mode);
    this.isReadOnly = isReadOnly;
    this.maxTtlMs = maxTtlMs;
    this.#overlapMs = members.some((member) => member.startsWith(BEHIND_SENTINELS)) ? REPLY_COUNTS_MS : 0;
    this.#knownTtlMs = maxTtlMs + this.#overlapMs;
    const text = JSON.stringify([members.length, ...members.map(memberName).sort()]);
    this.configHash = createHash("sha256").update(text).digest("hex").slice(0, HASH_DIGITS);
  }

  /** Longest ttl that a lock may have now, as far as is known, milliseconds. */
  get knownTtlMs(): number {
    return this.#knownTtlMs;
  }

  /** How long a node that may have lost votes is quarantined, milliseconds; 0 unless `isFull`. */
  get quarantineMs(): number {
    return this.isFull ? quarantineFor(this.#knownTtlMs) : 0;
  }

  /** A lock with this ttl was granted, or may have been. */
  noteTtl(ttlMs: number): void {
    this.learnTtl(ttlMs + this.#overlapMs);
  }

  /** A node has this as longest ttl. */
  learnTtl(ttlMs: number): void {
    this.#knownTtlMs = Math.max(this.#knownTtlMs, ttlMs);
  }

  /** An operator has confirmed that no lock is held, so longer ttls of the past no longer matter. */
  forgetTtls(): void {
    this.#knownTtlMs = this.maxTtlMs + this.#overlapMs;
  }
}

export function isFullMode(mode: GuardMode): boolean {
  return mode === "full" || mode === "connection";
}

/** For masters without a restart guard. */
export function noGuard(): Guard {
  return new Guard({ mode: "off", maxTtlMs: 0, members: [] });
}

/** `GuardOptions.members` for these URLs. @throws RangeError as `parseNodeUrl` */
export function membersOf(urls: readonly string[]): readonly string[] {
  return urls.map((url) => memberOf(parseNodeUrl(url)));
}

/** One of `GuardOptions.members`. */
export function memberOf({ place, database }: Pick<NodeEndpoint, "place" | "database">): string {
  return database === 0 ? place : `${place}/${database}`;
}

/** ioredis uses `localhost` by default, other clients 127.0.0.1. */
function memberName(member: string): string {
  return member.toLowerCase().replace(/^localhost(?=[:/]|$)/, "127.0.0.1");
}
