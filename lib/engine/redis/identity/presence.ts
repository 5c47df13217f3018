import { randomUUID } from "node:crypto";
import type { LateRelease } from "@/lib/engine/core";
import { inBackground } from "../background";
import { hasAnswered } from "../connection/connection-reason";
import { isDenied } from "../connection/denial";
import { WRITE_CLIENT } from "../lua/scripts.generated";
import { clearInterval, performance, setImmediate, setInterval, wallNow } from "../timers";
import type { IdentityHost } from "./host";
import type { ProcessClient } from "./process-client";
import {
  type ClientRecord,
  type ClientRequest,
  clientChannel,
  INDEX_KEY,
  parseRequest,
  ROLL_CALL_CHANNEL,
  recordKey,
  replyChannel,
} from "./protocol";

/** A client that uses locks writes its record at this interval. */
const REFRESH_MS = 60_000;

/** Added to a lock's TTL for that of the record. */
export const RECORD_MARGIN_MS = 5 * REFRESH_MS;

/** A TTL up to this is covered before the request. A longer one is covered only from its grant to its release, which costs two more writes. */
export const SHORT_TTL_MS_MAX = 10 * REFRESH_MS;

/** A first subscription is given up after this many lost handshakes. */
const LOSSES_MAX = 2;

const RETRY_TICKS_MAX = 8;

const LATE_RELEASE_KEPT_MS = 90_000;

/** Every reply to the roll call repeats them. */
const LATE_RELEASES_MAX = 100;

/** Each command without a console has a reply channel of its own. */
const CONSOLES_MAX = 8;

type Release = Omit<LateRelease, "nodes">;

/** The clients of this process that are announced on one node. */
export class Presences {
  readonly host: IdentityHost;
  readonly #byClient = new Map<ProcessClient, Presence>();
  #isClosed = false;

  constructor(host: IdentityHost) {
    this.host = host;
  }

  /** Makes the client's record outlive a lock that is about to be requested, as far as `SHORT_TTL_MS_MAX`. Usually sends nothing. */
  cover(client: ProcessClient, ttlMs: number): void {
    this.#find(client)?.cover(Math.min(ttlMs, SHORT_TTL_MS_MAX));
  }

  /** The same for a lock that the client has. A long one must be known to `ProcessClient.addLongLock`. */
  coverHeld(client: ProcessClient, ttlMs: number): void {
    this.#find(client)?.cover(ttlMs);
  }

