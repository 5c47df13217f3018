import { systemClock } from "@/lib/engine/redis";
import { CauseError, type ClientFactory } from "@/lib/engine/redis/node-api";
import { DOWN_LOGIN_MS, findLoginRisk } from "../login-risk";
import type { MemberInfo } from "./topology";

export const REPORTED_AS_FAILED = "the cluster reports it as failed";

/** Stops new connections to a member that has long been reported as failed. Open connections stay. */
export class LoginGate {
  /** Creates the member's clients. */
  readonly createClient: ClientFactory;
  /** Monotonic milliseconds; null while it has not failed. */
  #failedAt: number | null;

  /** @param isConfigured whether the node's URL has this address, which is always dialed */
  constructor({ host, port, hasFailed }: MemberInfo, createSeedClient: ClientFactory, isConfigured: boolean) {
    // A member that had failed before the console first saw it may have been gone for days.
    this.#failedAt = hasFailed ? Number.NEGATIVE_INFINITY : null;
    const place = (): { host: string; port: number } => {
      const isLongGone = this.#failedAt !== null && systemClock.now() - this.#failedAt > DOWN_LOGIN_MS;
      if (isLongGone) throw new CauseError({ code: "other", text: REPORTED_AS_FAILED });
      return { host, port };
    };
    const isExempt = isConfigured || findLoginRisk(createSeedClient) === "nobody";
    const gate = isExempt ? {} : { masterOf: { firstReplies: Promise.resolve(), place, watch: () => {} } };
    // The path of a Unix socket would take precedence, and lead to the seed.
    this.createClient = (safe) => createSeedClient({ ...safe, ...gate, host, port, path: undefined });
  }

  update({ hasFailed }: MemberInfo): void {
    this.#failedAt = hasFailed ? (this.#failedAt ?? systemClock.now()) : null;
  }
}
