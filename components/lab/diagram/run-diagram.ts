import { countOf, type LabEvent, type LabRun, labClientName } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { formatCountdown } from "@/lib/web";
import { type Scene, sceneOf } from "../scene/scene";
import type { SceneClient } from "../scene/scene-clients";
import type { SceneNode } from "../scene/scene-nodes";
import { findTokenOwner } from "../token-owner";
import type { Diagram, DiagramClient, DiagramNode, Label } from "./model";
import { describeHolders, describeLedger, formatFence, isLateWrite } from "./resources";

interface Moment {
  readonly run: LabRun;
  readonly atMs: number;
  readonly past: readonly LabEvent[];
  /** The most recently requested lock. A scenario may use another one for each of its parts. */
  readonly resource: string | undefined;
}

/** Free nodes and two idle clients, shown before the first run. */
export function buildIdleDiagram(n: number): Diagram {
  const names = Array.from({ length: n }, (_, index) => String.fromCharCode("a".charCodeAt(0) + index));
  const idle = { status: { text: "No lock" }, notes: [], validityShare: 0, votes: [], links: [] };
  return {
    lock: undefined,
    quorum: n > 1 ? quorumOf(n) : null,
    nodes: names.map((id) => ({ id, name: id, state: "up", status: "free", key: null, notes: [] })),
    clients: ["A", "B"].map((id) => ({ ...idle, id, process: "up" })),
    resources: [describeHolders("Shared data", [])],
  };
}

export function buildRunDiagram(run: LabRun, atMs: number): Diagram & Pick<Scene, "more"> {
  const scene = sceneOf(run, atMs);
  const past = run.events.filter((event) => event.atMs <= atMs);
  const requests = run.events.filter((event) => event.kind === "granted" || event.kind === "refused");
  const resource = (requests.findLast(({ askedMs }) => askedMs <= atMs) ?? requests[0])?.resource;
  const moment: Moment = { run, atMs, past, resource };
  const clients = scene.clients.filter((client) => run.scenario === "sandbox" || !isFinished(client, moment));
  const writes = run.events.filter((event) => event.kind === "write");
  const shownWrites = writes.filter((write) => write.atMs <= atMs && clients.some(({ name }) => name === write.client));
  const ledgers = [...new Set(writes.map(({ ledger }) => ledger))].map((name) =>
    describeLedger(
      name,
      shownWrites.filter(({ ledger }) => ledger === name),
      run,
    ),
  );
  const holders = run.claims
    .filter((claim) => claim.resource === resource && claim.fromMs <= atMs && atMs < claim.untilMs)
    .map(({ client }) => client)
    .filter((client) => !clients.some(({ name, process }) => name === client && process === "killed"));
  // Clients may use fewer nodes than the run has, such as a master without its replica.
  const request = requests.findLast(({ askedMs, votes }) => askedMs <= atMs && votes.length > 0);
  const n = request?.votes.length ?? run.n;
  const nodes = scene.nodes.map((sceneNode): DiagramNode => {
    const node = describeNode(sceneNode, moment);
    if (request === undefined) return node;
    const vote = request.votes.find((each) => each.node === node.id);
    if (vote === undefined && n > 1) {
      return {
        ...node,
        isUnused: true,
        notes: [...node.notes, { text: `not used by ${labClientName(request.client)}` }],
      };
    }
    const isQuarantined =
      vote?.kind === "quarantined" &&
      clients.some(({ name, exchange }) => name === request.client && exchange !== null);
    return isQuarantined ? { ...node, notes: [...node.notes, { text: "quarantined", tone: "risk" }] } : node;
  });
  const showsLedgers = shownWrites.length > 0 || (ledgers.length > 0 && holders.length < 2);
  return {
    lock: resource,
    quorum: n > 1 ? quorumOf(n) : null,
    nodes,
    clients: clients.map((client) => describeClient(client, nodes, moment)),
    resources: showsLedgers || resource === undefined ? ledgers : [describeHolders(resource, holders)],
    more: scene.more,
  };
}

/** Whether the client belongs to an earlier part of the scenario. */
function isFinished({ name, beliefs, links }: SceneClient, { run, past, resource }: Moment): boolean {
  if (links.length > 0 || beliefs.some((belief) => belief.resource === resource)) return false;
  const last = run.events.findLast((event) => "client" in event && event.client === name);
  if (last === undefined || last.kind === "client") return false;
  return past.some((event) => event.kind === "client" && event.atMs > last.atMs);
}

function describeNode({ name, state, troubles, keys }: SceneNode, { run, resource }: Moment): DiagramNode {
  const describeKey = ({ holder, expiry, isSeen }: SceneNode["keys"][number]) => {
    const { client, owner } = findTokenOwner(holder, run.events);
    const ttl = !isSeen ? "granted" : expiry === null ? "no TTL" : `TTL ${formatCountdown(expiry.leftMs)}`;
    return { token: holder, client, owner, ttl };
  };
  const live = keys.filter(({ expiry }) => expiry === null || expiry.leftMs > 0);
  const key = live.find((each) => resource === undefined || each.resource === resource);
  return {
    id: name,
    name,
    state: state === "paused" ? "idle" : state,
    status: state === "up" ? "free" : state,
    key: key === undefined ? null : describeKey(key),
    notes: [
      ...troubles.map(({ text }): Label => ({ text, tone: "risk" })),
      ...live
        .filter((each) => each !== key)
        .map((each) => ({ text: `${each.resource}: ${describeKey(each).owner}`, tone: "mute" as const })),
    ],
  };
}

