import type {
  AcquireRequest,
  AcquireVote,
  ExtendRequest,
  ExtendVote,
  HealVote,
  ReleaseRequest,
  ReleaseVote,
} from "@/lib/engine/core";
import { ACQUIRE, ACQUIRE_FENCED, BATCH, EXTEND, HEAL, RAISE_FENCE, RELEASE } from "../lua/scripts.generated";
import type { Script } from "./script";
import { type Judgement, UNEXPECTED, voteOf } from "./votes";

export type AnyVote = AcquireVote | ExtendVote | HealVote | ReleaseVote;
export type Request = AcquireRequest | ReleaseRequest;

/** The token as the scripts take it. In a takeover, each token that it replaces follows after a NUL. */
export function tokenArgument({ token, replaces }: Pick<ExtendRequest, "token" | "replaces">): string {
  return replaces === undefined ? token : [token, ...replaces].join("\0");
}

/** One kind of request to a node. */
export interface Verb {
  /** For a request that is sent alone. */
  readonly script: Script;
  /** Stands for it in a batch. */
  readonly letter: string;
  /** The reply only counts if the restart guard admits the node. */
  readonly isVote: boolean;
  readonly isCreating: boolean;
  /** The script needs the keys of the fence counters. */
  readonly isFenced: boolean;
  /** The vote for the reply 0, which is nearly every one; null when the vote depends on the request. */
  readonly done: AnyVote | null;
  voteOf(judgement: Judgement, asked: Request): AnyVote;
}

/** 0 means success; any other code is unexpected. */
function codeless<Vote extends AnyVote>(done: Vote): Pick<Verb, "done" | "voteOf"> {
  return {
    done,
    voteOf: (judgement) => (judgement.kind !== "code" ? voteOf(judgement) : judgement.code === 0 ? done : UNEXPECTED),
  };
}

const PLAIN = { isVote: true, isCreating: true, isFenced: false } as const;

const RELEASE_VERB = {
  ...PLAIN,
  script: RELEASE,
  letter: "r",
  isVote: false,
  isCreating: false,
  done: { kind: "released" },
  voteOf(judgement: Judgement): ReleaseVote {
    if (judgement.kind !== "code") return voteOf(judgement);
    return { kind: judgement.code === 0 ? "released" : "gone" };
  },
} as const;

export const VERB = {
  acquire: { ...PLAIN, script: ACQUIRE, letter: "a", ...codeless({ kind: "granted" }) },
  acquireFenced: {
    ...PLAIN,
    script: ACQUIRE_FENCED,
    letter: "f",
    isFenced: true,
    done: null,
    voteOf(judgement: Judgement, asked: Request): AcquireVote {
      if (judgement.kind !== "code") return voteOf(judgement);
      // 0 stands for the proposed fence.
      const fence = judgement.code === 0 && "proposal" in asked ? asked.proposal?.fence : judgement.code;
      return fence !== undefined && fence > 0 ? { kind: "granted", fence } : UNEXPECTED;
    },
  },
  extend: {
    ...PLAIN,
    script: EXTEND,
    letter: "e",
    isCreating: false,
    done: { kind: "extended" },
    voteOf(judgement: Judgement): ExtendVote {
      if (judgement.kind === "missing") return judgement;
      if (judgement.kind !== "code") return voteOf(judgement);
      return judgement.code === 0 ? { kind: "extended" } : UNEXPECTED;
    },
  },
  heal: { ...PLAIN, script: HEAL, letter: "h", ...codeless({ kind: "healed" }) },
  release: RELEASE_VERB,
  /**
   * Of a lock that is still valid. In a batch many of them are compared and deleted with two commands, since calls from Lua are the largest cost. Only a
   * program that overwrites a valid lock can have stored a long value there, so reading the values is cheap.
   */
  releaseValid: { ...RELEASE_VERB, letter: "v" },
} as const satisfies Record<string, Verb>;

/** Loaded when the connection of the votes opens, so that the first vote needs one round trip. */
export const LOCK_SCRIPTS: readonly Script[] = [ACQUIRE, EXTEND, HEAL, RELEASE, ACQUIRE_FENCED, RAISE_FENCE, BATCH];
