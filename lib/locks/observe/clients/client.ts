import { type ClientStatus, escapeInvisible, type HolderClient } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { ClientInfo, ClientRecord, ReportedHold, ReportedWait, ServerList } from "@/lib/engine/redis";
import type { NodeKeyState } from "../mirror/key-state";

/** A client whose connections were only reset has subscribed again within this time. */
const DISCONNECTED_AFTER_MS = 750;
const UNRESPONSIVE_AFTER_MS = 2000;
/** Time alone is not enough: a pause of the whole machine stops console and client together. */
const UNRESPONSIVE_AFTER_REQUESTS = 3;

/** The smallest step of the wall clock that `followWallClock` follows. */
const STEP_MS_MIN = 2000;

const UNCONFIRMED = "This is the last known status. Too few nodes are available to check it now.";
const CHECKING = "The console is still checking this client.";

/** What one node shows of a client that did not reply. */
export interface Presence {
  readonly node: string;
  readonly runId: string | null;
  /** Null when the node cannot tell. */
  readonly isSubscribed: boolean | null;
  /** The console cannot reach the node at all. */
  readonly isDown?: boolean;
  /** The server has not restarted for at least this long, by its uptime or the console's connection. */
  readonly upForMs?: number;
  /** A request was delivered, and a reply would have arrived. */
  readonly wasAsked: boolean;
}

/** A hold that a client has reported, with the monotonic times of its reports. */
export interface Hold extends ReportedHold {
  readonly reportedAt: number;
  readonly firstReportedAt: number;
  /** The hold had begun by this time. */
  readonly startedAt: number;
  /** The hold still lasted at this time, when its report was requested; null if the time of no request is known. */
  readonly askedAt: number | null;
}

/**
 * One process that uses the engine, and the rules for its status. Times are monotonic milliseconds unless noted.
 *
 * A client writes a *record* of itself to each node, and *subscribes* to a channel there. The console sends requests
 * over that channel, and the client replies with a *report* of its holds and waits. Its status is `responsive` after a
 * report, `unresponsive` if delivered requests stay unanswered, `disconnected` if its subscriptions are gone, and
 * `unknown` if the nodes cannot tell.
 */
export class Client {
  readonly info: ClientInfo;
  /** The key prefix of this client's record. */
  keyPrefix: string;
  /** The client's record on each node, by node ID. */
  readonly records = new Map<string, ClientRecord>();
  /** When its record expires according to the index, Unix time in milliseconds. */
  expiresAt = 0;
  /** The client as answers show it. The object is replaced when the status changes, and shared by all of its locks. */
  view: HolderClient;
  /** When the status was first observed; null before the first check. */
  statusAt: number | null = null;
  statusReason: string | null = CHECKING;
  /** The holds that the client has reported, by fingerprint. */
  holds = new Map<string, Hold>();
  waits: readonly ReportedWait[] = [];
  /**
   * The lists of masters on which the client takes locks. Servers that the console knows appear under their node IDs in
   * place of run IDs, which a restart changes.
   */
  serverLists: readonly ServerList[] = [];
  /** The names that the client recently reported as the latest lock of one of its `serverLists`. */
  readonly latestLocks = new Map<string, true>();
  /** The number of waits that did not fit into the client's report. */
  omittedWaits = 0;
  reportedAt = Number.NEGATIVE_INFINITY;
  /** Since when no node shows its subscription. */
  absentSince: number | null = null;
  hasLocks = false;
  /**
   * The keys of the client's locks as read after its absence began, by resource. Later readings are compared with them
   * to detect a renewal.
   */
  readonly baselines = new Map<string, { readonly fingerprint: string; readonly states: readonly NodeKeyState[] }>();
  /** One of its locks was renewed during its absence. */
  isRenewedWhileAbsent = false;
  readonly #wallClock: () => number;
  #unanswered: { readonly since: number; count: number } | null = null;
  /** As `absentSince`, but also reset when a doubt (`#findDoubt`) makes the status `unknown`. */
  #disconnectedSince: number | null = null;

  constructor(info: ClientInfo, keyPrefix: string, wallClock: () => number) {
    const { id, pid } = info;
    const [name, host] = [escapeInvisible(info.name), escapeInvisible(info.host)];
    this.info = info;
    this.keyPrefix = keyPrefix;
    this.#wallClock = wallClock;
    this.view = { id, name, host, pid, status: "unknown", statusSince: Math.round(wallClock()) };
  }

  get isUndecided(): boolean {
    return this.statusReason === CHECKING;
  }

  /** It closed its connections on purpose. */
  get isClosed(): boolean {
    return this.absentSince !== null && [...this.records.values()].some(({ closedAt }) => closedAt !== null);
  }

