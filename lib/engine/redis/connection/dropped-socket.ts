import type { Socket } from "node:net";
import type { Redis } from "ioredis";
import { performance, setImmediate, setTimeout } from "../timers";
import { isServerError } from "./connection-reason";

/** A socket that has owed a reply for this long is checked, milliseconds. */
export const SUSPECT_AFTER_MS = 200;

const TRIAL_MS_MAX = 3000;

/** A server that continues after a pause replies on its sockets one after another, milliseconds. */
const GRACE_MS_MIN = 30;

/**
 * Whether the network has dropped a socket that owes a reply without closing it, as a NAT or firewall does: the server then replies on a new
 * connection, but not on this one. The socket of a paused server must be kept, since only it keeps a release behind its acquire.
 *
 * @param socket undefined while its address is being resolved
 * @param trial a new client of the same server that is connecting; this closes it
 */
export function isDropped(socket: Socket | undefined, trial: Redis): Promise<boolean> {
  return new Promise((resolve) => {
    const decide = (verdict: boolean): void => {
      socket?.off("data", keep).off("close", keep);
      if (trial.stream === undefined) trial.disconnect();
      else trial.stream.destroy();
      resolve(verdict);
    };
    const keep = (): void => decide(false);
    socket?.setMaxListeners(0).once("data", keep).once("close", keep);
    setTimeout(keep, TRIAL_MS_MAX).unref();
    trial.on("error", keep).once("connect", () => trial.stream.unref());
    trial.once("ready", () => {
      const sentAt = performance.now();
      // A script, because CLIENT PAUSE WRITE holds those back but not a PING.
      void trial.eval("return 1", 0, (error) => {
        if (error && !isServerError(error)) return keep();
        const graceMs = Math.max(GRACE_MS_MIN, performance.now() - sentAt);
        setTimeout(() => setImmediate(() => decide(true)), graceMs).unref();
      });
    });
  });
}
