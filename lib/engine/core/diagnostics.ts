import type { ExtendOutcome, Refusal, ReleaseOutcome } from "./outcomes";

/** The fields that every diagnostics message has. */
interface Message {
  /** The names of the lock's resources. */
  readonly resources: readonly string[];
  /** The lock's `label` setting; null without one. */
  readonly label: string | null;
}

/**
 * The messages published on the `node:diagnostics_channel` channels `redlock:acquire`, `redlock:extend` and
 * `redlock:release` when an operation ends. No message contains a token.
 */
export interface RedlockDiagnostics {
  /** The message on `redlock:acquire`: a call has acquired its lock or given up. */
  acquire: Message & {
    /** `acquired`, or the reason why the lock was refused. */
    readonly outcome: "acquired" | Refusal;
    /** The number of attempts that the call made. */
    readonly attempts: number;
    /** The time from the call to its result, in milliseconds. */
    readonly waitMs: number;
  };
  /** The message on `redlock:extend`: a manual or automatic extension has ended, with this `outcome`. */
  extend: Message & { readonly outcome: ExtendOutcome["kind"] };
  /** The message on `redlock:release`: a release has ended. */
  release: Message & {
    /** The `kind` of the release's outcome. */
    readonly outcome: ReleaseOutcome["kind"];
    /**
     * The time from the start of the successful attempt to the call of `release`, in milliseconds; null for a release
     * by token, without the `Lock` object.
     */
    readonly heldMs: number | null;
  };
}

/** The channels on which the engine publishes: the part of `node:diagnostics_channel`'s `Channel` that it uses. */
export type DiagnosticChannels = {
  readonly [Name in keyof RedlockDiagnostics]: {
    readonly hasSubscribers: boolean;
    publish(message: RedlockDiagnostics[Name]): void;
  };
};