function describeClient(
  client: SceneClient,
  nodes: readonly DiagramNode[],
  { run, past, atMs, resource }: Moment,
): DiagramClient {
  const { name, process, beliefs } = client;
  // Every link of a crowd has some latency, whose marks would hide the votes.
  const links = client.links.filter(({ look }) => run.crowd === null || look !== "late");
  const about = client.exchange?.about ?? "";
  // In a crowd, the lock changes hands many times while a reply is still visible.
  const isOutdated = run.crowd !== null && beliefs.length === 0;
  const exchange =
    isOutdated || (about.startsWith("acquire ") && about !== `acquire ${resource}`) ? null : client.exchange;
  const otherRequests = new Set(
    past.flatMap((event) =>
      "askedMs" in event && "resource" in event && "id" in event && event.resource !== resource ? [event.id] : [],
    ),
  );
  const own = past.filter(
    (event) => "client" in event && event.client === name && !("id" in event && otherRequests.has(event.id)),
  );
  const belief = beliefs.find((each) => each.resource === resource);
  const otherLocks = beliefs.filter((each) => each.resource !== resource && each.untilMs > atMs);
  const notes: Label[] = [];
  let status: Label;
  if (belief === undefined) {
    status = process === "killed" ? { text: "No lock" } : describeLastAction(own, exchange, run);
    const last = findLastAction(own);
    if (last?.kind === "refused" && last.votes.length > 1 && exchange?.hasReplies !== false) {
      const count = last.votes.filter(({ kind }) => kind === "granted").length;
      const needed = quorumOf(last.votes.length);
      notes.push({ text: count < needed ? `${countOf(count, "vote")}, ${needed} needed` : last.text });
    } else {
      const isRaw = exchange?.hasReplies === true && own.at(-1)?.kind === "raw";
      notes.push({ text: isRaw ? exchange.about : client.text, tone: "mute" });
    }
  } else {
    const { untilMs, heldOn, known } = belief;
    const hasQuorum = heldOn >= quorumOf(Math.max(1, known));
    const isBacked = untilMs > atMs && (hasQuorum || known === 0);
    status = isBacked ? { text: "Holds the lock", tone: "ok" } : { text: "Believes it holds the lock", tone: "risk" };
    notes.push({ text: untilMs > atMs ? `Validity left ${formatCountdown(untilMs - atMs)}` : "Lock expired" });
    if (!isBacked) notes.push({ text: `Token on ${heldOn} of ${countOf(known, "node")}` });
  }
  for (const other of otherLocks) notes.push({ text: `Other lock: ${other.resource}`, tone: "mute" });
  const fence = own.findLast((event) => event.kind === "granted")?.fence;
  if (fence !== undefined)
    notes.push({ text: `Fencing token ${formatFence(fence, run.events)}`, title: String(fence) });
  // A vote is not drawn once the node has lost the holder's key, or has another client's.
  const isLost = ({ node, tone }: DiagramClient["votes"][number]): boolean => {
    const key = nodes.find(({ id }) => id === node)?.key ?? null;
    return tone === "yes" && (key === null ? belief !== undefined : key.client !== name);
  };
  const isOtherRelease = about === "release" && !own.some(({ kind }) => kind === "granted");
  // A confirmed release must not look like a vote for the lock.
  const votes = (isOtherRelease ? [] : (exchange?.votes ?? []))
    .filter((vote) => !isLost(vote))
    .map((vote) => (vote.kind === "released" ? { ...vote, tone: "neutral" as const } : vote));
  return { id: name, process, status, notes, links, validityShare: belief?.left ?? 0, votes };
}

function findLastAction(own: readonly LabEvent[]): LabEvent | undefined {
  const last = own.findLast(({ kind }) => kind !== "fault" && kind !== "looked");
  // Late replies and the cleanup do not change that a lock was lost.
  return (
    own.find((event) => event.kind === "lost" && last !== undefined && "id" in last && event.id === last.id) ?? last
  );
}

/** Status of a client without a lock. */
function describeLastAction(own: readonly LabEvent[], exchange: SceneClient["exchange"], { claims }: LabRun): Label {
  if (exchange?.hasReplies === false && exchange.about.startsWith("acquire ")) return { text: "Waiting for votes" };
  const last = findLastAction(own);
  switch (last?.kind) {
    case "refused":
      return { text: "Refused", title: last.text };
    case "lost":
      return { text: "Lock lost", tone: "bad", title: last.text };
    case "write":
      return isLateWrite(last, claims) ? { text: "Wrote after lock expired", tone: "bad" } : { text: "Lock expired" };
    case "granted":
    case "extended":
      return { text: "Lock expired" };
    case "raw":
      return { text: `Sent ${last.command.split(" ")[0]}` };
    default:
      return { text: "No lock" };
  }
}
