import type { ReleaseRequest, Token } from "@/lib/engine/core";
import type { Reply, Send } from "../connection/connection";
import { keyArgument } from "../connection/key-bytes";
import { RELEASE, RELEASE_QUEUED } from "../lua/scripts.generated";
import { queueKeys } from "../scripts/keys";
import { runScript } from "../scripts/script";
import { clearTimeout, performance, setTimeout } from "../timers";

/** Above this, the entry whose keys expire first is removed. */
const ENTRIES_MAX = 1000;

/** Pauses between repeats of a release whose acquire may still be executed, milliseconds. The last one is used again and again. */
const REPEAT_AFTER_MS = [100, 400, 1600, 5000];

/** How much longer than its ttl a lost acquire is remembered: a hung server may execute it later. */
const DOUBT_MS = 60_000;

/** Owners that are remembered whose acquire was not sent. */
const UNSENT_MAX = 1000;

interface Entry {
  readonly resources: readonly string[];
  readonly token: Token;
  readonly queue: ReleaseRequest["queue"];
  /** Monotonic. The keys have expired by then. */
  readonly expiresAt: number;
  repeats: number;
  /** Monotonic; null = when the connection is open again. */
  dueAt: number | null;
  isInFlight: boolean;
}

/**
 * confirmed: the keys do not hold the token. failed: the server refused (MISCONF, BUSY). cut_off: not sent, or the connection closed before the
 * reply.
 */
export type ReleaseResult = "confirmed" | "failed" | "cut_off";

export function releaseResultOf(reply: Reply): ReleaseResult {
  if (reply.kind === "answer") return "confirmed";
  return reply.kind === "error" ? "failed" : "cut_off";
}

type Release = Pick<ReleaseRequest, "resources" | "token" | "queue">;
type SendRelease = (release: Release) => Promise<ReleaseResult>;

/** Sends a release, of a fair lock if it has a queue. @param command EVAL where a second command with the source would come too late */
export function sendRelease(send: Send, release: Release, command: "EVALSHA" | "EVAL" = "EVALSHA"): Promise<Reply> {
  const { resources, token, queue } = release;
  const script = queue === undefined ? RELEASE : RELEASE_QUEUED;
  const keys = resources.flatMap((name) => [keyArgument(name), ...(queue === undefined ? [] : queueKeys(name))]);
  const args = queue === undefined ? [token] : [token, queue.waiter, queue.round];
  if (command === "EVALSHA") return runScript(send, script, { keys, args });
  return send(command, script.source, keys.length, ...keys, ...args);
}

/**
 * Releases that one node has not confirmed yet.
 *
 * They are repeated when the connection is open again, before any other command. One confirmation is enough, unless the acquire of the same token was
 * *lost*: sent on an earlier connection that closed before the reply. A hung server may execute that acquire after the release, since commands on two
 * connections have no order. So the release is repeated for a while.
 */
export class CleanUp {
  readonly #entries = new Map<string, Entry>();
  /** Owners of lost acquires, and until when these may still be executed (monotonic). */
  readonly #doubts = new Map<string, number>();
  /**
   * Owners whose acquire was not sent to this node, the latest ones. Their releases need no repeat. While a node is unreachable every attempt ends in
   * such a release, and they would crowd out the releases that matter.
   */
  readonly #unsent = new Set<string>();
  readonly #send: SendRelease;
  #timer: NodeJS.Timeout | null = null;
  /** Monotonic. */
  #timerAt = Number.POSITIVE_INFINITY;

