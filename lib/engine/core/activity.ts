import type { Engine } from "./engine";
import { ReleaseRequestedError } from "./errors";
import type { Activity, HoldReport, Identity, WaitReport } from "./identity";
import type { Holding } from "./lock";
import type { Settings } from "./options";
import type { Fingerprint, MonotonicMs } from "./units";
import { verifyLock } from "./verify";

export type Wait = Omit<WaitReport, "waitingMs"> & { readonly since: MonotonicMs };

/** Lists a call as waiting. @returns ends the wait */
export function trackWait(engine: Engine, resources: readonly string[], settings: Settings): () => void {
  const { label = null, intent = null, fair } = settings;
  const wait = { nodes: engine.lockNodes, resources, label, intent, isFair: fair, since: engine.clock.now() };
  engine.waits.add(wait);
  return () => void engine.waits.delete(wait);
}

/**
 * Tells `Identity` of a release that cannot be seen on the nodes, because they no longer have the lock or cannot be
 * reached.
 *
 * @param isLoss see `LateRelease`
 */
export function reportLateRelease(holding: Holding, calledAt: MonotonicMs, isLoss = false): void {
  const { clock, identity, lockNodes, lines } = holding.engine;
  if (identity === undefined || lines.isClosed) return;
  const { label = null, intent = null } = holding.settings;
  const fingerprint = identity.fingerprint(holding.token);
  identity.recordLateRelease({
    nodes: lockNodes,
    resources: holding.resources,
    label,
    intent,
    fingerprint,
    heldMs: Math.round(calledAt - holding.grantedAt),
    releasedMsAgo: clock.now() - calledAt,
    ...(isLoss && { isLoss }),
  });
}

/**
 * Reports an engine's locks and waits to the console, and handles an operator's requests about them. Reports are built
 * on request from lists that the engine keeps anyway, so they add no cost to a lock.
 */
export class EngineActivity implements Activity {
  readonly #engine: Engine;
  readonly #identity: Identity;

  constructor(engine: Engine, identity: Identity) {
    this.#engine = engine;
    this.#identity = identity;
  }

  nodes(): Engine["lockNodes"] {
    return this.#engine.lockNodes;
  }

  holds(): readonly HoldReport[] {
    const { clock, cancellations } = this.#engine;
    const now = clock.now();
    return cancellations
      .held()
      .filter((holding) => holding.remaining() > 0)
      .map((holding) => ({
        nodes: holding.engine.lockNodes,
        resources: holding.resources,
        label: holding.settings.label ?? null,
        intent: holding.settings.intent ?? null,
        fingerprint: this.#fingerprint(holding),
        heldMs: Math.round(now - holding.grantedAt),
        validMs: Math.ceil(holding.remaining()),
        canRequestRelease: holding.hasSignal,
        releaseRequestedMsAgo:
          holding.releaseRequestedAt === null ? null : Math.round(now - holding.releaseRequestedAt),
        progress: holding.progress
          ? {
              msAgo: Math.round(now - holding.progress.at),
              longestGapMs: Math.round(holding.progress.longestGapMs),
              note: holding.progress.note ?? null,
            }
          : undefined,
        checks: holding.checks > 0 ? { msAgo: Math.round(now - holding.checkedAt), count: holding.checks } : undefined,
      }));
  }

  waits(): readonly WaitReport[] {
    const now = this.#engine.clock.now();
    return Array.from(this.#engine.waits, ({ since, ...wait }) => ({ waitingMs: Math.round(now - since), ...wait }));
  }

  /** The nodes of each lost lock whose validity is over while its `using` function still runs. */
  overruns(): ReturnType<Activity["overruns"]> {
    const ended = this.#engine.running.holdings().filter((holding) => holding.remaining() === 0 && holding.isOverdue);
    return ended.map((holding) => holding.engine.lockNodes);
  }

  requestRelease(
    fingerprint: string,
    { reason, resource }: Parameters<Activity["requestRelease"]>[1] = {},
  ): ReturnType<Activity["requestRelease"]> {
    const holding = this.#find(fingerprint).find(
      ({ resources }) => resource === undefined || resources.includes(resource),
    );
    if (holding === undefined) return "not_held";
    if (!holding.hasSignal) return "not_listening";
    holding.releaseRequestedAt ??= this.#engine.clock.now();
    holding.askToStop(new ReleaseRequestedError(holding.resources, reason));
    return "requested";
  }

  async verify(fingerprint: string): ReturnType<Activity["verify"]> {
    const results = await Promise.all(this.#find(fingerprint).map((holding) => verifyLock(holding, fingerprint)));
    return results.includes("lost") ? "lost" : (results[0] ?? "not_held");
  }

  #find(fingerprint: string): readonly Holding[] {
    const held = this.#engine.cancellations.held();
    return held.filter((holding) => this.#fingerprint(holding) === fingerprint && holding.remaining() > 0);
  }

  #fingerprint(holding: Holding): Fingerprint {
    holding.fingerprint ??= this.#identity.fingerprint(holding.token);
    return holding.fingerprint;
  }
}
