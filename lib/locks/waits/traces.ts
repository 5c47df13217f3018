import * as z from "zod";
import { type AuditEntry, type Trace, type TraceFinding, traceFindingSchema } from "@/lib/contract";
import { RecentMap } from "../recent-map";

const RESOURCES_MAX = 1000;
/** The console lists a key within this time of a trace that found it. */
const LISTED_WITHIN_MS = 10_000;

const detailsSchema = z.object({ durationMs: z.number(), findings: z.array(traceFindingSchema) });

export interface Traced extends TraceFinding {
  /** Its end, monotonic milliseconds. */
  readonly at: number;
  readonly durationMs: number;
  /** Only the process that traced knows them, since the audit log gets no addresses. */
  readonly clients: Trace["clients"] | null;
}

/** What the latest trace found about each lock, according to the audit log. */
export class Traces {
  readonly #byResource = new RecentMap<Traced>(RESOURCES_MAX);

  /** @param epochOffsetMs see `ViewContext` @returns the locks that the entry is about */
  note({ action, phase, at, details }: AuditEntry, epochOffsetMs: number): readonly string[] {
    const trace = action === "lock.traced" && phase === "outcome" ? detailsSchema.safeParse(details).data : undefined;
    return (trace?.findings ?? []).map((finding) => {
      const before = this.#byResource.get(finding.resource);
      const confirms = finding.confirms || (before?.fingerprint === finding.fingerprint && before.confirms);
      const traced = { ...finding, confirms, at: at - epochOffsetMs, durationMs: trace?.durationMs ?? 0 };
      if (traced.at > (before?.at ?? Number.NEGATIVE_INFINITY))
        this.#byResource.set(finding.resource, { ...traced, clients: null });
      return finding.resource;
    });
  }

  addClients(resource: string, clients: Trace["clients"]): void {
    const traced = this.#byResource.get(resource);
    if (traced !== undefined) this.#byResource.set(resource, { ...traced, clients });
  }

  /** A trace confirms a key while it keeps its value. */
  confirms(resource: string, fingerprint: string | null): boolean {
    const traced = this.#byResource.get(resource);
    return traced?.fingerprint === fingerprint && traced.confirms;
  }

  /** Null unless it was this hold that was traced. A value that repeats does not show that by itself. */
  find(resource: string, fingerprint: string | null, firstSeenAt: number | null): Traced | null {
    const traced = this.#byResource.get(resource);
    if (traced?.fingerprint !== fingerprint) return null;
    return traced.isUnique || (firstSeenAt ?? Number.POSITIVE_INFINITY) <= traced.at + LISTED_WITHIN_MS ? traced : null;
  }
}
