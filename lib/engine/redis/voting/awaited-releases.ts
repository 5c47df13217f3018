import type { ReleaseRequest, VoteSink } from "@/lib/engine/core";
import type { Send } from "../connection/connection";
import { type AnyVote, VERB } from "../scripts/verbs";
import { performance } from "../timers";
import { sendRelease } from "./clean-up";
import { judge, type VotingSetup } from "./script-verbs";

const RELEASES_MAX = 10_000;

interface AwaitedRelease {
  readonly request: ReleaseRequest;
  readonly onVote: (vote: AnyVote, tookMs: number) => void;
}

/** Gets the votes of releases whose callers wait for a reconnect. `CleanUp` removes the keys in any case, but reports to no one. */
export class AwaitedReleases {
  readonly #setup: VotingSetup;
  readonly #waiting = new Set<AwaitedRelease>();
  /** Writes to the latest connection, even during its handshake. */
  #send: Send | null = null;

  constructor(setup: VotingSetup) {
    this.#setup = setup;
  }

  /** Must run before `CleanUp` repeats the same releases, or they would find their keys gone. */
  onConnect(send: Send): void {
    this.#send = send;
    for (const release of this.#waiting) void this.#deliver(release);
  }

  /** Passes the vote on to `sink`. If the connection was down, a second vote follows from the next one. */
  watch(request: ReleaseRequest, sink: VoteSink<AnyVote>): VoteSink<AnyVote> {
    return {
      vote: (nodeIndex, first, tookMs) => {
        if (first.kind !== "unreachable" || (first.downForMs === undefined && !first.isReplyLost)) {
          return sink.vote(nodeIndex, first, tookMs);
        }
        sink.vote(nodeIndex, { ...first, downForMs: this.#setup.connection.downForMs }, tookMs);
        this.#add({
          request,
          // After a lost reply a missing key proves nothing: the first release may have deleted it.
          onVote: (vote, ms) => sink.vote(nodeIndex, first.isReplyLost && vote.kind !== "released" ? first : vote, ms),
        });
      },
    };
  }

  #add(release: AwaitedRelease): void {
    for (const oldest of this.#waiting) {
      if (isAwaited(oldest) && this.#waiting.size < RELEASES_MAX) break;
      this.#waiting.delete(oldest);
    }
    this.#waiting.add(release);
    void this.#deliver(release);
  }

  async #deliver(release: AwaitedRelease): Promise<void> {
    if (!isAwaited(release)) this.#waiting.delete(release);
    else if (this.#send !== null) {
      const sentAt = performance.now();
      const reply = await sendRelease(this.#send, release.request, "EVAL");
      if (reply.kind === "not_sent") return;
      this.#waiting.delete(release);
      const judgement = judge(this.#setup, reply, release.request.resources, sentAt);
      release.onVote(VERB.release.voteOf(judgement), performance.now() - sentAt);
    }
  }
}

function isAwaited({ request }: AwaitedRelease): boolean {
  return (request.timeLeftMs?.() ?? 0) > 0;
}
