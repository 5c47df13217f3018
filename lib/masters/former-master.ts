import { systemClock } from "@/lib/engine/redis";
import { type ClientFactory, Connection, type MasterStatus, type Reply } from "@/lib/engine/redis/node-api";
import { DOWN_LOGIN_MS } from "./login-risk";

const CHECK_EVERY_MS = 250;

/**
 * Finds out how long a master accepts writes after its Sentinels have named another one. They make it a replica only some seconds later, and
 * clients that are still connected acquire locks on it until then.
 */
export class FormerMaster {
  status: NonNullable<MasterStatus["formerMaster"]>;
  readonly #connection: Connection;
  readonly #timer: NodeJS.Timeout;

  constructor(createClient: ClientFactory, place: { readonly host: string; readonly port: number }) {
    const replacedAt = systemClock.now();
    this.status = { replacedAt, writableUntil: replacedAt };
    const fixed = { masterOf: { firstReplies: Promise.resolve(), place: () => place, watch: () => {} } };
    const connection = new Connection({
      createClient: (safe) => createClient({ ...safe, ...fixed }),
      silentAfterMs: () => 2000,
      onChange: () => {},
      onConnect: async (send) => this.#learn(await send("INFO", "replication")),
    });
    this.#connection = connection;
    this.#timer = setInterval(() => {
      if (systemClock.now() - replacedAt > DOWN_LOGIN_MS) void this.close();
      else if (connection.isUsable && !connection.hasUnanswered)
        void connection.send("INFO", "replication").then((reply) => this.#learn(reply));
    }, CHECK_EVERY_MS).unref();
  }

  close(): Promise<void> {
    clearInterval(this.#timer);
    return this.#connection.close();
  }

  #learn(reply: Reply): Reply {
    if (reply.kind !== "answer") return reply;
    const now = systemClock.now();
    const isMaster = /^role:master/m.test(String(reply.value));
    // It was demoted at some time since the last check, unless it was unreachable for long and came back as a replica.
    if (isMaster || now - this.status.writableUntil < 20 * CHECK_EVERY_MS)
      this.status = { ...this.status, writableUntil: now };
    if (!isMaster) void this.close();
    return reply;
  }
}
