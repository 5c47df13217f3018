import {
  DEFAULT_SORT,
  EVIDENCE_KINDS,
  LOCK_SORTS,
  nodeMeant,
  parseState,
  readDuration,
  STATE_VALUES,
  searchWords,
  spelledValues,
  VERDICTS,
} from "@/lib/contract";

export type SortColumn = (typeof LOCK_SORTS)[number];

export interface Sort {
  readonly column: SortColumn;
  readonly isDescending: boolean;
}

/** @param text as in the URL, with `-` in front for descending; invalid text gives the default order */
export function parseSort(text: string): Sort {
  const isDescending = text.startsWith("-");
  const column = LOCK_SORTS.find((name) => name === (isDescending ? text.slice(1) : text));
  return column === undefined ? { column: DEFAULT_SORT, isDescending: false } : { column, isDescending };
}

export function formatSort({ column, isDescending }: Sort): string {
  return isDescending ? `-${column}` : column;
}

/** Qualifiers of the search. Other words, and text in quotes, match the resource's name. */
export const QUALIFIERS = [
  { example: "lock:import:*", meaning: "the whole name matches this pattern, with * and ? as in Redis" },
  { example: "-word", meaning: "leaves out what matches the word, pattern or qualifier" },
  { example: "holder:8f3a", meaning: "holder ID prefix, part of the holder's name, or a full token or client ID" },
  { example: "process:billing", meaning: "held by the client with this name, ID or PID" },
  { example: "host:worker-3", meaning: "held by a client on this host" },
  { example: "node:c", meaning: "has a key on this node" },
  { example: "client:redisson", meaning: "written by this client library" },
  { example: "ttl<5s", meaning: "TTL below 5s (> for above)" },
  { example: "age>1h", meaning: "held for more than an hour (< for less)" },
  { example: "no-expiry", meaning: "has no TTL" },
  { example: "is:problem", meaning: "has an issue" },
  { example: "is:held", meaning: "has this status; every status in the list works" },
  { example: "is:confirmed", meaning: "known to be a lock" },
  { example: "is:possible", meaning: "looks like a lock, but may be other data" },
  { example: "is:like_data", meaning: "a possible lock that is named like a session or other data" },
  { example: "is:older_than_console", meaning: "held since before this console started" },
  { example: "is:stuck", meaning: "held too long, overdue, deadlocked, or its holder is disconnected or unresponsive" },
  {
    example: "evidence:held_long",
    meaning: `has this evidence: ${EVIDENCE_KINDS.join(", ")}`,
  },
  { example: "revoked", meaning: "revoked by an operator; blocks clients until it expires" },
] as const;

/**
 * A hint for each qualifier with an unknown or invalid value.
 *
 * @param nodes names of all nodes
 */
export function searchHints(text: string, nodes: readonly string[]): readonly string[] {
  return searchWords(text).flatMap(({ qualifier, value, text: word }) => {
    switch (qualifier) {
      case "is:":
        return parseState(value) === undefined
          ? [`Unknown status “${value}”, so “${word}” is searched as text. Valid values: ${STATE_VALUES.join(", ")}.`]
          : [];
      case "verdict:":
        return spelledValues(value)
          .filter((verdict) => !VERDICTS.some((known) => known === verdict))
          .map((verdict) => `Unknown verdict “${verdict}”. Valid values: ${VERDICTS.join(", ")}.`);
      case "node:": {
        const isKnown =
          nodeMeant(
            value,
            nodes.map((node) => ({ node })),
          ) !== undefined;
        return isKnown ? [] : [`Unknown node “${value}”. Valid values: ${nodes.join(", ")}.`];
      }
      case "evidence:": {
        const isKnown = EVIDENCE_KINDS.some((kind) => kind.startsWith(spelledValues(value)[0] ?? ""));
        return isKnown ? [] : [`Unknown evidence “${value}”. Valid values: ${EVIDENCE_KINDS.join(", ")}.`];
      }
      case "ttl<":
      case "ttl>":
      case "age<":
      case "age>":
        return timeHints(word, value);
      default:
        return [];
    }
  });
}

function timeHints(word: string, value: string): readonly string[] {
  const read = readDuration(value, "s");
  if ("ms" in read) return [];
  const isNumber = /^\d/.test(value);
  return [isNumber ? `“${word}”: ${read.problem}.` : `“${word}” needs a duration with a unit: 500ms, 5s, 2h.`];
}
