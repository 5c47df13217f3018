import * as z from "zod";
import {
  type AuditEntry,
  type HoldList,
  type StoredConclusion,
  storedConclusionSchema,
  type Trace,
  toConclusion,
} from "@/lib/contract";
import { RecentMap } from "../recent-map";

const RESOURCES_MAX = 1000;
const PER_RESOURCE_MAX = 20;
const STEP_LISTS_MAX = 50;
const KEPT_MS = 7 * 24 * 3_600_000;
/** The console dates the end of a hold by a notification, which comes at about the same time as the traced command. */
const SAME_END_MS = 250;
const START_ERROR_MS = 25;

const detailsSchema = z.object({ conclusions: z.array(storedConclusionSchema) });

/** What traces have concluded about each lock, whoever holds it now. Times are Unix milliseconds. */
export class Conclusions {
  /** Oldest first. */
  readonly #byResource = new RecentMap<readonly StoredConclusion[]>(RESOURCES_MAX);
  /** Of the latest trace in this process: the audit log gets no addresses. */
  readonly #steps = new RecentMap<Trace["steps"]>(STEP_LISTS_MAX);

  note({ action, details }: AuditEntry): void {
    if (action === "lock.traced") this.add(detailsSchema.safeParse(details).data?.conclusions ?? []);
  }

  add(conclusions: readonly StoredConclusion[]): void {
    for (const added of conclusions) {
      const others = this.#list(added.resource).filter(({ kind, at }) => kind !== added.kind || at !== added.at);
      this.#byResource.set(added.resource, [...others, added].sort((a, b) => a.at - b.at).slice(-PER_RESOURCE_MAX));
    }
  }

  keepSteps(resource: string, steps: Trace["steps"]): void {
    this.#steps.set(resource, steps);
  }

  listSteps(resource: string): Trace["steps"] {
    return this.#steps.get(resource) ?? [];
  }

  /** The latest of each kind, newest first. */
  listLatest(resource: string, now: number): StoredConclusion[] {
    return selectLatest(this.#list(resource).filter(({ at }) => now - at <= KEPT_MS));
  }

  /** Whether a trace found data under this name. */
  hasFoundData(resource: string): boolean {
    return this.#byResource.get(resource)?.at(-1)?.kind === "data_key";
  }

  /** Adds to each hold the conclusions that are about it. */
  annotate(resource: string, holds: HoldList["holds"]): HoldList["holds"] {
    const findEnded = (at: number): HoldList["holds"] => {
      const distance = ({ endedAt }: (typeof holds)[number]): number => Math.abs((endedAt ?? 0) - at);
      const near = holds.filter(
        (hold) => hold.end !== "expired" && hold.startedAt <= at + START_ERROR_MS && distance(hold) <= SAME_END_MS,
      );
      return near.sort((a, b) => distance(a) - distance(b)).slice(0, 1);
    };
    const subjects = this.#list(resource).map((conclusion) => {
      const { ends, from, at } = conclusion;
      const about =
        ends?.flatMap(findEnded) ??
        holds.filter(({ startedAt, endedAt }) => startedAt <= at && (endedAt ?? at) >= from);
      return { conclusion, about: new Set(about) };
    });
    return holds.map((hold) => {
      const own = selectLatest(subjects.flatMap(({ conclusion, about }) => (about.has(hold) ? conclusion : [])));
      return own.length === 0 ? hold : { ...hold, conclusions: own.map(toConclusion) };
    });
  }

  #list(resource: string): readonly StoredConclusion[] {
    return this.#byResource.get(resource) ?? [];
  }
}

function selectLatest(oldestFirst: readonly StoredConclusion[]): StoredConclusion[] {
  return [...new Map(oldestFirst.map((each) => [each.kind, each])).values()].sort((a, b) => b.at - a.at);
}
