// The commands that open a key which a search found in another database.

import { getCliProgram } from "@/lib/config";
import { type FoundKey, formatDirectCommand, lockWord } from "@/lib/contract";
import { plain } from "../output/text";
import type { Session } from "../session";
import { formatCommandForNodes } from "../sessions/next-command";

const COMMANDS_PER_DATABASE_MAX = 3;

/** For each other database, a heading and a `why` command for each of its closest matches. */
export function offerOtherDatabases(keys: readonly FoundKey[], session: Session): string[] {
  const offers = keys.flatMap((key) => offerKey(key, session) ?? []);
  return [...Map.groupBy(offers, ({ heading }) => heading)]
    .flatMap(([heading, group]) => [
      heading,
      ...group.slice(0, COMMANDS_PER_DATABASE_MAX).map(({ command }) => `  ${command}`),
    ])
    .map(plain);
}

function offerKey(
  { resource, database, otherDatabase }: FoundKey,
  session: Session,
): { readonly heading: string; readonly command: string } | null {
  if (otherDatabase === undefined) return null;
  const { offer, urls } = otherDatabase;
  const words = ["why", lockWord(resource)];
  const start = `To explain a match in database ${database} now, run`;
  if (offer.kind === "monitored") return { heading: `${start}:`, command: session.formatCommand(words, offer.cluster) };
  if (session.direct !== null) return { heading: `${start}:`, command: formatCommandForNodes(words, urls) };
  return {
    heading: `${start} this on the console's host, or another that reaches its nodes:`,
    command: formatDirectCommand(getCliProgram(), words, urls),
  };
}
