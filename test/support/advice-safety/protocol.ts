// Messages between the test and its worker processes.

export const LIBRARIES = ["engine", "node-redlock"] as const;

export interface JobPlan {
  readonly library: (typeof LIBRARIES)[number];
  readonly resource: string;
  readonly ttlMs: number;
  /** Omitted: the job stays in its critical section as long as its lock is valid. */
  readonly workMs?: number;
  readonly renews?: boolean;
  /** Its work has stopped. Redis cannot show this; an operator who checks the worker finds out. */
  readonly hangs?: boolean;
  readonly skipsRelease?: boolean;
  readonly fair?: boolean;
  readonly label?: string;
  readonly intent?: "leader" | "expire";
  /** Runs in the engine's `using()`, which renews the lock. Omitted: a plain `acquire()`. */
  readonly onAbort?: "stops" | "continues";
  /** The resource of a `using()` job of the same worker. This job shares its signal, and is its last step. */
  readonly nestedIn?: string;
}

export type Report = { readonly id: number } & (
  | { readonly kind: "entered"; readonly at: number; readonly token: string; readonly validUntil: number }
  | { readonly kind: "renewed"; readonly validUntil: number }
  | { readonly kind: "aborted" }
  | { readonly kind: "left"; readonly at: number }
);

/** Unlike `performance.now()`, this clock has the same origin in every process. */
export function monotonicMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
