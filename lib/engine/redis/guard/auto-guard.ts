import { randomBytes } from "node:crypto";
import { GRACE_PERIOD_MS, type Marker, nextSerial, RECENT_LOSS_MS, setBounded } from "@/lib/engine/core";
import type { Reply, Send } from "../connection/connection";
import { isCrossSlot, isDenied } from "../connection/denial";
import { type Facts, NO_FACTS } from "../health/facts";
import { findLatestStart } from "../health/uptime";
import { ADMIT } from "../lua/scripts.generated";
import { AUTO_MARKER_KEY, MARKER_KEY } from "../scripts/keys";
import { runScript, type ScriptInput } from "../scripts/script";
import { systemClock } from "../system";
import { performance, wallNow } from "../timers";
import { parseMarker, type VersionedMarker } from "./auto-marker";

const KEYS = [AUTO_MARKER_KEY, MARKER_KEY];

/** How long a node that refused the marker votes without it, before it is asked again. */
const REFUSAL_LASTS_MS = 10 * 60 * 1000;

/** The first element of a reply that contains the marker. */
const MARKED = -2;

/** With the serial number of a vote, it makes the ID of the markers that the vote finds missing. */
const PROCESS_NONCE = randomBytes(6).toString("hex");

/**
 * The run IDs under which this process has known a marker after its grace period. A marker that is missing there was
 * flushed, even if the server has only just started, as in a test suite.
 */
const settledRuns = new Map<string, true>();
const SETTLED_RUNS_MAX = 10_000;

/** How a script reaches the server: through a proxy that may switch it, or directly. `checked` is for a holder's check. */
export type Route = "proxied" | "direct" | "checked";

/** The keys and arguments of the guard in one script call, and what its reply is read with. */
export interface GuardInput extends ScriptInput {
  /** Left out if the call does not check the marker of the mode auto. */
  readonly sent?: { readonly marker: VersionedMarker | undefined; readonly server: string };
}

/** A script's own reply, and the marker at the moment of its execution. */
export interface MarkedReply {
  readonly reply: Reply;
  readonly marker?: Marker | undefined;
}

/** What a vote says about the server, apart from times. */
interface Description extends Required<Pick<GuardInput, "sent">> {
  readonly mode: string;
  readonly version: string;
  readonly claims: string;
  readonly route: Route;
}

interface AutoGuardSetup {
  /** On the connection of the votes. */
  readonly send: Send;
  /** Whether all keys are on one server. Each shard behind a proxy has its own marker and run ID. */
  isSingleServer(): boolean;
  /** Called when the node is found to be one that cannot be guarded. */
  onRefusal(): void;
}

/** The guard mode `auto` on one node: tells each vote what this process knows of the server, and reads the marker in its reply. */
export class NodeAutoGuard {
  /** Scripts may not run INFO, although the client may. */
  lacksInfoInScripts = false;
  readonly #setup: AutoGuardSetup;
  readonly #listeners = new Set<() => void>();
  readonly #nonce = randomBytes(4).toString("hex");
  #facts: Facts = NO_FACTS;
  /** The fields of the marker that describe the server, by the last reading of INFO. */
  #server = "||";
  /** The value of `#server` that a vote has last compared with the marker. */
  #reportedServer: string | null = null;
  #marker: VersionedMarker | undefined;
  /** The server before a restart that no vote has reported yet, and the latest moment of that restart, monotonic. */
  #replaced: { readonly runId: string; readonly at: number } | null = null;
  #isReconnectUnannounced = false;
  #connections = 0;
  /** Without a run ID: the ID of the marker before a reconnect that no vote has reported yet. */
  #earlierId = "";
  /** `restartStamp` of the marker before the last reconnect. */
  #earlierRestart = -1;
  /** The earliest time at which the server can have started, monotonic. */
  #startedAt = Number.NEGATIVE_INFINITY;
  /** When the server last replied to a vote or to INFO, monotonic. */
  #contactAt = 0;
  #refusal: { readonly reason: string; readonly until: number } | null = null;
  /** Reused until INFO or a reply brings something new. */
  #usual: Description | null = null;

