import { type LabClaim, type LabEvent, labClientName } from "@/lib/contract";
import type { DiagramResource } from "./model";

type Write = Extract<LabEvent, { readonly kind: "write" }>;

/** A resource that receives no writes, with the clients whose locks on it are valid. */
export function describeHolders(name: string, holders: readonly string[]): DiagramResource {
  const names = holders.map(labClientName).join(" and ");
  const isShared = holders.length > 1;
  return {
    name,
    status: isShared
      ? { text: `${holders.length} holders: ${names}`, tone: "bad" }
      : { text: holders.length === 0 ? "Not in use" : `In use by ${names}` },
    notes: [],
    accesses: holders.map((client) => ({ client, kind: isShared ? "unsafe" : "safe" })),
  };
}

/** Fencing tokens have up to 16 digits. Only their order matters, so they are shown by rank. */
export function formatFence(fence: number, events: readonly LabEvent[]): string {
  const fences = events.flatMap((event) => ("fence" in event && typeof event.fence === "number" ? [event.fence] : []));
  return `#${new Set(fences.filter((other) => other < fence)).size + 1}`;
}

export function isLateWrite({ client, atMs }: Write, claims: readonly LabClaim[]): boolean {
  return !claims.some((claim) => claim.client === client && claim.fromMs <= atMs && atMs < claim.untilMs);
}

export function describeLedger(
  name: string,
  writes: readonly Write[],
  { events, claims }: { readonly events: readonly LabEvent[]; readonly claims: readonly LabClaim[] },
): DiagramResource {
  const last = writes.at(-1);
  if (last === undefined) return { name, status: { text: "No writes" }, notes: [], accesses: [] };
  const accesses = [...new Map(writes.map((write) => [write.client, write])).values()].map((write) => {
    const kind = !write.isAccepted ? "rejected" : isLateWrite(write, claims) ? "unsafe" : "safe";
    return { client: write.client, kind } as const;
  });
  const writer = labClientName(last.client);
  const previous = writes.slice(0, -1).findLast(({ isAccepted }) => isAccepted);
  const token = last.fence === null ? "No fencing token" : `Fencing token ${formatFence(last.fence, events)}`;
  if (!last.isAccepted) {
    const comparison =
      last.fence === null || previous?.fence == null ? "" : ` < ${formatFence(previous.fence, events)}`;
    const kept = previous === undefined ? [] : [{ text: `Last write: ${labClientName(previous.client)}` }];
    const notes = [{ text: token + comparison, title: last.text }, ...kept];
    return { name, accesses, notes, status: { text: `${writer}'s write rejected`, tone: "ok" } };
  }
  if (previous !== undefined && previous.client !== last.client && isLateWrite(last, claims)) {
    const text = `${writer} overwrote ${labClientName(previous.client)}'s value`;
    return {
      name,
      accesses,
      notes: [{ text: token }, { text: `Last write: ${writer}` }],
      status: { text, tone: "bad" },
    };
  }
  return { name, accesses, notes: [{ text: token }], status: { text: `Last write: ${writer}` } };
}
