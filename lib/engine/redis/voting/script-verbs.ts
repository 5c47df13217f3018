import type {
  AcquireRequest,
  AcquireVote,
  Fault,
  FenceReading,
  Marked,
  MarkedVote,
  Marker,
  RaiseFenceRequest,
  RaiseFenceVote,
  ReleaseRequest,
  ReleaseVote,
  RestoreFenceRequest,
  RestoreFenceVote,
} from "@/lib/engine/core";
import type { Argument } from "../connection/command";
import type { Connection, Reply } from "../connection/connection";
import { keyArgument } from "../connection/key-bytes";
import type { TimeLimits } from "../connection/node-limits";
import { type GuardInput, type MarkedReply, mayBeAboutMarker } from "../guard/auto-guard";
import { unguardedInput } from "../guard/node-guard";
import type { Health } from "../health/health";
import { ACQUIRE_QUEUED, GRANT_NEXT_WAITER, RAISE_FENCE, RESTORE_FENCE } from "../lua/scripts.generated";
import { FENCE_KEY, fenceKeys, queueKeys } from "../scripts/keys";
import { runScript, type Script, type ScriptInput } from "../scripts/script";
import { type AnyVote, VERB } from "../scripts/verbs";
import { fenceFault, type Judgement, UNEXPECTED, verdictOf, voteOf } from "../scripts/votes";
import { performance } from "../timers";
import { type CleanUp, releaseResultOf, sendRelease } from "./clean-up";

const NO_COUNTERS_BEHIND_PROXY =
  "has no fence counters: if this proxy shards keys, fencing needs a direct connection to a master";

const GRACE_PERIOD = "it has restarted, and holders may still reclaim their locks";

/** What is needed to send a vote request and to decide whether its reply counts. */
export interface VotingSetup {
  readonly connection: Connection;
  /** The server refuses a vote request that it executes after the limit of a vote. */
  readonly limits: TimeLimits;
  readonly health: Health;
  readonly cleanUp: CleanUp;
}

/** Null when a vote may be requested. Nothing is sent to an unresponsive node: each request would take its whole time limit. */
export function cannotVote({ connection, health }: VotingSetup): Fault | null {
  if (!connection.isUsable) return { kind: "unreachable", reason: connection.reason };
  const unsafe = health.unsafeReason();
  if (unsafe === null) return null;
  return { kind: "error", reason: unsafe, ...(health.hasClockFault && { code: "clock" }) };
}

/** Tells an engine that waits for its quorum whether an unreachable node was sent the request. @param reply left out when nothing was sent */
export function describeOutage<Vote extends { readonly kind: string }>(
  { connection }: VotingSetup,
  request: Pick<AcquireRequest, "timeLeftMs">,
  vote: Vote,
  reply?: Reply,
): Vote {
  const leftMs = vote.kind === "unreachable" ? (request.timeLeftMs?.() ?? 0) : 0;
  if (leftMs <= 0) return vote;
  // The reconnect backoff may be longer than the wait.
  if (!connection.isOpen && connection.downForMs < leftMs) void connection.whenOpen();
  if (reply?.kind === "lost") return { ...vote, isReplyLost: true };
  return Number.isFinite(connection.downForMs) ? { ...vote, downForMs: connection.downForMs } : vote;
}

/** Reads the reply of a script. When the guard refused the vote, its state is updated and the fault returned. */
export function judge({ health }: VotingSetup, reply: Reply, resources: readonly string[], sentAt: number): Judgement {
  const verdict = verdictOf(reply, resources);
  if (verdict.kind !== "barred") return verdict;
  const { admission } = verdict;
  if (admission.word === "fence") {
    const fault = fenceFault(admission);
    // Counters are restored only on the shard of FENCE_KEY.
    return health.isBehindProxy && "lacksFence" in fault ? { ...fault, reason: NO_COUNTERS_BEHIND_PROXY } : fault;
  }
  if (admission.word === "grace") return { kind: "quarantined", forMs: admission.number, reason: GRACE_PERIOD };
  if (admission.word === "stale") health.clock.time.learn(admission.number, { sentAt, receivedAt: performance.now() });
  const fault = health.guard.learn(admission);
  health.barred();
  return fault;
}

