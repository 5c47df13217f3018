import { labClientName } from "@/lib/contract";
import type { Lanes, Stretch } from "./lanes";
import type { Present } from "./node-lane";

/** A token in a lane. Only one that its client believes in has times and an id of its own. */
export type Token = Present &
  Partial<Stretch & { readonly id: string }> & { /** Masters that count. */ readonly known: number };

interface Placed {
  readonly token: Token;
  readonly row: number;
}

/** A lane with the rows of its marks, counted from the top of the picture. */
export interface PlacedLane {
  readonly title: string;
  readonly row: number;
  readonly tokens: readonly Placed[];
  readonly refusals: readonly { readonly atMs: number; readonly row: number }[];
}

/** One lane for each client, and one for the tokens of no known client. */
export function placedLanes({ clients, unclaimed, nodes, owners }: Lanes): {
  lanes: readonly PlacedLane[];
  rows: number;
} {
  const listUnclaimed = (client: string | null): readonly Token[] =>
    unclaimed
      .filter(({ holder }) => (owners.get(holder)?.client ?? null) === client)
      .map((token) => ({ ...token, known: nodes.length }));
  const strays = listUnclaimed(null);
  let rows = 0;
  const lanes = [
    ...clients.map(({ name, beliefs, refusals }) => ({
      title: labClientName(name),
      beliefs: [...beliefs, ...listUnclaimed(name)],
      refusals,
    })),
    ...(strays.length === 0 ? [] : [{ title: "Other tokens", beliefs: strays, refusals: [] }]),
  ].map(({ title, beliefs, refusals }) => {
    const row = rows;
    const tokens = inRows(beliefs, row);
    const refused = refusals.map((refusal) => ({ atMs: refusal.atMs, row: rowOfRefusal(refusal, tokens, row) }));
    rows = 1 + Math.max(row, ...[...tokens, ...refused].map((mark) => mark.row));
    return { title, row, tokens, refusals: refused };
  });
  return { lanes, rows };
}

/** Places tokens so that those that exist at the same time do not share a row. */
function inRows(tokens: readonly Token[], first: number): readonly Placed[] {
  const ends: number[] = [];
  return tokens
    .map((token) => ({ token, ...spanOf(token) }))
    .sort((a, b) => a.fromMs - b.fromMs)
    .map(({ token, fromMs, untilMs }) => {
      const free = ends.findIndex((endMs) => endMs <= fromMs);
      const row = free < 0 ? ends.length : free;
      ends[row] = untilMs;
      return { token, row: first + row };
    });
}

/** From when on a client believed in a token or a node had it, until when. */
export function spanOf({ presence, fromMs, untilMs }: Token): Stretch {
  return {
    fromMs: Math.min(fromMs ?? Number.POSITIVE_INFINITY, presence[0]?.fromMs ?? Number.POSITIVE_INFINITY),
    untilMs: Math.max(untilMs ?? 0, presence.at(-1)?.untilMs ?? 0),
  };
}

/** The row of the client's next grant, if it is free. */
function rowOfRefusal(
  { atMs, resource }: Lanes["clients"][number]["refusals"][number],
  tokens: readonly Placed[],
  first: number,
): number {
  const next = tokens.find(({ token }) => token.resource === resource && (token.fromMs ?? 0) >= atMs);
  const taken = tokens
    .filter(({ token: { fromMs = 0, untilMs = 0 } }) => fromMs <= atMs && atMs < untilMs)
    .map(({ row }) => row);
  return [next?.row ?? first, ...taken.map((row) => row + 1)].find((row) => !taken.includes(row)) ?? first;
}
