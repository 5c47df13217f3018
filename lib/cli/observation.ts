// A command reads the masters once and continues from the stored holds, as a console does after a restart. This says what that may miss.

import {
  EVIDENCE_KINDS,
  type Evidence,
  readDuration,
  type SearchWord,
  searchWords,
  spelledValues,
} from "@/lib/contract";

/** Every other kind needs observation over time. */
const INSTANT_EVIDENCE: readonly Evidence["kind"][] = ["no_expiry", "minority"];
export const READING_LIMITS = "A command knows a lock's age and past only as far as a console has recorded them.";

/** The search words and sort order that one reading cannot answer, as the user wrote them. */
export function findHistoryTerms(search: string, sort = ""): readonly string[] {
  const words = searchWords(search)
    .filter(needsHistory)
    .map(({ text }) => text);
  return /^-?(since|attention)$/.test(sort) ? [...words, `--sort ${sort}`] : words;
}

function needsHistory({ qualifier, value }: SearchWord): boolean {
  if (qualifier === "is:") return /^(problem|stuck)$/i.test(value);
  if (qualifier === "age<" || qualifier === "age>") return "ms" in readDuration(value, "s");
  if (qualifier !== "evidence:") return false;
  const [prefix = ""] = spelledValues(value);
  return EVIDENCE_KINDS.some((kind) => kind.startsWith(prefix) && !INSTANT_EVIDENCE.includes(kind));
}

/** Where to get the full answer. @param path below `/api/v1` */
export function referToConsole(path: string): string {
  return `For complete results, use a running console: its pages, or GET /api/v1${path}`;
}
