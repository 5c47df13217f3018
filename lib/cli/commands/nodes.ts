import {
  assessAvailability,
  type Cluster,
  type ClusterNode,
  describeOtherClients,
  describeOutageDoubt,
  describeRecentLosses,
  describeRising,
  describeShardOutage,
  findGuardWait,
  formatDuration,
  GUARD_WAIT,
  nameRedisCluster,
  servesApplications,
} from "@/lib/contract";
import { checkTracking } from "@/lib/masters";
import { type Command, EXIT, type Output, UsageError, type Values } from "../command";
import { awaitRefusedWrites, NODE_COUNTERS } from "../explanations/rising";
import { describeNodeServers } from "../output/servers";
import { plain, printTable } from "../output/text";
import type { Session } from "../session";

const reasonOption = { type: "string", takes: "TEXT", help: "reason, for the audit log" } as const;

export const nodes: Command = {
  isRead: true,
  defersPast: true,
  summary: "Show the nodes and whether they can grant locks.",
  async run({ output, signal }, session) {
    const failovers = session.direct?.cluster.loadPast?.([]);
    await Promise.all([probeTracking(session), awaitRefusedWrites(session, signal), failovers]);
    const cluster = await session.readCluster();
    const { nodes: all, quorum } = cluster;
    const identifyHolders = session.direct?.cluster.config.identifyHolders === true;
    output.answer(cluster, () => {
      output.print(summarize(cluster));
      const rows = all.map((node) => [
        nameRedisCluster(node, cluster) ?? node.id,
        node.shards ? `found through ${node.address}` : node.address,
        node.isLoginRefused ? "login refused" : node.state,
        describeCondition(node, cluster),
        node.version ?? "",
      ]);
      printTable(["NODE", "ADDRESS", "STATE", "CONDITION", "VERSION"], rows, output);
      for (const node of all) {
        const { faults, notes = [], identification } = node;
        const id = nameRedisCluster(node, cluster) ?? node.id;
        const servers = node.isCopy ? [] : describeNodeServers(node, cluster.readAt);
        if (servers.length > 0) for (const line of ["", `Servers of ${id}:`, ...servers]) output.print(plain(line));
        const rising = node.rising?.filter(({ counter }) => NODE_COUNTERS.includes(counter)) ?? [];
        const errors = describeRising(rising, false).map(({ label, text }) => `${label}: ${text}`);
        for (const text of [...faults, ...errors, ...notes]) output.note(`${id}: ${plain(text)}`);
        if (identification?.reason)
          output.note(`${id}: Identify holders is ${identification.state}: ${plain(identification.reason)}.`);
      }
      const losses = describeLosses(cluster);
      if (losses !== "") output.note(plain(losses));
      if (identifyHolders)
        output.note(
          "Identify holders is turned on. Only a running console traces: ask it with --url whether a node is paused or refuses.",
        );
    });
    return all.filter((node) => servesApplications(node, cluster)).length < quorum ? EXIT.refused : EXIT.done;
  },
};

/** Only the full guard admits nodes. The console does not read the markers under an application's key prefix. */
function describeCondition({ state, condition, replicaOf }: ClusterNode, { guard }: Cluster): string {
  if (replicaOf !== undefined && state !== "down") return "replica";
  return condition === "admitted" && guard.quarantineMs === 0 ? "ok" : condition;
}

function describeLosses(cluster: Cluster): string {
  const wait = findGuardWait(cluster);
  const countdown = wait ? ` ${GUARD_WAIT} ${formatDuration(Math.ceil(wait.remainingMs / 1000) * 1000)}.` : "";
  // A fault names the loss already.
  const nodes = cluster.nodes.filter(({ faults }) => faults.length === 0);
  return (describeRecentLosses({ nodes, n: cluster.n }) + countdown).trim();
}

function summarize(cluster: Cluster): string {
  const { n, quorum, canLose } = assessAvailability(cluster);
  const scope = cluster.canLose < 0 && canLose >= 0 ? ` ${describeWhoCanAcquire(cluster)}` : "";
  const [first] = cluster.nodes;
  const outage = describeShardOutage(first);
  const doubt = describeOutageDoubt(cluster);
  if (n === 1 && doubt !== undefined) return plain(doubt);
  if (n === 1 && outage !== undefined) return `${plain(outage)}.`;
  if (n === 1)
    return `The ${first?.shards ? "Redis Cluster" : "server"} is ${canLose < 0 ? "unavailable" : "available"}.${scope}`;
  return `Voting nodes: ${cluster.voting} of ${n}. Quorum: ${quorum}.${findGuardWait(cluster) ? " New locks wait." : ""}${doubt === undefined ? scope : ` ${plain(doubt)}`}`;
}

