import type { ExtendOutcome, Refusal, ReleaseOutcome } from "./outcomes";

interface Message {
  readonly resources: readonly string[];
  readonly label: string | null;
}

/** What is published on each channel, when the operation has ended. No message contains a token. Times are milliseconds. */
export interface RedlockDiagnostics {
  acquire: Message & {
    readonly outcome: "acquired" | Refusal;
    readonly attempts: number;
    /** From the call to its result. */
    readonly waitMs: number;
  };
  extend: Message & { readonly outcome: ExtendOutcome["kind"] };
  release: Message & {
    readonly outcome: ReleaseOutcome["kind"];
    /** From the attempt that won to the call of release; null for a release by token. */
    readonly heldMs: number | null;
  };
}

/** In the form of `node:diagnostics_channel`. */
export type DiagnosticChannels = {
  readonly [Name in keyof RedlockDiagnostics]: {
    readonly hasSubscribers: boolean;
    publish(message: RedlockDiagnostics[Name]): void;
  };
};