/** Adds the marker to a vote that says whether the node has the key. */
export function withMarker<Vote extends AnyVote>(vote: Vote, marker: Marker | undefined): Marked<Vote> | MarkedVote {
  if (marker === undefined) return vote;
  // Copying is slow, and nearly every vote is this one.
  if (vote === VERB.acquire.done) return { kind: "granted", marker };
  const isSilent = vote.kind === "timeout" || vote.kind === "unreachable" || vote.kind === "error";
  return isSilent && !("lacksFence" in vote) ? vote : Object.assign({ marker }, vote);
}

/** A request of a fair lock. */
export type Queued<Request extends AcquireRequest | ReleaseRequest> = Request & {
  readonly queue: NonNullable<Request["queue"]>;
};

/**
 * Requests that are a script call of their own: those of fair locks, and those about fence counters. They use the connection of all votes, which keeps
 * their order: raised counters must not overtake the acquire that they belong to.
 */
export class ScriptVerbs {
  readonly #setup: VotingSetup;

  constructor(setup: VotingSetup) {
    this.#setup = setup;
  }

  async acquire(request: Queued<AcquireRequest>): Promise<AcquireVote> {
    const { resources, ttlMs, proposal, queue } = request;
    const { health, limits, cleanUp } = this.#setup;
    const fault = cannotVote(this.#setup);
    if (fault !== null) {
      if (queue.round === 1) cleanUp.noteUnsent(queue.waiter);
      return describeOutage(this.#setup, request, fault);
    }
    cleanUp.noteSent(queue.waiter);
    const { guard } = health;
    const sentAt = performance.now();
    const { reply, marker } = await runGuarded(
      this.#setup,
      ACQUIRE_QUEUED,
      (admission) => acquireInput(request, admission),
      guard.wordsOfVote(guard.notAfter(request.timeLeftMs?.() ?? Math.min(limits.voteMs, ttlMs / 2)), request.serial),
      () => !request.isCancelled(),
    );
    if (reply.kind === "lost") cleanUp.doubt(queue.waiter, ttlMs);
    health.denial.note(reply);
    const judgement = judge(this.#setup, reply, resources, sentAt);
    if (reply.kind === "lost" || judgement.kind === "code") guard.noteTtl(ttlMs);
    if (judgement.kind === "code" || judgement.kind === "refused") guard.voted(sentAt);
    const vote = (proposal === undefined ? VERB.acquire : VERB.acquireFenced).voteOf(judgement, request) as AcquireVote;
    return withMarker(describeOutage(this.#setup, request, vote, reply), marker);
  }

  /** Is sent on an unresponsive connection as well, where it waits behind its acquires. */
  async release(request: Queued<ReleaseRequest>): Promise<ReleaseVote> {
    const sentAt = performance.now();
    const reply = await sendRelease(this.#setup.connection.send, request);
    this.#setup.cleanUp.add(request, releaseResultOf(reply));
    const vote = VERB.release.voteOf(judge(this.#setup, reply, request.resources, sentAt));
    return describeOutage(this.#setup, request, vote, reply);
  }

  /** Hands a free key to the head of its queue, after a release that ignored the queue. Without this the head finds the key with its next attempt. */
  async grantNextWaiter(resource: string): Promise<void> {
    const keys = [keyArgument(resource), ...queueKeys(resource)];
    await runScript(this.#setup.connection.send, GRANT_NEXT_WAITER, { keys, args: [] });
  }

  async raiseFence(request: RaiseFenceRequest): Promise<RaiseFenceVote> {
    const { resources, token, fence } = request;
    const input = { keys: [...resources.map(keyArgument), ...fenceKeys(resources)], args: [token, fence] };
    const { judgement } = await this.#run(RAISE_FENCE, input, request);
    if (judgement.kind === "missing") return judgement;
    if (judgement.kind !== "code") return voteOf(judgement);
    return judgement.code === 0 ? { kind: "raised" } : UNEXPECTED;
  }

  async readFence(): Promise<FenceReading> {
    const { judgement, marker } = await this.#run(RESTORE_FENCE, fenceInput("", ""));
    if (judgement.kind === "code")
      return { kind: "high_water", fence: judgement.code < 0 ? null : judgement.code, marker };
    return judgement.kind === "missing" || judgement.kind === "refused" ? UNEXPECTED : judgement;
  }

  async restoreFence(request: RestoreFenceRequest): Promise<RestoreFenceVote> {
    const { judgement } = await this.#run(RESTORE_FENCE, fenceInput(request.fence, request.markerId ?? ""), request);
    if (judgement.kind === "missing" || judgement.kind === "refused") return UNEXPECTED;
    if (judgement.kind !== "code") return judgement;
    if (request.isGuess) this.#setup.health.fencesGuessed();
    return { kind: "restored" };
  }

  /** @param input of a script without the guard; or as a function, of one that the server refuses to execute too late, or when it may have lost votes */
  async #run(
    script: Script,
    input: ScriptInput | GuardedInput,
    { resources = [], isCancelled }: Partial<Pick<RaiseFenceRequest, "resources" | "isCancelled">> = {},
  ): Promise<{ readonly judgement: Judgement; readonly marker?: Marker | undefined }> {
    const fault = cannotVote(this.#setup);
    if (fault !== null) return { judgement: fault };
    const { connection, health, limits } = this.#setup;
    const sentAt = performance.now();
    const mayContinue = (): boolean => !isCancelled?.();
    const { reply, marker }: MarkedReply =
      typeof input === "function"
        ? await runGuarded(
            this.#setup,
            script,
            input,
            health.guard.words(health.guard.notAfter(limits.voteMs)),
            mayContinue,
          )
        : { reply: await runScript(connection.send, script, input, mayContinue) };
    health.denial.note(reply);
    return { judgement: judge(this.#setup, reply, resources, sentAt), marker };
  }
}

/** Runs a script again without the marker of the guard mode auto, if the server refuses its keys. */
export async function runGuarded(
  { connection, health }: VotingSetup,
  script: Script,
  input: GuardedInput,
  guard: GuardInput,
  mayContinue: () => boolean,
): Promise<MarkedReply> {
  const reply = await runScript(connection.send, script, input(guard), mayContinue);
  if (reply.kind !== "error" || !mayBeAboutMarker(reply, guard) || !mayContinue()) {
    return health.guard.auto?.read(reply, guard, performance.now()) ?? { reply };
  }
  const second = await runScript(connection.send, script, input(unguardedInput(Number(guard.args[0]))), mayContinue);
  if (second.kind === "answer") health.guard.auto?.noteRefusal(reply.reason);
  return { reply: second };
}

/** The whole input of a script, from the guard's part of it. */
type GuardedInput = (guard: ScriptInput) => ScriptInput;

function fenceInput(value: Argument, markerId: string): GuardedInput {
  return ({ keys, args }) => ({ keys: [FENCE_KEY, ...keys], args: [value, markerId, ...args] });
}

function acquireInput(
  { resources, token, ttlMs, proposal, queue }: Queued<AcquireRequest>,
  admission: ScriptInput,
): ScriptInput {
  const keys = resources.flatMap((resource) => [
    keyArgument(resource),
    ...(proposal === undefined ? [] : fenceKeys(resources)),
    ...queueKeys(resource),
  ]);
  const { waiter, since, round, aliveForMs, handOverMs } = queue;
  const fence = proposal === undefined ? [] : [proposal.fence, proposal.limit];
  const place = [waiter, since === null ? "" : Math.floor(since), round, aliveForMs, handOverMs];
  return { keys: [...keys, ...admission.keys], args: [token, ttlMs, ...admission.args, ...fence, ...place] };
}