/** For available nodes that grant the console too few votes. That is only worth saying if a node has a problem. */
function describeWhoCanAcquire(cluster: Cluster): string {
  const isHealthy = ({ isCopy, openToOthers, faults, condition }: ClusterNode): boolean =>
    isCopy || (openToOthers === true && faults.length === 0 && condition !== "quarantined" && condition !== "drained");
  return cluster.nodes.every((node) => node.voting || isHealthy(node))
    ? describeOtherClients(cluster, "Applications can lock.")
    : `The console cannot acquire locks. ${describeOtherClients(cluster)}`;
}

export const drain: Command = {
  takes: "NODE",
  summary: "Stop a node from voting before a planned restart.",
  options: { reason: reasonOption },
  async run({ words: [node = ""], values, output, signal }, session) {
    const sent = { params: { node: encodeURIComponent(node) }, body: { reason: reasonOf(values) }, signal };
    return printDone(await session.call("POST /cluster/nodes/{node}/drain", sent), output);
  },
};

export const undrain: Command = {
  takes: "NODE",
  summary:
    "Let a drained node vote again after a quarantine. Only the console that drained it can skip the quarantine.",
  async run({ words: [node = ""], output, signal }, session) {
    const sent = { params: { node: encodeURIComponent(node) }, signal };
    const findNode = async (): Promise<Cluster["nodes"][number] | undefined> =>
      (await session.readCluster()).nodes.find(({ id }) => id === node);
    const wasDrained = (await findNode())?.undrainable === true;
    const answer = await session.call("DELETE /cluster/nodes/{node}/drain", sent);
    // The outcome is also `refused` when the drain has ended and a quarantine has begun.
    const isQuarantineBegun = wasDrained && ((await findNode())?.quarantinedForMs ?? 0) > 0;
    if (answer.reason === null || !isQuarantineBegun) return printDone(answer, output);
    const text = `undrained, but ${plain(answer.reason)}. It votes again when the quarantine ends.`;
    output.answer(answer, () => output.print(text));
    return EXIT.refused;
  },
};

export const bootstrap: Command = {
  readsAll: true,
  summary: "Declare that no lock is held, which ends the waits of the restart guard.",
  options: {
    reason: reasonOption,
    "no-lock-is-held": { type: "boolean", help: "required confirmation" },
  },
  async run({ values, output, signal }, session) {
    if (values["no-lock-is-held"] !== true) {
      throw new UsageError(
        "If a client holds a lock, a second client could acquire it too. Confirm with --no-lock-is-held.",
      );
    }
    const answer = await session.call("POST /cluster/bootstrap", { body: { reason: reasonOf(values) }, signal });
    output.answer(answer, () => {
      for (const { node, admitted, reason } of answer.nodes)
        output.print(`${node}: ${admitted ? "cleared" : plain(reason ?? "")}`);
      output.note(
        `This concerns the keys ${answer.keys.join(" and ")}. An application with a key prefix has its own: call its bootstrap().`,
      );
    });
    return answer.nodes.every(({ admitted }) => admitted) ? EXIT.done : EXIT.refused;
  },
};

/** @throws UsageError */
export function reasonOf({ reason }: Values): string {
  if (typeof reason === "string") return reason;
  throw new UsageError('A reason is required for the audit log: --reason "INC-4711: worker crashed".');
}

function printDone(answer: { readonly outcome: string; readonly reason: string | null }, output: Output): number {
  const { outcome, reason } = answer;
  output.answer(answer, () => output.print(reason === null ? outcome : `${outcome}: ${plain(reason)}`));
  return outcome === "refused" ? EXIT.refused : EXIT.done;
}

/** Only a tracking connection shows whether its buffer is bounded. Its prefix is not meant to match any key. */
async function probeTracking({ direct }: Session): Promise<void> {
  const reachable = (direct?.cluster.masters ?? []).filter(
    (master) => master.status().state !== "down" && !master.status().isBehindProxy,
  );
  await Promise.all(reachable.map((master) => checkTracking(master, ["redlock-console:probe"])));
}
