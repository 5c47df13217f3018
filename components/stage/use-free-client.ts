import { useEffect, useRef, useState } from "react";
import { type AcquireAnswer, acquireLock, describeError, heldLocks, releaseLock } from "@/lib/web";

/** Prefixed, so that it cannot collide with an application's lock on external nodes. */
export const RESOURCE = "redlock-console:stage";
const TTL_MS = 15_000;

type Outcome =
  | { readonly kind: "idle" | "acquiring" | "releasing" | "released" | "expired" | "lost" }
  | { readonly kind: "refused"; readonly answer: AcquireAnswer }
  | { readonly kind: "held"; readonly answer: AcquireAnswer; readonly validityMs: number }
  | { readonly kind: "failed"; readonly message: string };

export interface FreeClient {
  readonly id: string;
  readonly outcome: Outcome;
  /** Time of the outcome, monotonic milliseconds. */
  readonly sinceMs: number;
  /** Of its latest token, which may outlive the lock on a node that missed the release. */
  readonly fingerprint: string | null;
  /** Releases the lock if the client holds it, otherwise acquires it. */
  readonly toggle: () => void;
}

/**
 * A client of free play. It acquires a real lock, with its own token.
 *
 * @param skipNodes the nodes that it is disconnected from; undefined where nodes are really stopped
 */
export function useFreeClient(id: string, skipNodes: string[] | undefined): FreeClient {
  const [state, setState] = useState<Pick<FreeClient, "outcome" | "sinceMs">>({
    outcome: { kind: "idle" },
    sinceMs: 0,
  });
  const [fingerprint, setFingerprint] = useState<string | null>(null);
  const { outcome, sinceMs } = state;
  const request = useRef<AbortController | null>(null);
  useEffect(() => () => request.current?.abort(), []);
  useEffect(() => {
    if (outcome.kind !== "held") return;
    const endMs = sinceMs + outcome.validityMs;
    const timer = setTimeout(() => {
      if (outcome.answer.lock !== null) heldLocks.forget(outcome.answer.lock.token);
      setState({ outcome: { kind: "expired" }, sinceMs: endMs });
    }, endMs - performance.now());
    return () => clearTimeout(timer);
  }, [outcome, sinceMs]);

  // Leaving free play releases its locks on all nodes. If that fails, they expire with their TTL.
  const canSkip = skipNodes !== undefined;
  const tokens = useRef(new Set<string>());
  useEffect(
    () => () => {
      const locks = heldLocks.get().filter(({ token }) => tokens.current.has(token));
      void Promise.allSettled(locks.map((lock) => releaseLock(lock, canSkip ? [] : undefined)));
    },
    [canSkip],
  );

  const show = (next: Outcome): void => setState({ outcome: next, sinceMs: performance.now() });
  const acquire = async (): Promise<Outcome> => {
    show({ kind: "acquiring" });
    request.current = new AbortController();
    const body = { resources: [RESOURCE], ttlMs: TTL_MS, waitMs: 0, keepAlive: false, fencing: false, skipNodes };
    const answer = await acquireLock(body, request.current.signal);
    if (answer.lock === null) return { kind: "refused", answer };
    tokens.current.add(answer.lock.token);
    setFingerprint(answer.lock.fingerprint);
    return { kind: "held", answer, validityMs: answer.lock.validityMs };
  };
  const release = async (): Promise<Outcome> => {
    show({ kind: "releasing" });
    const lock = heldLocks.get().find((held) => held.fingerprint === fingerprint);
    if (lock === undefined) return { kind: "idle" };
    const { outcome: kind } = await releaseLock(lock, skipNodes);
    if (kind !== "unknown") return { kind };
    return { kind: "failed", message: "Release not confirmed. Remaining keys expire with their TTL." };
  };
  const toggle = (): void => {
    if (outcome.kind === "acquiring" || outcome.kind === "releasing") return;
    (outcome.kind === "held" ? release() : acquire()).then(show, (cause: unknown) => {
      show({ kind: "failed", message: describeError(cause) });
    });
  };
  return { id, outcome, sinceMs, fingerprint, toggle };
}
