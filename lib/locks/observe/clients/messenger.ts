import { randomUUID } from "node:crypto";
import { type Clock, waitAtMost } from "@/lib/engine/core";
import {
  type ClientCommand,
  type ClientReply,
  type ClientReport,
  clientChannel,
  type ReleaseReply,
  ROLL_CALL_CHANNEL,
} from "@/lib/engine/redis";
import { RecentMap } from "../../common/recent-map";
import type { ClientNode } from "./records";

/** How long a caller waits for reports. Later ones still count. */
const REPORT_WAIT_MS = 200;
const RELEASE_WAIT_MS = 1000;
/** The ID prefix of a request about one key. The report that answers it is not the client's whole list. */
const PARTIAL = "key-";

export type SendResult =
  /** A subscriber received it. `outcome` is the client's reply to a release request, if one came in time. */
  | { readonly kind: "sent"; readonly outcome?: ReleaseReply["outcome"] | undefined }
  | { readonly kind: "not_delivered"; readonly reason: string };

/** @param askedAt when the request was sent, monotonic milliseconds; undefined for a very late reply */
type ReportListener = (report: ClientReport, node: ClientNode, isPartial: boolean, askedAt?: number) => void;

interface Exchange {
  /** The number of subscribers that received the request on each channel; null where it was not published. */
  readonly receivers: readonly (number | null)[];
  readonly lastReply: ClientReply | undefined;
}

/** Sends requests to clients and receives their replies. */
export class Messenger {
  readonly #nodes: readonly ClientNode[];
  readonly #clock: Clock;
  readonly #onReport: ReportListener;
  readonly #pending = new Map<string, (reply: ClientReply) => void>();
  readonly #sentAt = new RecentMap<number>(100);

  constructor(nodes: readonly ClientNode[], clock: Clock, onReport: ReportListener) {
    this.#nodes = nodes;
    this.#clock = clock;
    this.#onReport = onReport;
  }

  /** Asks every client for a report (a "roll call"). It uses one node, since a client would reply once per node. */
  async callRoll(): Promise<void> {
    for (const node of this.#nodes) {
      if (!(await this.#listen(node))) continue;
      await this.#exchange(node, [ROLL_CALL_CHANNEL], { kind: "report" }, REPORT_WAIT_MS);
      if (await node.clients.flushReplies()) return;
    }
  }

  /**
   * Asks clients for a report. `flushReplies` then sends a message to the console's own reply channel, to check that
   * replies arrive.
   *
   * @returns the clients that received the request; none if that check failed
   */
  async ask(node: ClientNode, ids: readonly string[]): Promise<ReadonlySet<string>> {
    if (ids.length === 0 || !(await this.#listen(node))) return new Set();
    const { receivers } = await this.#exchange(node, ids.map(clientChannel), { kind: "report" }, REPORT_WAIT_MS);
    return new Set((await node.clients.flushReplies()) ? ids.filter((_, index) => receivers[index]) : []);
  }

  /** Sends a command to a client on every node, since it may be cut off from some. The first reply ends the wait. */
  send(clientId: string, command: ClientCommand): Promise<SendResult> {
    const waitMs = { verify: 0, report: REPORT_WAIT_MS, release: RELEASE_WAIT_MS }[command.kind];
    return new Promise((resolve, reject) => {
      const sendOn = async (node: ClientNode): Promise<number | null> => {
        const isListening = waitMs > 0 && (await this.#listen(node));
        const { receivers, lastReply } = await this.#exchange(
          node,
          [clientChannel(clientId)],
          command,
          isListening ? waitMs : 0,
        );
        if (lastReply?.kind === "release") resolve({ kind: "sent", outcome: lastReply.outcome });
        else if (lastReply !== undefined || (waitMs === 0 && receivers[0])) resolve({ kind: "sent" });
        return receivers[0] ?? null;
      };
      void Promise.all(this.#nodes.map(sendOn)).then(
        (counts) =>
          resolve(counts.some(Boolean) ? { kind: "sent" } : { kind: "not_delivered", reason: this.#explain(counts) }),
        reject,
      );
    });
  }

  stopListening(): void {
    for (const node of this.#nodes) node.clients.stopListening();
  }

  #explain(counts: readonly (number | null)[]): string {
    if (counts.includes(0)) return "The client is not subscribed on any reachable node.";
    return this.#nodes.some((node) => node.clients.isRefused("messages"))
      ? "The console lacks permission to publish. Grant its Redis user +publish &redlock:{guard}:handed:*."
      : "No node is reachable.";
  }

  #listen(node: ClientNode): Promise<boolean> {
    return node.clients.listen((reply) => {
      if (reply.kind === "report")
        this.#onReport(reply, node, reply.id.startsWith(PARTIAL), this.#sentAt.get(reply.id));
      this.#pending.get(reply.id)?.(reply);
    });
  }

  /** Publishes a request and waits until every receiver has replied, at most `waitMs`. */
  async #exchange(
    node: ClientNode,
    channels: readonly string[],
    command: ClientCommand,
    waitMs: number,
  ): Promise<Exchange> {
    const id = (command.kind === "report" && command.resource !== undefined ? PARTIAL : "") + randomUUID();
    const message = JSON.stringify({ ...command, id, replyTo: node.clients.replyTo });
    this.#sentAt.set(id, this.#clock.now());
    let lastReply: ClientReply | undefined;
    let missing = 0;
    const { promise: replied, resolve } = Promise.withResolvers<void>();
    this.#pending.set(id, (reply) => {
      lastReply = reply;
      missing -= 1;
      if (missing === 0) resolve();
    });
    const receivers = await Promise.all(channels.map((channel) => node.clients.publish(channel, message)));
    for (const count of receivers) missing += count ?? 0;
    if (missing > 0 && waitMs > 0) await waitAtMost(this.#clock, waitMs, replied);
    this.#pending.delete(id);
    return { receivers, lastReply };
  }
}
