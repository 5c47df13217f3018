// The rows of facts that `show` and `why` print about one key. The caller escapes their control characters.

import {
  describeUnnamedKeys,
  differsOnServers,
  KEY_FACT_LABELS,
  type KeyFacts,
  type LockDetail,
  nameLibrary,
  summarizeReplicas,
} from "@/lib/contract";
import { formatName } from "../resource";

type Row = readonly [label: string, text: string];

export interface FactOptions {
  /** Replaces the description of the value. Null leaves the row out. */
  readonly value?: string | null | undefined;
  /** The value, or the holder's name from it, is printed elsewhere. */
  readonly namesHolder?: boolean;
  /** Every fact gets a row, which says why it is unknown. */
  readonly isVerbose?: boolean;
  /** This process began to observe the key, so the time since then says nothing. */
  readonly isFirstReading?: boolean;
  /** Not every key was compared with this one. */
  readonly mayShareValue?: boolean;
}

/** The facts that the row "Unknown" names. */
const UNKNOWN_NAMES: Partial<Record<keyof KeyFacts, string>> = {
  held: "age",
  renewed: "renewals",
  holder: "holder",
  waiting: "waiters",
};

/** One row for each known fact, and one for all unknown ones. */
export function describeFacts(lock: LockDetail, options: FactOptions = {}): string[] {
  const { facts } = lock;
  if (facts === undefined) return [];
  const shown = KEY_FACT_LABELS.filter(
    ([name]) => name !== "value" && (options.isVerbose || applies(name, lock, options)),
  );
  const known = shown.filter(([name]) => options.isVerbose || isKnown(name, facts, lock, options));
  const unknown = shown.flatMap((fact) => (known.includes(fact) ? [] : (UNKNOWN_NAMES[fact[0]] ?? [])));
  if (options.mayShareValue) unknown.push("keys with the same value");
  const hasHolder = lock.verdict !== "free" && !lock.looksLikeData;
  const rows: Row[] = [
    ...describeValue(lock, facts, options),
    ...describeRelated(lock),
    ...known.map(([name, label]): Row => [label, facts[name].text]),
    [
      "Replicas",
      differsOnServers(lock)
        ? ""
        : (summarizeReplicas(lock.servers?.groups.flatMap(({ servers }) => servers) ?? []) ?? ""),
    ],
    ["Unknown", hasHolder ? unknown.join(", ") : ""],
  ];
  const filled = rows.filter(([, text]) => text !== "");
  const width = Math.max(...filled.map(([label]) => label.length)) + 1;
  return filled.map(([label, text]) => `${`${label}:`.padEnd(width)} ${text}`);
}

/** False if another line already says the same. */
function applies(name: keyof KeyFacts, lock: LockDetail, { namesHolder }: FactOptions): boolean {
  const { verdict, noExpiry, holder, trace } = lock;
  if (verdict === "free") return name === "waiting" || name === "previousHold";
  if (name === "holder" && namesHolder && holder?.isValue) return Boolean(holder.connection ?? trace);
  return name !== "renewed" || !noExpiry;
}

function isKnown(name: keyof KeyFacts, facts: KeyFacts, lock: LockDetail, { isFirstReading }: FactOptions): boolean {
  if (name === "waiting" && lock.refusals?.count) return true;
  if (isFirstReading && name === "held" && facts.held.precision === "lower_bound") return false;
  if (isFirstReading && name === "renewed" && lock.renewals === 0) return false;
  return facts[name].isKnown;
}

function describeValue(lock: LockDetail, facts: KeyFacts, { value, isVerbose }: FactOptions): Row[] {
  if (value === undefined) return lock.verdict === "free" && !isVerbose ? [] : [["Value", facts.value.text]];
  // The description would have named the library.
  const library = value !== null && lock.confirmedBy === "layout" ? nameLibrary(lock.layout) : null;
  return [
    ["Value", value ?? ""],
    ["Library", library ?? ""],
  ];
}

function describeRelated({ related }: LockDetail): Row[] {
  if (related === undefined) return [];
  return [
    ["Its lock", related.locks.map(formatName).join(", ")],
    ["Same value", `${related.sameValue.map(formatName).join(", ")} ${describeUnnamedKeys(related)}`.trim()],
  ];
}
