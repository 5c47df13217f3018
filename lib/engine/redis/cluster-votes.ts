import type {
  AcquireRequest,
  AcquireVote,
  CheckedLock,
  ExtendRequest,
  ExtendVote,
  Fault,
  HealRequest,
  HealVote,
  ReleaseRequest,
  ReleaseVote,
} from "@/lib/engine/core";
import type { Reply, Send } from "./connection/connection";
import { connectionCause, isServerError, serverWords } from "./connection/connection-reason";
import { keyArgument } from "./connection/key-bytes";
import { fingerprintOf } from "./fingerprint";
import { CHECK } from "./lua/scripts.generated";
import { checkInput, readCheck } from "./scripts/checks";
import { runScript, type Script } from "./scripts/script";
import { tokenArgument, VERB } from "./scripts/verbs";
import { type Judgement, UNEXPECTED, verdictOf } from "./scripts/votes";
import { CleanUp, releaseResultOf, sendRelease } from "./voting/clean-up";

export const NO_FENCES = { kind: "error", reason: "a Redis Cluster issues no fencing tokens" } as const satisfies Fault;

/** After the token and the ttl: no latest time of execution, since each master of a cluster has its own clock, and no restart guard. */
const UNGUARDED = [0, "off"] as const;

/** The lock scripts on a Redis Cluster, for applications and the console alike. */
export class ClusterVotes {
  readonly #send: Send;
  readonly #cleanUp: CleanUp;

  constructor(send: Send) {
    this.#send = send;
    this.#cleanUp = new CleanUp(async (release) => {
      const reply = await sendRelease(this.#send, release);
      // Repeated after a pause in any case: a cluster has no single connection whose opening could be awaited.
      return reply.kind === "answer" ? "confirmed" : "failed";
    });
  }

  async acquire(request: AcquireRequest): Promise<AcquireVote> {
    if (request.proposal !== undefined) return NO_FENCES;
    const judgement = await this.#vote(VERB.acquire.script, request);
    // ioredis may have sent the command twice, and the second one found the key of the first.
    const isOwn = judgement.kind === "refused" && judgement.holder === fingerprintOf(request.token);
    return isOwn ? { kind: "granted" } : (VERB.acquire.voteOf(judgement, request) as AcquireVote);
  }

  async extend(request: ExtendRequest): Promise<ExtendVote> {
    return VERB.extend.voteOf(await this.#vote(VERB.extend.script, request));
  }

  async heal(request: HealRequest): Promise<HealVote> {
    return VERB.heal.voteOf(await this.#vote(VERB.heal.script, request), request) as HealVote;
  }

  async release(request: ReleaseRequest): Promise<ReleaseVote> {
    const reply = await sendRelease(this.#send, request);
    this.#cleanUp.add(request, reply.kind === "answer" ? releaseResultOf(reply) : "failed");
    return VERB.release.voteOf(judgementOf(reply, request.resources));
  }

  async check(locks: readonly CheckedLock[]): Promise<readonly ExtendVote[]> {
    const answers = locks.map(async (lock) => {
      const reply = await runScript(this.#send, CHECK, checkInput([lock], { keys: [], args: UNGUARDED }));
      return readCheck(reply, [lock], judgementOf);
    });
    return (await Promise.all(answers)).flat();
  }

  /** Stops repeating unconfirmed releases. */
  stop(): void {
    this.#cleanUp.stop();
  }

  async #vote(script: Script, request: ExtendRequest): Promise<Judgement> {
    const { resources, ttlMs } = request;
    const input = { keys: resources.map(keyArgument), args: [tokenArgument(request), ttlMs, ...UNGUARDED] };
    const reply = await runScript(this.#send, script, input, () => !request.isCancelled());
    return judgementOf(reply, resources);
  }
}

/** For a command that ioredis rejected. */
export function replyFromError(error: unknown): Reply {
  if (isServerError(error)) return { kind: "error", reason: serverWords(error) };
  return { kind: "lost", reason: connectionCause(error).text };
}

function judgementOf(reply: Reply, resources: readonly string[]): Judgement {
  const verdict = verdictOf(reply, resources);
  return verdict.kind === "barred" ? UNEXPECTED : verdict;
}
