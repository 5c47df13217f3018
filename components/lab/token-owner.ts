import { type LabEvent, labClientName } from "@/lib/contract";

interface TokenOwner {
  /** Null for a token of no known client. */
  readonly client: string | null;
  /** The client's name, "revoked", or else the fingerprint. */
  readonly owner: string;
}

/** By fingerprint. */
export type TokenOwners = ReadonlyMap<string, TokenOwner>;

export function findTokenOwners(events: readonly LabEvent[]): TokenOwners {
  const tokens = events.flatMap((event) => {
    if (event.kind === "node") return event.keys.map(({ holder }) => holder);
    return event.kind === "granted" ? [event.holder] : [];
  });
  return new Map([...new Set(tokens)].map((token) => [token, findTokenOwner(token, events)]));
}

/** @param events of the whole run, because a token is on the nodes before its request is recorded */
export function findTokenOwner(token: string, events: readonly LabEvent[]): TokenOwner {
  const origin = events
    .filter((event) => event.kind === "granted" || event.kind === "raw" || event.kind === "operator")
    .find((event) => event.holder === token);
  if (origin?.kind === "operator") return { client: null, owner: "revoked" };
  const client = origin?.client ?? findRefusedClient(token, events);
  return { client, owner: client === null ? token : labClientName(client) };
}

/** A refusal records no token. It is matched by the vote of the node where it first appeared, unless ambiguous. */
function findRefusedClient(token: string, events: readonly LabEvent[]): string | null {
  const seen = events.find((event) => event.kind === "node" && event.keys.some(({ holder }) => holder === token));
  if (seen?.kind !== "node") return null;
  const resource = seen.keys.find(({ holder }) => holder === token)?.resource;
  const pending = events
    .filter((event) => event.kind === "refused")
    .filter((event) => event.resource === resource && event.askedMs <= seen.atMs && seen.atMs <= event.atMs);
  const granted = pending.filter(({ votes }) =>
    votes.some(({ node, kind }) => node === seen.node && kind === "granted"),
  );
  // The vote may have been lost on its way back.
  const [request, ...others] = granted.length > 0 ? granted : pending;
  return request !== undefined && others.length === 0 ? request.client : null;
}