  #find(client: ProcessClient): Presence | null {
    return this.#isClosed ? null : (this.#byClient.get(client) ?? this.#add(client));
  }

  /** Also announces a client whose record has expired since its last lock. */
  recordLateRelease(client: ProcessClient, release: Release): void {
    this.cover(client, 1);
    this.#byClient.get(client)?.recordLateRelease(release);
  }

  /** After a reconnect or flush: the server may have lost the records. */
  restore(): void {
    for (const presence of this.#byClient.values()) presence.restore();
  }

  /** Withdraws all clients. Their next lock announces them again. */
  async withdraw(): Promise<void> {
    await Promise.all([...this.#byClient.values()].map((presence) => presence.close()));
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.withdraw();
  }

  #add(client: ProcessClient): Presence {
    const presence = inBackground(() => new Presence(this.host, client, () => this.#byClient.delete(client)));
    this.#byClient.set(client, presence);
    return presence;
  }
}

/** One client's record and subscription on one node. It ends after the record has expired. */
export class Presence {
  readonly host: IdentityHost;
  readonly #client: ProcessClient;
  readonly #onEnd: () => void;
  readonly #timer = setInterval(() => this.#tick(), REFRESH_MS).unref();
  /** Locks up to this TTL need no write until the next tick, so that an acquire does not even read the clock. */
  #coveredTtlMs = 0;
  #expiresAt = 0;
  #subscription: ClientRecord["subscription"] = "pending";
  #runId: string | null = null;
  #unsubscribes: (() => void)[] = [];
  readonly #lateReleases: (Release & { readonly at: number })[] = [];
  /** The `replyTo` of the consoles that asked last, oldest first. */
  readonly #consoles = new Set<string>();
  #hasUntoldLoss = false;
  #refusals = 0;
  #retryInTicks = 0;
  #hasEnded = false;
  #hasWriteFailed = false;

  constructor(host: IdentityHost, client: ProcessClient, onEnd: () => void) {
    this.host = host;
    this.#client = client;
    this.#onEnd = onEnd;
    client.presences.add(this);
  }

  cover(ttlMs: number): void {
    if (ttlMs <= this.#coveredTtlMs) return;
    this.#coveredTtlMs = ttlMs + REFRESH_MS;
    this.#keepUntil(performance.now() + ttlMs + RECORD_MARGIN_MS);
    void inBackground(() => this.announce());
  }

  /** After the release of a long lock. @param ttlMsMax see `ProcessClient.findRecordTtlMax` */
  shorten(ttlMsMax: number): void {
    if (this.#expiresAt - performance.now() <= ttlMsMax + REFRESH_MS) return;
    this.#coveredTtlMs = 0;
    void inBackground(() => this.#write(null));
  }

  recordLateRelease(release: Release): void {
    const at = performance.now() - (release.releasedMsAgo ?? 0);
    if (this.#lateReleases.push({ ...release, at }) > LATE_RELEASES_MAX) this.#lateReleases.shift();
    if (!release.isLoss || this.#hasUntoldLoss) return;
    this.#hasUntoldLoss = true;
    queueMicrotask(() => this.#tellLosses());
  }

  /** Reports without a request, since a holder that has lost its lock may exit before the next roll call. */
  #tellLosses(): void {
    if (!this.#hasUntoldLoss) return;
    this.#hasUntoldLoss = false;
    for (const replyTo of this.#consoles) this.#answer({ kind: "report", id: randomUUID(), replyTo });
  }

  listLateReleases(): (Release & { readonly releasedMsAgo: number })[] {
    const now = performance.now();
    return this.#lateReleases
      .filter(({ at }) => now - at <= LATE_RELEASE_KEPT_MS)
      .map(({ at, ...release }) => ({ ...release, releasedMsAgo: Math.round(now - at) }));
  }

  /** A server that dies drops handshakes just as a proxy without subscriptions does, so its return is a reason to try again. */
  restore(): void {
    if (this.#subscription === "unavailable") this.#retryInTicks = 0;
    void this.announce();
  }

  /** Subscribes only after the reply, so that the first vote does not share its time with a new connection. */
  async announce(): Promise<void> {
    if (await this.#write(null)) setImmediate(() => this.#subscribe());
  }

  async close(): Promise<void> {
    this.#tellLosses();
    const siblings = this.#findSiblings();
    for (const sibling of siblings) sibling.#keepUntil(this.#expiresAt);
    const writing = siblings.length === 0 && this.#write(wallNow());
    this.#end();
    await writing;
  }

  #keepUntil(time: number): void {
    this.#expiresAt = Math.max(this.#expiresAt, time);
  }

  /** Those that write the same record, for `Redlock` instances that do not share their nodes. */
  #findSiblings(): Presence[] {
    const { database, keyPrefix } = this.host;
    const server = this.host.server();
    return [...this.#client.presences].filter(
      ({ host }) =>
        host !== this.host && host.database === database && host.keyPrefix === keyPrefix && host.server() === server,
    );
  }

  /** @returns whether the server responded and permits the record */
  async #write(closedAt: number | null): Promise<boolean> {
    const ttlMsMax = this.#client.findRecordTtlMax();
    this.#expiresAt = Math.min(this.#expiresAt, performance.now() + ttlMsMax);
    const ttlMs = Math.ceil(this.#expiresAt - performance.now());
    if (ttlMs <= 0) return false;
    const source = [this, ...this.#findSiblings()].find((one) => one.#subscription === "subscribed") ?? this;
    const { info } = this.#client;
    const record: ClientRecord = { ...info, subscription: source.#subscription, runId: source.#runId, closedAt };
    // Not EVALSHA: the process may be gone before it can react to NOSCRIPT.
    const reply = await this.host.send(
      "EVAL",
      WRITE_CLIENT.source,
      2,
      recordKey(info.id),
      INDEX_KEY,
      info.id,
      JSON.stringify(record),
      ttlMs,
      wallNow(),
      ttlMsMax,
    );
    // The lock that needed this TTL may have been released meanwhile.
    if (reply.kind === "answer" && typeof reply.value === "number")
      this.#keepUntil(performance.now() + Math.min(reply.value, this.#client.findRecordTtlMax()));
    if (reply.kind === "error" && isDenied(reply.reason)) return false;
    this.#hasWriteFailed = reply.kind !== "answer";
    return hasAnswered(reply);
  }

  #subscribe(): void {
    if (this.#hasEnded || this.#unsubscribes.length > 0 || this.#retryInTicks > 0) return;
    if (this.host.isBehindProxy()) {
      this.#record("unavailable");
      return;
    }
    const { subscriber } = this.host;
    let losses = 0;
    this.#unsubscribes = [
      subscriber.subscribe(ROLL_CALL_CHANNEL, (message) => message !== null && this.#receive(message, true)),
      subscriber.subscribe(clientChannel(this.#client.info.id), (message) =>
        message === null ? this.#checkSubscription() : this.#receive(message, false),
      ),
      subscriber.onLostHandshake(() => {
        if (this.#subscription !== "subscribed" && ++losses >= LOSSES_MAX) this.#giveUp("unavailable");
      }),
    ];
    this.#checkSubscription();
  }

  #checkSubscription(): void {
    const { subscriber } = this.host;
    const reply = subscriber.findReply(clientChannel(this.#client.info.id));
    if (reply?.kind === "error") this.#giveUp(isDenied(reply.reason) ? "denied" : "unavailable");
    else if (reply?.kind === "answer") this.#record("subscribed", subscriber.runId);
  }

  #record(subscription: ClientRecord["subscription"], runId: string | null = null): void {
    // Without a run_id, every new subscription may follow a restart.
    const mayBeLost = subscription === "subscribed" && runId === null;
    if (subscription === this.#subscription && runId === this.#runId && !mayBeLost) return;
    this.#subscription = subscription;
    this.#runId = runId;
    void this.#write(null);
  }

  #giveUp(subscription: "denied" | "unavailable"): void {
    this.#retryInTicks = Math.min(2 ** this.#refusals++, RETRY_TICKS_MAX);
    this.#record(subscription);
    this.#unsubscribe();
    void this.host.subscriber.closeIfUnused();
  }

  #receive(message: string, isRollCall: boolean): void {
    const request = parseRequest(message);
    if (request === null || (isRollCall && request.kind !== "report")) return;
    if (request.replyTo !== undefined) {
      this.#consoles.delete(request.replyTo);
      const [oldest = ""] = this.#consoles.add(request.replyTo);
      if (this.#consoles.size > CONSOLES_MAX) this.#consoles.delete(oldest);
    }
    this.#answer(request);
  }

  #answer(request: ClientRequest): void {
    const reply = this.#client.handle(request, this.host.server());
    if (reply !== null && request.replyTo !== undefined)
      void this.host.sendAside("PUBLISH", replyChannel(request.replyTo), JSON.stringify(reply));
  }

  #tick(): void {
    this.#coveredTtlMs = 0;
    this.#retryInTicks -= 1;
    this.#client.forgetExpiredLocks();
    if (performance.now() > this.#expiresAt - 2 * REFRESH_MS && this.#client.isOverrunning(this.host)) this.cover(1);
    else if (performance.now() > this.#expiresAt) this.#end();
    // A client that holds nothing tries again with its next lock.
    else if (!this.#client.isHolding(this.host)) return;
    else if (this.#hasWriteFailed) void this.announce();
    else if (this.#subscription === "unavailable") this.#subscribe();
  }

  #unsubscribe(): void {
    for (const unsubscribe of this.#unsubscribes.splice(0)) unsubscribe();
  }

  #end(): void {
    this.#hasEnded = true;
    clearInterval(this.#timer);
    this.#unsubscribe();
    this.#client.presences.delete(this);
    this.#onEnd();
  }
}
