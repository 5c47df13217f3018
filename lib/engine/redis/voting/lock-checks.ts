import type { AutoGuard, CheckedLock, ExtendVote, Marked, Marker } from "@/lib/engine/core";
import type { MarkedReply, NodeAutoGuard } from "../guard/auto-guard";
import { CHECK_WITHIN_MS } from "../guard/node-guard";
import { factsFromInfo } from "../health/facts";
import { CHECK, RECLAIM } from "../lua/scripts.generated";
import { checkInput, readCheck, reclaimInput, splitCheck } from "../scripts/checks";
import type { ScriptInput } from "../scripts/script";
import { performance } from "../timers";
import type { LockVerbs } from "./lock-verbs";
import { cannotVote, judge, runGuarded, type VotingSetup } from "./script-verbs";

/** A holder's checks and reclaims on one node. They use the connection of the votes, which keeps them ahead of a release. */
export class LockChecks implements AutoGuard {
  readonly #setup: VotingSetup;
  readonly #guard: NodeAutoGuard;
  readonly #verbs: Pick<LockVerbs, "cluster">;

  constructor(setup: VotingSetup, guard: NodeAutoGuard, verbs: Pick<LockVerbs, "cluster">) {
    this.#setup = setup;
    this.#guard = guard;
    this.#verbs = verbs;
  }

  get marker(): Marker | undefined {
    return this.#guard.marker;
  }

  onReconnect(listener: () => void): () => void {
    return this.#guard.onReconnect(listener);
  }

  async check(locks: readonly CheckedLock[], serial?: number): Promise<readonly Marked<ExtendVote>[]> {
    if (this.#verbs.cluster !== null) return this.#verbs.cluster.check(locks);
    const fault = cannotVote(this.#setup);
    if (fault?.kind === "unreachable") this.#setup.connection.hurry();
    if (fault !== null) return locks.map(() => fault);
    if (locks.length > 0 && locks[0]?.reclaim === undefined && this.#guard.lacksInfoInScripts) {
      // Behind a proxy that keeps its connections, nothing else shows an idle holder that the server has changed.
      const info = await this.#setup.connection.send("INFO");
      if (info.kind === "answer") this.#guard.learn(factsFromInfo(String(info.value)));
    }
    const calls = splitCheck(locks, this.#setup.health.isSingleServer);
    return (await Promise.all(calls.map((call) => this.#call(call, serial)))).flat();
  }

  async #call(locks: readonly CheckedLock[], serial?: number): Promise<readonly Marked<ExtendVote>[]> {
    const { connection, health } = this.#setup;
    const sentAt = performance.now();
    const input = (guard: ScriptInput): ScriptInput => checkInput(locks, guard);
    const { reply, marker } = await (locks[0]?.reclaim === undefined
      ? runGuarded(this.#setup, CHECK, input, health.guard.words(0, serial, "checked"), () => true)
      : this.#reclaim(locks));
    // After a failover the address leads to the new primary, while old sockets stay with the demoted one.
    if (reply.kind === "error" && reply.reason.includes("READONLY")) connection.replace();
    const answers = readCheck(reply, locks, (each, resources) => judge(this.#setup, each, resources, sentAt));
    return answers.map((answer) => ({ ...answer, marker }));
  }

  /** Sends the source, not the hash: after NOSCRIPT, a release could overtake the second command. */
  async #reclaim(locks: readonly CheckedLock[]): Promise<MarkedReply> {
    const { cleanUp, connection, health } = this.#setup;
    const guard = health.guard.words(health.guard.notAfter(CHECK_WITHIN_MS));
    const { keys, args } = reclaimInput(locks, guard, this.#guard.mayHaveUnnoticedRestart);
    const reply = await connection.send("EVAL", RECLAIM.source, keys.length, ...keys, ...args);
    if (reply.kind === "lost") for (const { token } of locks) cleanUp.doubt(token, CHECK_WITHIN_MS);
    return this.#guard.read(reply, guard, performance.now());
  }
}
