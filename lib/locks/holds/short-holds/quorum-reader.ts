// Finds the holds of one name on several masters by reading its key after tracking messages. Messages alone cannot tell
// a hold from a split vote, since both write and delete the key on most nodes at once. Times are monotonic milliseconds.

import { quorumOf } from "@/lib/engine/core";
import type { KeyState } from "../../observe/mirror/key-state";
import { type Attempts, SKEW_MS } from "../verdict/attempts";
import type { Span } from "./decode";
import { keyContinuesHold } from "./key-timeline";

export interface QuorumReaderSetup {
  readonly resource: string;
  readonly nodeCount: number;
  readonly attempts: Attempts;
  /** Each node's key before the first message, where that is known. */
  readonly earlierKeys: readonly (KeyState | null | undefined)[];
  /** @returns null if no reading is allowed now. The promise gives undefined after a failure. */
  read(node: number): Promise<KeyState | null | undefined> | null;
  /** Called when the nodes show that clients contend for the lock. */
  onContention(): void;
}

interface OpenHold {
  readonly token: string;
  readonly startedAt: number;
  /** It began before the first message, so `startedAt` is the time of a renewal, and it is no short hold. */
  readonly isRenewed: boolean;
  /** The nodes from which its key has gone, and when it last left one. */
  readonly left: Set<NodeKey>;
  leftAt: number;
  client?: string;
}

interface NodeKey {
  key: KeyState | null;
  /** The key from before the first message, as long as it has only been renewed. */
  earlierKey: KeyState | null;
  /** The last other token that was read here. */
  formerToken: string | null;
  /** The hold to which the key belongs, which may have ended. */
  hold: OpenHold | null;
  /** The messages since the last reading was requested. */
  unread: number;
  /** The time of the first of them. */
  firstAt: number;
  isReading: boolean;
  /** The last reading failed, so the key is unknown until it is read after the next message. */
  hasFailed: boolean;
  lastAt: number;
  /** The time of the message before the last one. */
  earlierAt: number;
}

export class QuorumReader {
  /** It has followed every hold that lay between these times. */
  readonly #from: number;
  until = Number.POSITIVE_INFINITY;
  readonly #setup: QuorumReaderSetup;
  readonly #nodes: readonly NodeKey[];
  readonly #quorum: number;
  #hold: OpenHold | null = null;
  /** The holds that have ended since `takeSpans`. */
  readonly #spans: Span[] = [];
  /** The periods in which a node had a key that no reading found, or could not be read. */
  #missed: (Span & { readonly node: NodeKey })[] = [];

  constructor(setup: QuorumReaderSetup, now: number) {
    this.#setup = setup;
    this.#from = now;
    this.#quorum = quorumOf(setup.nodeCount);
    const never = Number.NEGATIVE_INFINITY;
    const createNode = (_: unknown, index: number): NodeKey => ({
      key: null,
      earlierKey: setup.earlierKeys[index] ?? null,
      formerToken: null,
      hold: null,
      unread: 0,
      firstAt: never,
      isReading: false,
      hasFailed: false,
      lastAt: never,
      earlierAt: never,
    });
    this.#nodes = Array.from({ length: setup.nodeCount }, createNode);
  }

  /** Whether a hold is under way. */
  get isOpen(): boolean {
    return this.#hold !== null && this.until === Number.POSITIVE_INFINITY;
  }

