import type { Reply, Send } from "../connection/connection";

/** The commands of a probe that managed servers and ACLs often refuse, and that locks do not need. */
const OPTIONAL_COMMANDS = ["CONFIG", "DBSIZE", "GETRANGE"];
const PROBES_PER_RETRY = 20;

/** Keeps probes from repeating a refused command: each refusal counts in the server's error statistics and ACL log. */
export class RefusedCommands {
  readonly #refusals = new Map<string, Reply>();
  #probes = 0;

  /** The `send` of one probe. In most routine probes, it answers a refused command with its last refusal. */
  skip(send: Send, isRoutine: boolean): Send {
    this.#probes += 1;
    if (!isRoutine || this.#probes % PROBES_PER_RETRY === 0) this.#refusals.clear();
    return (command, ...args) => {
      if (!OPTIONAL_COMMANDS.includes(command)) return send(command, ...args);
      const refusal = this.#refusals.get(command);
      if (refusal !== undefined) return Promise.resolve(refusal);
      return send(command, ...args).then((reply) => {
        if (reply.kind === "error" && /^(NOPERM|ERR unknown)/.test(reply.reason)) this.#refusals.set(command, reply);
        return reply;
      });
    };
  }
}
