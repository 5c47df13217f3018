// A *conclusion* is a problem that a trace found in how clients use one lock, such as a `DEL` that does not compare the
// token, or data under the lock's name. Its trace ran from `from` until `at`. It is about the holds that ended at the
// times in `ends`, or without `ends` about all holds during the trace. The audit log stores conclusions in its
// `lock.traced` entries.

import { hash } from "node:crypto";
import * as z from "zod";
import {
  type AuditEntry,
  type CommandList,
  type HoldList,
  type StoredConclusion,
  storedConclusionSchema,
  type Trace,
  toConclusion,
} from "@/lib/contract";
import { RecentMap } from "../../common/recent-map";

const RESOURCES_MAX = 1000;
const PER_RESOURCE_MAX = 20;
const RUNS_MAX = 50;
/** This many rows of commands count as one more run toward that limit. */
const ROWS_PER_RUN = 200;
const KEPT_MS = 7 * 24 * 3_600_000;
/**
 * The tolerance for matching a traced end with a recorded one. The console dates the end of a hold by a notification,
 * which arrives at about the same time as the traced command.
 */
const SAME_END_MS = 250;
/** A hold matches a traced end only if its recorded start is at most this long after that end. */
const START_ERROR_MS = 25;

const detailsSchema = z.object({ conclusions: z.array(storedConclusionSchema) });

interface Run extends Pick<Trace, "steps" | "durationMs"> {
  /** Its end. */
  readonly at: number;
  /** With letters in place of all values. Null for a trace of all keys. */
  readonly commandList: (CommandList & Pick<Trace, "joined" | "answer">) | null;
}

/** Replaces a lock's name with its hash, for a name that not every reader of the audit log may see. */
export function concealName<Stored extends { readonly resource: string }>(stored: Stored): Stored {
  return { ...stored, resource: "", nameHash: hashName(stored.resource) };
}

/** What traces have concluded about each lock, whoever holds it now. Times are Unix milliseconds. */
export class Conclusions {
  /** The conclusions of each lock, oldest first. */
  readonly #byNameHash = new RecentMap<readonly StoredConclusion[]>(RESOURCES_MAX);
  /** The latest trace of each lock that this process ran. It is kept here because the audit log stores no addresses. */
  readonly runs = new RecentMap<Run>(RUNS_MAX, (run) => 1 + countRows(run) / ROWS_PER_RUN);
  /** Whether any trace has found a data key. Until then, `hasFoundData` need not hash the name of each assessed key. */
  #hasAnyData = false;

  note({ action, details }: AuditEntry): void {
    if (action === "lock.traced") this.add(detailsSchema.safeParse(details).data?.conclusions ?? []);
  }

  add(conclusions: readonly StoredConclusion[]): void {
    for (const added of conclusions) {
      const key = added.nameHash ?? hashName(added.resource);
      this.#hasAnyData ||= added.kind === "data_key";
      const others = (this.#byNameHash.get(key) ?? []).filter(({ kind, at }) => kind !== added.kind || at !== added.at);
      this.#byNameHash.set(key, [...others, added].sort((a, b) => a.at - b.at).slice(-PER_RESOURCE_MAX));
    }
  }

  /** The latest of each kind, newest first. */
  listLatest(resource: string, now: number): StoredConclusion[] {
    return selectLatest(this.#list(resource).filter(({ at }) => now - at <= KEPT_MS));
  }

  /** Whether a trace found data under this name. */
  hasFoundData(resource: string): boolean {
    return this.#hasAnyData && this.#list(resource).at(-1)?.kind === "data_key";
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
    return this.#byNameHash.get(hashName(resource)) ?? [];
  }
}

/** The commands of a stored trace, also those in its joined table. Ten marks of its timeline are as large as one. */
function countRows({ commandList }: Run): number {
  const { commands = [], joined } = commandList ?? {};
  const groups = joined?.clients.flatMap(({ rows }) => rows.flatMap((row) => row.groups)) ?? [];
  const marks = joined?.timeline?.lanes.flatMap((lane) => lane.marks) ?? [];
  return commands.length + groups.reduce((sum, group) => sum + 1 + group.commands.length, 0) + marks.length / 10;
}

/** Hashes a name as UTF-16, because UTF-8 would lose the unpaired surrogates of a binary name. */
export function hashName(resource: string): string {
  return hash("sha256", Buffer.from(resource, "utf16le")).slice(0, 16);
}

function selectLatest(oldestFirst: readonly StoredConclusion[]): StoredConclusion[] {
  return [...new Map(oldestFirst.map((each) => [each.kind, each])).values()].sort((a, b) => b.at - a.at);
}