  /**
   * Returns the holds that have ended. The decoded ones stand in where it was not reading, and where most of its
   * readings came too late.
   *
   * @param from no later call has decoded holds from before this time
   */
  takeSpans(decoded: readonly Span[], from: number): Span[] {
    const read = this.#spans.splice(0);
    const known = [...read, ...(this.isOpen ? [{ startedAt: this.#hold?.startedAt ?? 0, endedAt: this.until }] : [])];
    this.#missed = this.#missed.filter(({ endedAt }) => endedAt >= from);
    const isMissed = (span: Span): boolean =>
      new Set(this.#missed.flatMap((each) => (overlaps(each, span) ? each.node : []))).size >= this.#quorum;
    const unread = decoded.filter(
      (span) =>
        (span.startedAt < this.#from || span.endedAt >= this.until || isMissed(span)) &&
        !known.some((each) => overlaps(each, span)),
    );
    return [...read, ...unread];
  }

  noteMessage(index: number, now: number): void {
    const node = this.#nodes[index];
    if (node === undefined || this.until <= now) return;
    if (node.unread === 0 && !node.hasFailed) node.firstAt = now;
    node.unread += 1;
    node.earlierAt = node.lastAt;
    node.lastAt = now;
    this.#readChanged();
  }

  /** Reads only where the answer can begin or end a hold, so attempts beside a holder cost nothing. */
  #readChanged(): void {
    const hold = this.#hold;
    const count = (test: (node: NodeKey) => boolean): number => this.#nodes.filter(test).length;
    if (hold !== null && count((node) => node.hold === hold && !isPending(node)) >= this.#quorum) return;
    if (hold === null && count((node) => isPending(node) || node.key !== null) < this.#quorum) return;
    for (const [index, node] of this.#nodes.entries()) {
      if (node.unread === 0 || node.isReading) continue;
      const reading = this.#setup.read(index);
      if (reading === null) {
        this.until = Math.min(this.until, node.lastAt);
        return;
      }
      const { unread, firstAt } = node;
      Object.assign(node, { unread: 0, isReading: true, hasFailed: false });
      void reading.then((key) =>
        key === undefined ? this.#noteFailure(node, firstAt) : this.#noteReading(node, key, unread, firstAt),
      );
    }
  }

  #noteFailure(node: NodeKey, changedAt: number): void {
    this.#missed.push({ node, startedAt: changedAt, endedAt: node.lastAt });
    Object.assign(node, { firstAt: changedAt, isReading: false, hasFailed: true });
    if (this.until === Number.POSITIVE_INFINITY) this.#readChanged();
  }

  #noteReading(node: NodeKey, key: KeyState | null, messages: number, changedAt: number): void {
    if (node.hold !== null && !keyContinuesHold(node.key, key, messages)) {
      if (changedAt - node.hold.startedAt >= SKEW_MS) this.#noteClient(node.hold, node);
      node.hold.left.add(node);
      node.hold.leftAt = Math.max(node.hold.leftAt, changedAt);
      node.hold = null;
    }
    if (!keyContinuesHold(node.earlierKey, key, messages)) node.earlierKey = null;
    if (key === null && (node.key === null || messages > 1))
      this.#missed.push({ node, startedAt: changedAt, endedAt: node.lastAt });
    if (node.key !== null && node.key.fingerprint !== key?.fingerprint) node.formerToken = findToken(node);
    Object.assign(node, { key, isReading: false });
    if (this.until !== Number.POSITIVE_INFINITY) return;
    if (new Set(this.#nodes.flatMap((each) => findToken(each) ?? [])).size > 1) this.#setup.onContention();
    if (this.#hold !== null) this.#followHold(this.#hold, node);
    if (this.#hold === null) this.#findHold();
    this.#readChanged();
  }

  /** The owners that release a hold together are one client's. A shorter hold may have been a split vote. */
  #noteClient(hold: OpenHold, { key }: NodeKey): void {
    if (key?.recognition?.group === undefined || key.fingerprint === null) return;
    const { clients } = this.#setup.attempts;
    hold.client ??= clients.get(key.fingerprint) ?? key.fingerprint;
    clients.set(key.fingerprint, hold.client);
  }

  #mayBeOneClient(one: NodeKey, other: NodeKey): boolean {
    const [client, otherClient] = [one, other].map(({ key }) =>
      this.#setup.attempts.clients.get(key?.fingerprint ?? ""),
    );
    return findToken(one) === findToken(other) && (otherClient === undefined || otherClient === client);
  }

  #followHold(hold: OpenHold, read: NodeKey): void {
    if (findToken(read) === hold.token && !hold.left.has(read)) read.hold = hold;
    const mayHaveKey = (node: NodeKey): boolean => node.hold === hold || (isPending(node) && !hold.left.has(node));
    if (this.#nodes.filter(mayHaveKey).length >= this.#quorum && hold.left.size < this.#quorum) return;
    if (!hold.isRenewed) this.#spans.push({ startedAt: hold.startedAt, endedAt: hold.leftAt });
    this.#hold = null;
  }

  #findHold(): void {
    const open = this.#nodes.filter((node) => node.hold === null && !isPending(node) && findToken(node) !== null);
    const own = open
      .map((one) => open.filter((other) => this.#mayBeOneClient(one, other)))
      .find(({ length }) => length >= this.#quorum);
    const token = own?.[0] && findToken(own[0]);
    if (own === undefined || !token) return;
    const granted = own.filter((node) => !own.some((other) => isOfLaterAttempt(other, node)));
    const isRefused = granted.length < this.#quorum;
    this.#setup.attempts.setRefused(this.#setup.resource, token, isRefused);
    if (isRefused) return;
    const times = granted.map(({ lastAt }) => lastAt).sort((a, b) => a - b);
    const startedAt = times[this.#quorum - 1] as number;
    const isRenewed = own.filter(({ earlierKey }) => earlierKey !== null).length >= this.#quorum;
    this.#hold = { token, startedAt, isRenewed, left: new Set(), leftAt: startedAt };
    for (const node of own) node.hold = this.#hold;
  }
}

function overlaps(one: Span, other: Span): boolean {
  return one.startedAt <= other.endedAt && other.startedAt <= one.endedAt;
}

function isPending({ unread, isReading, hasFailed }: NodeKey): boolean {
  return unread > 0 || isReading || hasFailed;
}

/** A holder that writes another value to each node has a `group`. */
function findToken({ key }: NodeKey): string | null {
  return key?.recognition?.group ?? key?.fingerprint ?? null;
}

/**
 * Whether a client got one node only in a retry, after another client had left it. Its key from the earlier attempt
 * refuses that retry, unless the retry writes it again. A client with a `group` waits for each node instead.
 */
function isOfLaterAttempt({ key, lastAt, earlierAt, formerToken }: NodeKey, earlier: NodeKey): boolean {
  const delayMs = lastAt - earlier.lastAt;
  // On a distant node, the previous holder's release arrives as late as this write.
  const followsOneHolder = formerToken !== null && formerToken === earlier.formerToken;
  const isDistant = followsOneHolder && Math.abs(earlierAt - earlier.earlierAt - delayMs) < SKEW_MS / 4;
  return key?.recognition?.group === undefined && delayMs >= SKEW_MS && earlierAt > earlier.lastAt && !isDistant;
}