  /**
   * When the client disappeared, and how long its process had run by then. Null unless it is disconnected without
   * having closed its connections.
   */
  findLoss(now: number): { readonly at: number; readonly processAgeMs: number } | null {
    const at = this.absentSince;
    if (at === null || this.view.status !== "disconnected" || this.isClosed) return null;
    return { at, processAgeMs: this.#wallClock() - (now - at) - this.info.startedAt };
  }

  noteReport(now: number): void {
    this.reportedAt = now;
    this.absentSince = null;
    this.#unanswered = null;
    this.#disconnectedSince = null;
    this.#setStatus(now, "responsive");
  }

  /**
   * Updates the status of a client that did not reply. The cases:
   * - No node shows its subscription, and no request was delivered: it is *absent*, and `#noteAbsence` decides.
   * - It is subscribed, but no request was delivered: its status is `unknown`.
   * - A request was delivered: it becomes `unresponsive` after enough requests and time. Until then it keeps its
   *   status, except that `disconnected` becomes `unknown`.
   *
   * @param from, until the nodes were asked between these times
   */
  noteSilence(nodes: readonly Presence[], from: number, until: number): void {
    const wasAsked = nodes.some((node) => node.wasAsked);
    if (!wasAsked) this.#unanswered = null;
    if (!nodes.some(({ isSubscribed }) => isSubscribed) && !wasAsked) {
      this.#noteAbsence(nodes, from, until);
      return;
    }
    this.absentSince = null;
    this.#disconnectedSince = null;
    if (!wasAsked) {
      this.#setStatus(until, "unknown", "The client is connected, but the console cannot exchange messages with it.");
      return;
    }
    this.#unanswered ??= { since: from, count: 0 };
    this.#unanswered.count += 1;
    const { since, count } = this.#unanswered;
    if (count >= UNRESPONSIVE_AFTER_REQUESTS && until - since >= UNRESPONSIVE_AFTER_MS)
      this.#setStatus(until, "unresponsive");
    else if (this.view.status === "disconnected") this.#setStatus(until, "unknown", CHECKING);
  }

  /**
   * An absent client becomes `disconnected` once it has been absent without a doubt for `DISCONNECTED_AFTER_MS`, or at
   * once if it closed its connections on purpose. A *doubt* is a reason why it may still be running, and normally makes
   * the status `unknown`.
   */
  #noteAbsence(nodes: readonly Presence[], from: number, until: number): void {
    const doubt = this.#findDoubt(nodes, until);
    // Two statuses outlast a doubt: `disconnected`, unless one of the client's locks was renewed since, and
    // `unresponsive`, while a node is down.
    const { status } = this.view;
    const isUnread = nodes.some(({ isDown }) => isDown);
    const staysKnown = status === "disconnected" ? !this.isRenewedWhileAbsent : status === "unresponsive" && isUnread;
    if (doubt !== null && staysKnown) {
      this.statusReason = isUnread ? UNCONFIRMED : null;
      return;
    }
    this.absentSince ??= until;
    if (doubt !== null) {
      this.#disconnectedSince = null;
      this.#setStatus(until, "unknown", doubt);
      return;
    }
    this.#disconnectedSince ??= until;
    if (this.isClosed || from - this.#disconnectedSince >= DISCONNECTED_AFTER_MS)
      this.#setStatus(until, "disconnected");
  }

  /**
   * Why a missing subscription does not show that the client is disconnected; null if it does. It does if enough nodes
   * can tell, none of the client's locks was renewed since, and a server on which its record says that it had
   * subscribed is still the same server. The remaining cases only choose the explanation.
   */
  #findDoubt(nodes: readonly Presence[], now: number): string | null {
    const unread = nodes.filter(({ isSubscribed }) => isSubscribed === null);
    // `unread` are the nodes that cannot tell whether the client is subscribed. They are ignored if they are all down
    // and the others form a quorum: a client that has left a quorum of the nodes cannot renew.
    if (unread.some(({ isDown }) => !isDown) || nodes.length - unread.length < quorumOf(nodes.length))
      return `Status unknown: the client may still be connected to ${unread.map(({ node }) => node).join(", ")}.`;
    if (this.isRenewedWhileAbsent) return "The client has no subscription, but one of its locks was renewed since.";
    const subscribed = nodes.filter(
      ({ node, isSubscribed }) => isSubscribed === false && this.records.get(node)?.subscription === "subscribed",
    );
    const lastKnownMsAgo = Math.min(now - this.reportedAt, this.#wallClock() - this.info.startedAt);
    // A restart also ends a subscription. Without run IDs, the server is taken to be the same if it has been up since
    // before the client's start or last report.
    const isSameServer = ({ node, runId, upForMs = 0 }: Presence): boolean =>
      runId === this.records.get(node)?.runId && (runId !== null || upForMs > lastKnownMsAgo);
    if (subscribed.some(isSameServer)) return null;
    if (subscribed.length > 0) return "The server may have restarted or failed over since the client subscribed.";
    const outcomes = [...this.records.values()].map(({ subscription }) => subscription);
    if (outcomes.includes("denied")) {
      return "The client lacks permission to subscribe. Grant its Redis user +subscribe +publish &redlock:{guard}:handed:*.";
    }
    if (outcomes.includes("unavailable")) return "The client cannot subscribe, for example because of a proxy.";
    if (this.isClosed) return "The client closed its connections before it had subscribed.";
    return "No subscription of the client is recorded.";
  }

  #setStatus(now: number, status: ClientStatus, reason: string | null = null): void {
    this.statusReason = reason;
    if (status === "disconnected" || status === "unknown") {
      this.waits = [];
      this.omittedWaits = 0;
    }
    if (status === this.view.status) return;
    this.statusAt = now;
    this.view = { ...this.view, status, statusSince: Math.round(this.#wallClock()) };
  }

  /** Moves `statusSince` with a step of the wall clock. */
  followWallClock(now: number): void {
    if (this.statusAt === null) return;
    const statusSince = Math.round(this.#wallClock() - (now - this.statusAt));
    if (Math.abs(statusSince - this.view.statusSince) > STEP_MS_MIN) this.view = { ...this.view, statusSince };
  }
}
