import { useEffect, useEffectEvent, useRef, useState } from "react";
import { type AcquireAnswer, describeError, readLock } from "@/lib/web";
import { acquire, LOCK_ID, RENEW_FOR_MS, release, renewWithout, type SkipNodes } from "./stage-lock";
import { updateValidity, type Validity } from "./validity";

const READ_EVERY_MS = 1000;
const REFUSAL_SHOWN_MS = 6000;
const TOKENS_MAX = 100;

interface Held {
  readonly kind: "held";
  readonly answer: AcquireAnswer;
  readonly lock: NonNullable<AcquireAnswer["lock"]>;
  readonly validity: Validity;
}

type Outcome =
  | { readonly kind: "idle" | "acquiring" | "releasing" | "released" | "expired" | "lost" }
  | { readonly kind: "refused"; readonly answer: AcquireAnswer }
  | Held
  | { readonly kind: "failed"; readonly message: string };

export interface FreeClient {
  readonly id: string;
  readonly outcome: Outcome;
  /** Time of the outcome, monotonic milliseconds. A renewal does not change it. */
  readonly sinceMs: number;
  /** Of its tokens, latest first, which may outlive their locks on a node that missed the release. */
  readonly fingerprints: readonly string[];
  /** Releases the lock if the client holds it, otherwise acquires it. */
  readonly toggle: () => void;
  /** Forgets its outcome and abandons a pending acquire. It releases nothing. */
  readonly reset: () => void;
}

const IDLE: Pick<FreeClient, "outcome" | "sinceMs"> = { outcome: { kind: "idle" }, sinceMs: 0 };

/** A client of Present. It acquires a real lock, with its own token, and follows the renewals. */
export function useFreeClient(id: string, skipNodes: SkipNodes): FreeClient {
  const [{ outcome, sinceMs }, setState] = useState(IDLE);
  const [fingerprints, setFingerprints] = useState<readonly string[]>([]);
  const request = useRef<AbortController | null>(null);
  useEffect(() => () => request.current?.abort(), []);
  const show = (next: Outcome): void => setState({ outcome: next, sinceMs: performance.now() });
  const held = outcome.kind === "held" ? outcome : null;
  const token = held?.lock.token;

  useEffect(() => {
    if (outcome.kind !== "refused") return;
    const timer = setTimeout(() => setState(IDLE), REFUSAL_SHOWN_MS);
    return () => clearTimeout(timer);
  }, [outcome]);

  const onReading = useEffectEvent((lock: Parameters<typeof updateValidity>[2]): void => {
    if (held === null) return;
    const nowMs = performance.now();
    const validity = updateValidity(held.validity, held.lock.fingerprint, lock, nowMs);
    if (validity !== null) {
      setState((state) => (state.outcome === held ? { ...state, outcome: { ...held, validity } } : state));
      return;
    }
    show({ kind: nowMs - sinceMs < RENEW_FOR_MS ? "lost" : "expired" });
    // Failed renewals have extended the keys on the remaining nodes. If the release fails too, they expire.
    release(held.lock.token, skipNodes).catch(() => undefined);
  });
  useEffect(() => {
    if (token === undefined) return;
    let isCurrent = true;
    const read = async (): Promise<void> => {
      const lock = await readLock(LOCK_ID).catch(() => null);
      if (!isCurrent) return;
      onReading(lock);
      timer = setTimeout(read, READ_EVERY_MS);
    };
    let timer = setTimeout(read, READ_EVERY_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [token]);

  // The nodes that the console skips when it renews.
  const skipped = useRef(skipNodes);
  useEffect(() => {
    if (token === undefined || skipNodes === undefined || skipNodes === skipped.current) return;
    skipped.current = skipNodes;
    // If the console cannot be reached, the page already says so.
    renewWithout(token, skipNodes).catch(() => undefined);
  }, [token, skipNodes]);

  const tryAcquire = async (signal: AbortSignal): Promise<Outcome> => {
    show({ kind: "acquiring" });
    skipped.current = skipNodes;
    const answer = await acquire(skipNodes, signal);
    const { lock } = answer;
    if (lock === null) return { kind: "refused", answer };
    setFingerprints((earlier) => [lock.fingerprint, ...earlier].slice(0, TOKENS_MAX));
    return { kind: "held", answer, lock, validity: { untilMs: performance.now() + lock.validityMs, isFailing: false } };
  };
  const tryRelease = async ({ lock }: Held): Promise<Outcome> => {
    show({ kind: "releasing" });
    const kind = (await release(lock.token, skipNodes))?.outcome ?? "idle";
    if (kind !== "unknown") return { kind };
    return { kind: "failed", message: "Release not confirmed. Remaining keys expire with their TTL." };
  };
  const toggle = (): void => {
    if (outcome.kind === "acquiring" || outcome.kind === "releasing") return;
    request.current = new AbortController();
    const { signal } = request.current;
    void (held === null ? tryAcquire(signal) : tryRelease(held))
      .catch((cause: unknown): Outcome => ({ kind: "failed", message: describeError(cause) }))
      .then((next) => signal.aborted || show(next));
  };
  const reset = (): void => {
    request.current?.abort();
    setState(IDLE);
  };
  return { id, outcome, sinceMs, fingerprints, toggle, reset };
}