  /** @param send used for repeats on the open connection */
  constructor(send: SendRelease) {
    this.#send = send;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** An acquire or heal was sent, and its connection closed before the reply. @param owner its token, or the waiter of a fair lock */
  doubt(owner: string, ttlMs: number): void {
    const now = performance.now();
    for (const [known, until] of this.#doubts) {
      if (until >= now && this.#doubts.size < ENTRIES_MAX) break;
      this.#doubts.delete(known);
    }
    this.#doubts.set(owner, now + ttlMs + DOUBT_MS);
  }

  /** The first acquire of this owner was not sent. */
  noteUnsent(owner: string): void {
    this.#unsent.add(owner);
    const [oldest] = this.#unsent;
    if (this.#unsent.size > UNSENT_MAX && oldest !== undefined) this.#unsent.delete(oldest);
  }

  noteSent(owner: string): void {
    if (this.#unsent.size > 0) this.#unsent.delete(owner);
  }

  /** Stores a release if it has to be repeated. @param result of the first try */
  add(request: ReleaseRequest, result: ReleaseResult): void {
    if (result === "confirmed" && this.#doubts.size === 0) return;
    const { resources, token, keepTryingForMs, queue } = request;
    const isDone = result === "confirmed" && !this.#doubts.has(ownerOf(request));
    const isNeedless = result === "cut_off" && this.#unsent.has(ownerOf(request));
    if (isDone || isNeedless || keepTryingForMs <= 0) return;
    this.#makeRoom();
    const expiresAt = performance.now() + keepTryingForMs;
    const entry: Entry = { resources, token, queue, expiresAt, repeats: 0, dueAt: null, isInFlight: false };
    this.#entries.set(JSON.stringify([token, ...resources]), entry);
    if (result !== "cut_off") this.#postpone(entry);
  }

  /** Repeats everything on a new connection. The commands are sent before this returns. */
  repeatAll(send: Send): void {
    // By EVAL: a restarted server does not know the script, and a second command would come after the next acquire.
    const repeat: SendRelease = async (release) => releaseResultOf(await sendRelease(send, release, "EVAL"));
    for (const [key, entry] of this.#unexpired()) void this.#repeat(key, entry, repeat);
  }

  /** Repeats the releases that waited for a connection. */
  repeatWaiting(): void {
    for (const [key, entry] of this.#unexpired()) if (entry.dueAt === null) void this.#repeat(key, entry, this.#send);
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#timerAt = Number.POSITIVE_INFINITY;
    this.#entries.clear();
    this.#doubts.clear();
  }

  async #repeat(key: string, entry: Entry, send: SendRelease): Promise<void> {
    if (entry.isInFlight) return;
    entry.dueAt = null;
    entry.isInFlight = true;
    const result = await send(entry);
    entry.isInFlight = false;
    if (this.#entries.get(key) !== entry) return;
    if (result === "confirmed" && !this.#doubts.has(ownerOf(entry))) this.#entries.delete(key);
    else if (result !== "cut_off") this.#postpone(entry);
  }

  #postpone(entry: Entry): void {
    const dueAt = performance.now() + (REPEAT_AFTER_MS[Math.min(entry.repeats, REPEAT_AFTER_MS.length - 1)] ?? 0);
    entry.dueAt = dueAt;
    entry.repeats += 1;
    if (dueAt < this.#timerAt) this.#setTimer();
  }

  #setTimer(): void {
    const due = [...this.#entries.values()].flatMap((entry) => entry.dueAt ?? []);
    if (due.length === 0) return;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timerAt = Math.min(...due);
    const delayMs = Math.max(1, this.#timerAt - performance.now());
    this.#timer = setTimeout(() => this.#repeatDue(), delayMs);
    this.#timer.unref();
  }

  #repeatDue(): void {
    this.#timer = null;
    this.#timerAt = Number.POSITIVE_INFINITY;
    const now = performance.now();
    for (const [key, entry] of this.#unexpired()) {
      if (entry.dueAt !== null && entry.dueAt <= now) void this.#repeat(key, entry, this.#send);
    }
    this.#setTimer();
  }

  /** Removes the entries whose keys have expired. @returns the others */
  #unexpired(): readonly [string, Entry][] {
    const now = performance.now();
    for (const [key, entry] of this.#entries) {
      if (entry.expiresAt > now) continue;
      this.#entries.delete(key);
      this.#doubts.delete(ownerOf(entry));
    }
    return [...this.#entries];
  }

  #makeRoom(): void {
    if (this.#entries.size < ENTRIES_MAX) return;
    const all = this.#unexpired();
    if (all.length < ENTRIES_MAX) return;
    const first = all.reduce((a, b) => (b[1].expiresAt < a[1].expiresAt ? b : a));
    this.#entries.delete(first[0]);
  }
}

/** Each plain acquire has its own token. The acquires of a fair waiter replace each other's keys, so the waiter is the owner. */
function ownerOf({ token, queue }: Pick<ReleaseRequest, "token" | "queue">): string {
  return queue?.waiter ?? token;
}
