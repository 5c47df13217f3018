import type { VerdictKind } from "@/lib/engine/core";
import type { Observation } from "./observation";

/** As many as there are timelines: what is removed here is no longer in a timeline either. */
const KEPT_MAX = 5000;

/** Left out of a timeline when shorter, milliseconds: a busy machine receives replies that late, and a lock reaches the nodes one by one. */
export const MOMENT_MS = 2000;

/** A verdict that only changed because nodes were unreachable. */
interface Outage {
  /** The verdict before it. */
  readonly was: VerdictKind;
  readonly seen: Observation;
}

/**
 * Verdicts that only changed because nodes were unreachable. They wait here until they have lasted: a short delay of a node or of this process
 * does not belong in a lock's timeline.
 */
export class ShortOutages {
  readonly #waiting = new Map<string, Outage>();

  /** Adds a change. If it leads back to the verdict before the last change, both are removed. */
  note(resource: string, was: VerdictKind, seen: Observation): void {
    const before = this.#waiting.get(resource);
    if (before?.was === seen.verdict) this.#waiting.delete(resource);
    else this.#waiting.set(resource, { was: before?.was ?? was, seen });
    if (this.#waiting.size <= KEPT_MAX) return;
    const [oldest] = this.#waiting.keys();
    if (oldest !== undefined) this.#waiting.delete(oldest);
  }

  /** Removes and returns the change of a resource, with whether it has lasted until `at`. */
  take(resource: string, at: number): (Outage & { readonly hasLasted: boolean }) | null {
    const outage = this.#waiting.get(resource);
    if (outage === undefined) return null;
    this.#waiting.delete(resource);
    return { ...outage, hasLasted: hasLasted(outage, at) };
  }

  /** Resources whose change has lasted until `at`. */
  lasting(at: number): readonly string[] {
    return [...this.#waiting].flatMap(([resource, outage]) => (hasLasted(outage, at) ? [resource] : []));
  }
}

function hasLasted({ seen }: Outage, at: number): boolean {
  return at - seen.at >= MOMENT_MS;
}
