import type { Reply, Send } from "../connection/connection";
import { hasAnswered } from "../connection/connection-reason";
import { MARKER_KEY } from "../scripts/keys";

const UNSUPPORTED: Reply = { kind: "error", reason: "not supported by the proxy" };
const INFO_SCRIPT = "return redis.call('INFO', unpack(ARGV))";

/** Lost handshakes in a row before an endpoint that once accepted all commands is tried as a proxy. */
const LOSSES_AFTER_SUCCESS = 5;

/**
 * Support for proxies such as twemproxy, which close the connection on a command that they cannot route by a key.
 *
 * That looks like a network fault. So after a lost handshake the next one avoids such commands, and they are then tried on the reading
 * connection, where a disconnect costs no vote.
 */
export class ProxyFallback {
  #state: "off" | "suspected" | "confirmed" = "off";
  #isCheckDue = false;
  #lossesLeft = 1;

  get isActive(): boolean {
    return this.#state !== "off";
  }

  get isConfirmed(): boolean {
    return this.#state === "confirmed";
  }

  /** Adapts the commands of health checks. INFO goes through a script, so that replicas and duplicate servers are still found. */
  adapt(send: Send): Send {
    if (!this.isActive) return send;
    return async (command, ...args) =>
      command === "INFO" ? send("EVAL", INFO_SCRIPT, 1, MARKER_KEY, ...args) : UNSUPPORTED;
  }

  noteHandshake(isAnswered: boolean): void {
    // Stays active after a loss too: two users of one socket would otherwise close it for each other in turn.
    if (!this.isActive) {
      this.#lossesLeft = isAnswered ? LOSSES_AFTER_SUCCESS : this.#lossesLeft - 1;
      if (this.#lossesLeft <= 0) this.#state = "suspected";
    }
    this.#isCheckDue = this.isActive;
  }

  async verify(send: Send): Promise<void> {
    if (!this.#isCheckDue || !hasAnswered(await send("PING"))) return;
    const replies = await Promise.all([
      send("TIME"),
      send("INFO", "server"),
      send("SCRIPT", "LOAD", INFO_SCRIPT),
      send("CONFIG", "GET", "save"),
      send("EVAL", "return 1", 0),
    ]);
    this.#state = replies.every(hasAnswered) ? "off" : "confirmed";
    this.#isCheckDue = false;
    this.#lossesLeft = LOSSES_AFTER_SUCCESS;
  }
}
