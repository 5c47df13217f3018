import { randomBytes } from "node:crypto";
import type { Admission, AutoGuard, Marker } from "@/lib/engine/core";
import type { Reply, Send } from "../connection/connection";
import { isCrossSlot, isDenied } from "../connection/denial";
import { type Facts, NO_FACTS } from "../health/facts";
import { findLatestStart } from "../health/uptime";
import { ADMIT, ADMIT_NEW } from "../lua/scripts.generated";
import { AUTO_MARKER_KEY, MARKER_KEY } from "../scripts/keys";
import { runScript, type ScriptInput } from "../scripts/script";
import { performance, wallNow } from "../timers";
import { parseMarker, type VersionedMarker } from "./auto-marker";

const KEYS = [AUTO_MARKER_KEY, MARKER_KEY];

/** How long a node that refused the marker votes without it, before it is asked again. */
const REFUSAL_LASTS_MS = 10 * 60 * 1000;

/** The first element of a reply that contains the marker. */
const MARKED = -2;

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
  readonly isDirect: boolean;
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
export class NodeAutoGuard implements AutoGuard {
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
  #isRestartUnannounced = false;
  /** When the server last replied to a vote or to INFO, monotonic. */
  #contactAt = 0;
  #lacksInfoInScripts = false;
  #refusal: { readonly reason: string; readonly until: number } | null = null;
  #admittedId: string | null = null;
  /** Reused until INFO or a reply brings something new. */
  #usual: Description | null = null;

  constructor(setup: AutoGuardSetup) {
    this.#setup = setup;
  }

  get longestTtlMs(): number {
    return this.#marker?.longestTtlMs ?? 0;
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

  onRestart(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Sends the source, not the hash: after NOSCRIPT, later votes would overtake the admission. */
  admit(id: string, { membership, ids }: Admission): void {
    if (this.#admittedId === id) return;
    this.#admittedId = id;
    void this.#setup
      .send("EVAL", ADMIT_NEW.source, 1, AUTO_MARKER_KEY, id, [membership, ...ids].join())
      .then(({ kind }) => {
        if (kind !== "answer") this.#admittedId = null;
      });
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
      this.#isRestartUnannounced = true;
    }
    const formerId = facts.replicationId === null ? null : (facts.formerReplicationId ?? "00000000");
    this.#facts = facts;
    this.#usual = null;
    this.#server = [facts.runId, facts.evictedKeys, formerId].map(markerField).join("|");
    this.#contactAt = now;
  }

  /** To be called whenever the node can vote. After a restart, records it in the marker and lets holders check their locks. */
  announceRestart(): void {
    if (!this.#isRestartUnannounced) return;
    this.#isRestartUnannounced = false;
    // A process that has never voted here, such as a console that only watches, writes nothing.
    const input = this.#marker === undefined ? null : this.input(0, 0, false);
    if (input !== null) {
      const checking = runScript(this.#setup.send, ADMIT, { keys: input.keys, args: ["", 0, ...input.args] });
      void checking.then((reply) => this.read(reply, input, performance.now()));
    }
    for (const listener of [...this.#listeners]) listener();
  }

  /**
   * See `lua/includes/auto-guard.lua`.
   * @param isDirect whether the connection closes when the server changes
   * @returns null if the node cannot be guarded
   */
  input(notAfter: number, ttlMs: number, isDirect: boolean): GuardInput | null {
    if (this.#facts.isCluster || this.refusal !== null) return null;
    const usual = this.#usual;
    const isUsual = usual !== null && usual.isDirect === isDirect && ttlMs <= this.longestTtlMs;
    const { mode, version, claims, sent } = isUsual ? usual : this.#describe(ttlMs, isDirect);
    // Without a deadline, the server's clock could not be read.
    return { keys: KEYS, args: [notAfter, mode, version, notAfter > 0 ? claims : `${claims}${wallNow()}`], sent };
  }

  #describe(ttlMs: number, isDirect: boolean): Description {
    const { runId, evictionPolicy } = this.#facts;
    const [marker, server, replaced] = [this.#marker, this.#server, this.#replaced];
    const isNews = server !== this.#reportedServer;
    const mayEvict = evictionPolicy !== null && evictionPolicy !== "noeviction";
    const reads = this.#lacksInfoInScripts ? "" : `${isDirect || runId === null ? "" : "r"}${mayEvict ? "e" : ""}`;
    const flags = `${reads}${isNews ? "n" : ""}${this.#lacksInfoInScripts ? "x" : ""}`;
    const formerRunId = replaced?.runId ?? (this.#setup.isSingleServer() ? marker?.runId : "") ?? "";
    const agoMs = replaced === null ? 0 : Math.floor(performance.now() - replaced.at);
    const version = isNews ? "" : (marker?.version ?? "");
    const isKnown = version !== "" && ttlMs <= this.longestTtlMs;
    const claims = [flags, server, formerRunId, agoMs, this.#nonce, Math.max(ttlMs, this.longestTtlMs), ""].join("|");
    const mode = isKnown && reads === "" ? "auto" : "recheck";
    const description = { mode, version, claims, isDirect, sent: { marker, server } };
    if (isKnown && replaced === null) this.#usual = description;
    return description;
  }

  /** Separates the marker from the reply of a script. @param receivedAt monotonic */
  read(reply: Reply, { sent }: GuardInput, receivedAt: number): MarkedReply {
    if (sent === undefined || reply.kind !== "answer") return { reply };
    if (sent.server === this.#server) this.#contactAt = receivedAt;
    if (!Array.isArray(reply.value) || reply.value[0] !== MARKED) return { reply, marker: sent.marker };
    const [, text, now, error, lacksInfo, value] = reply.value as readonly unknown[];
    const marker = parseMarker(String(text), Number(now) - receivedAt);
    const failure = String(error);
    this.#usual = null;
    this.#lacksInfoInScripts ||= lacksInfo === 1;
    if (marker === undefined || isDenied(failure)) {
      this.noteRefusal(failure);
      return { reply: { kind: "answer", value } };
    }
    // A marker that could not be written describes only this vote.
    if (failure === "") {
      this.#marker = marker;
      this.#reportedServer = sent.server;
      if (sent.server === this.#server) this.#replaced = null;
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