  constructor(setup: AutoGuardSetup) {
    this.#setup = setup;
  }

  get marker(): Marker | undefined {
    return this.#marker;
  }

  /** Whether no run ID can be read, and nobody has noticed a restart since before the last reconnect. */
  get mayHaveUnnoticedRestart(): boolean {
    return this.#facts.runId === null && (this.#marker?.restartStamp ?? 0) <= this.#earlierRestart;
  }

  /** The server's error if it does not let scripts use the marker; the node then votes without the guard. */
  get refusal(): string | null {
    if (this.#refusal !== null && performance.now() > this.#refusal.until) this.#refusal = null;
    return this.#refusal?.reason ?? null;
  }

  /** Whether an engine holds locks, and must hear of a restart. */
  get isWatched(): boolean {
    return this.#listeners.size > 0;
  }

  onReconnect(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** To be called for each new socket of the votes. */
  noteConnection(): void {
    this.#connections += 1;
    this.#isReconnectUnannounced = this.#connections > 1;
    this.#earlierRestart = this.#marker?.restartStamp ?? -1;
    if (this.#facts.runId !== null || this.#marker === undefined) return;
    this.#earlierId ||= this.#marker.id;
    this.#reportedServer = null;
    this.#usual = null;
  }

  /** @param facts from a handshake or probe that could read INFO */
  learn(facts: Facts): void {
    const { runId: before } = this.#facts;
    const now = performance.now();
    if (before !== null && facts.runId !== null && facts.runId !== before) {
      const startedAt = findLatestStart(facts.uptimeMs, now);
      // A client that gets its address only after it was created has seen a server that nobody locks on.
      const wasReaddressed = this.#marker === undefined && startedAt < this.#contactAt;
      // A promoted replica has a long uptime, but the old server was still there at the last contact.
      this.#replaced = wasReaddressed ? null : { runId: markerField(before), at: Math.max(startedAt, this.#contactAt) };
      this.#isReconnectUnannounced = true;
    }
    const formerId = facts.replicationId === null ? null : (facts.formerReplicationId ?? "00000000");
    this.#facts = facts;
    this.#usual = null;
    this.#server = [facts.runId, formerId, facts.evictedKeys].map(markerField).join("|");
    this.#startedAt = now - (facts.uptimeMs ?? 0);
    this.#contactAt = now;
  }

  /** To be called whenever the node can vote. After a reconnect, records a restart and lets holders check their locks. */
  announceReconnect(): void {
    if (!this.#isReconnectUnannounced) return;
    this.#isReconnectUnannounced = false;
    // A process that has never voted here, such as a console that only watches, writes nothing.
    const mayHaveRestarted = this.#marker !== undefined && (this.#replaced !== null || this.#earlierId !== "");
    const input = mayHaveRestarted ? this.input(0, nextSerial(), "proxied") : null;
    if (input !== null) {
      const checking = runScript(this.#setup.send, ADMIT, { keys: input.keys, args: ["", 0, ...input.args] });
      void checking.then((reply) => this.read(reply, input, performance.now()));
    }
    for (const listener of [...this.#listeners]) listener();
  }

  /**
   * See `lua/includes/auto-guard.lua`.
   * @param serial of the vote
   * @returns null if the node cannot be guarded
   */
  input(notAfter: number, serial: number, route: Route): GuardInput | null {
    if (this.#facts.isCluster || this.refusal !== null) return null;
    const { mode, version, claims, sent } = this.#usual?.route === route ? this.#usual : this.#describe(route);
    // Without a deadline, the server's clock could not be read.
    const text = notAfter > 0 && mode === "auto" ? claims : `${claims}${wallNow()}`;
    return { keys: KEYS, args: [notAfter, mode, version, text, serial], sent };
  }

  #describe(route: Route): Description {
    const { runId, evictionPolicy } = this.#facts;
    const [marker, server, replaced] = [this.#marker, this.#server, this.#replaced];
    const isSettled = this.#settle();
    const isNews = server !== this.#reportedServer;
    const hasJustStarted = performance.now() - this.#startedAt < RECENT_LOSS_MS;
    const isYoung =
      (hasJustStarted || this.#facts.formerReplicationId !== null) && !settledRuns.has(markerField(runId));
    const mayEvict = evictionPolicy !== null && evictionPolicy !== "noeviction";
    const identity = runId === null ? "" : { direct: "", proxied: "r", checked: "rp" }[route];
    const reads = this.lacksInfoInScripts ? "" : `${identity}${mayEvict ? "e" : ""}`;
    const blindness = this.lacksInfoInScripts ? `x${route === "proxied" ? "b" : ""}` : "";
    const flags = `${reads}${isNews ? "n" : ""}${blindness}${isYoung ? "y" : ""}`;
    const earlierRunId = replaced?.runId ?? (this.#setup.isSingleServer() ? marker?.runId : "") ?? "";
    const agoMs = replaced === null ? 0 : Math.floor(performance.now() - replaced.at);
    const version = isNews ? "" : (marker?.version ?? "");
    const isKnown = version !== "" && isSettled;
    const claims = [flags, server, earlierRunId, this.#earlierId, agoMs, PROCESS_NONCE, this.#nonce, ""].join("|");
    const mode = isKnown && reads === "" ? "auto" : "recheck";
    const description = { mode, version, claims, route, sent: { marker, server } };
    if (isKnown && replaced === null && route !== "checked") this.#usual = description;
    return description;
  }

  /** Adds the marker's run ID to `settledRuns` if its grace period is over. @returns whether it is */
  #settle(): boolean {
    if (this.#marker === undefined || this.#marker.restartedAt + GRACE_PERIOD_MS > systemClock.now()) return false;
    setBounded(settledRuns, this.#marker.runId, true, SETTLED_RUNS_MAX);
    return true;
  }

  /** Separates the marker from the reply of a script. @param receivedAt monotonic */
  read(reply: Reply, { sent }: GuardInput, receivedAt: number): MarkedReply {
    if (sent === undefined || reply.kind !== "answer") return { reply };
    if (sent.server === this.#server) this.#contactAt = receivedAt;
    if (!Array.isArray(reply.value) || reply.value[0] !== MARKED) return { reply, marker: sent.marker };
    const [, text, now, error, lacksInfo, value] = reply.value as readonly unknown[];
    // On the engine's clock, which unlike `receivedAt` goes on while the machine sleeps.
    const parsed = parseMarker(String(text), Number(now) - systemClock.now());
    const isBlind = parsed !== undefined && this.#facts.runId === null;
    const marker = isBlind ? { ...parsed, run: `${parsed.restartStamp}|${this.#connections}` } : parsed;
    const failure = String(error);
    this.#usual = null;
    this.lacksInfoInScripts ||= lacksInfo === 1;
    if (marker === undefined || isDenied(failure)) {
      this.noteRefusal(failure);
      return { reply: { kind: "answer", value } };
    }
    // A marker that could not be written describes only this vote.
    if (failure === "") {
      this.#marker = marker;
      this.#reportedServer = sent.server;
      this.#earlierId = "";
      if (sent.server === this.#server) this.#replaced = null;
      this.#settle();
    }
    return { reply: { kind: "answer", value }, marker };
  }

  /** The server refused a script with the marker's keys, and ran it without them. */
  noteRefusal(reason: string): void {
    this.#refusal = { reason, until: performance.now() + REFUSAL_LASTS_MS };
    this.#setup.onRefusal();
  }
}

/** Whether the server may have refused a call only because of the marker's keys, before it ran anything. */
export function mayBeAboutMarker(reply: Reply, { sent }: GuardInput): boolean {
  if (sent === undefined || reply.kind !== "error") return false;
  return (reply.reason.startsWith("NOPERM") && /\bkeys?\b/.test(reply.reason)) || isCrossSlot(reply.reason);
}

function markerField(value: string | number | null): string {
  return /^[a-z\d]*/i.exec(String(value ?? ""))?.[0].slice(-8) ?? "";
}
