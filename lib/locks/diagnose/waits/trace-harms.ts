// The harm that the latest traces of each lock have found. The audit log stores it as `harm` in `lock.traced` entries.
// It becomes a warning for people, and changes no status, issue or alert. Times are Unix milliseconds.

import * as z from "zod";
import type { AuditEntry, TraceWarning } from "@/lib/contract";
import { concealFinding, disproves, type Finding, selectFindings, type TraceFacts, wordFinding } from "@/lib/trace";
import { RecentMap } from "../../common/recent-map";
import { hashName } from "./conclusions";

const LOCKS_MAX = 1000;
const KEPT_MS = 3_600_000;

/** Kinds that stored entries may have, as the findings that now state them. */
function toCurrentKind({ kind, variant }: Pick<Finding, "kind" | "variant">): Partial<Finding> {
  if (kind === "overwritten_by_other") return { kind: "unconditional_write", variant: "unproven" };
  if (kind !== "unchecked_delete") return {};
  return { kind: "deleted_by_other", count: 0, variant: variant === "expired" ? "late" : "other", items: ["DEL"] };
}

const findingSchema = z
  .object({
    clients: z.array(z.string().nullable()),
    others: z.array(z.string().nullable()),
    nodes: z.array(z.string()),
    items: z.array(z.string()),
    count: z.number(),
    ms: z.number(),
    ttlMs: z.number(),
    variant: z.string(),
  })
  .partial()
  .extend({ kind: z.string(), level: z.literal("harm") })
  .transform((finding) => ({ ...finding, ...toCurrentKind(finding) }));
const detailsSchema = z.object({
  harm: z.object({
    resource: z.string(),
    nameHash: z.string().optional(),
    at: z.number().int().nonnegative(),
    finding: findingSchema.nullable(),
  }),
});

export interface TracedHarm {
  /** Empty if there is a `nameHash`. */
  readonly resource: string;
  readonly nameHash?: string | undefined;
  /** The end of the trace. */
  readonly at: number;
  /** Null if the trace disproves earlier ones. */
  readonly finding: Finding | null;
}

/** A trace's first harmful finding. Null if it saw the lock work without harm, and undefined if it proves neither. */
export function findHarm(facts: TraceFacts, found: readonly Finding[]): Finding | null | undefined {
  const harm = selectFindings(found).find(({ level }) => level === "harm");
  return harm ?? (disproves(facts, found) ? null : undefined);
}

/** Null if the harm is disproved, too old, or of a kind that a later version has stored. */
export function toWarning(harm: TracedHarm | undefined, now: number, showsClients: boolean): TraceWarning | null {
  if (!harm?.finding || now - harm.at > KEPT_MS) return null;
  const worded = wordFinding(showsClients ? harm.finding : concealFinding(harm.finding));
  return worded && { kind: worded.kind, text: worded.text, fix: worded.fix, at: harm.at };
}

export class TraceHarms {
  readonly #byNameHash = new RecentMap<TracedHarm>(LOCKS_MAX);

  note({ action, details }: AuditEntry): void {
    const harm = action === "lock.traced" ? detailsSchema.safeParse(details).data?.harm : undefined;
    if (harm === undefined) return;
    const key = harm.nameHash ?? hashName(harm.resource);
    // Entries can arrive late or twice, and must not replace the same trace with its labels.
    if (harm.at > (this.#byNameHash.get(key)?.at ?? 0)) this.#byNameHash.set(key, harm);
  }

  /** Adds a trace of this process, which has the lock's name and the clients' labels. */
  add(harm: TracedHarm): void {
    this.#byNameHash.set(hashName(harm.resource), harm);
  }

  find(resource: string): TracedHarm | undefined {
    return this.#byNameHash.get(hashName(resource));
  }

  /** Newest first. */
  list(): TracedHarm[] {
    return Array.from(this.#byNameHash.entries(), ([, harm]) => harm).sort((a, b) => b.at - a.at);
  }
}
