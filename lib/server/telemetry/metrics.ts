import { getHeapStatistics } from "node:v8";
import { ANONYMOUS } from "@/lib/api/run-endpoint";
import {
  assessAvailability,
  type Cluster,
  type ClusterNode,
  clusterSchema,
  DROP_LIMITS,
  isKeepingUp,
  mayLackLocks,
  nodeSchema,
  type ReadDrops,
  type Reader,
  VERDICTS,
} from "@/lib/contract";
import { selectVisibleFigures } from "@/lib/history";
import type { Inventory } from "@/lib/locks";
import type { ClusterRuntime } from "../cluster";
import { ONLY_CLUSTER } from "../env";
import { expositionOf, type Family, type Series } from "./exposition";
import { holdFamilies } from "./hold-metrics";
import type { Tally } from "./tally";

const MS_PER_S = 1000;
const US_PER_S = 1_000_000;
/** A page without rows: only the counters of the list. */
const COUNTERS_ONLY = { q: "", sort: "verdict", offset: 0, limit: 0, watch: [] };

/** What the figures of a cluster are taken from. */
type MetricsParts = Pick<ClusterRuntime, "status" | "inventory" | "tally" | "config" | "alerts" | "recorder">;

/**
 * The text of `GET /metrics`. It needs no request to any node, so a node that hangs cannot delay it. Each series of a saved connection or of an
 * entry in `REDLOCK_CLUSTERS` has the label `cluster`.
 */
export function metricsOf(
  clusters: readonly MetricsParts[],
  reader: Reader = ANONYMOUS,
  readDrops: ReadDrops = () => 0,
): string {
  const [first = [], ...others] = clusters.map((cluster) => familiesOf(cluster, reader));
  const families = first.map((family, index) => ({
    ...family,
    series: [first, ...others].flatMap((each) => [...(each[index]?.series ?? [])]),
  }));
  return expositionOf([...families, ...processFamilies(readDrops)]);
}

function familiesOf({ status, inventory, tally, config, alerts, recorder }: MetricsParts, reader: Reader): Family[] {
  const now = status();
  const families = [
    ...quorumFamilies(now),
    ...nodeFamilies(now.nodes),
    ...readingFamilies(now.reading),
    gauge(
      "redlock_database_available",
      "1 while the console's database can be read and written.",
      Number(now.databaseOutage === undefined),
    ),
    gauge(
      "redlock_audit_log_large",
      "1 while the audit log alone exceeds SQLite's default size limit, which does not trim it.",
      Number(now.largeAuditLog !== undefined),
    ),
    ...lockFamilies(inventory),
    ...alertFamilies(alerts.counts()),
    ...countedFamilies(tally),
    ...holdFamilies(selectVisibleFigures(recorder.totals.byLabel, inventory.names.createKeyFilter(reader))),
  ];
  if (config.clusters === null && config.id === ONLY_CLUSTER) return families;
  const named = (series: Series): Series => ({ ...series, labels: { cluster: config.id, ...series.labels } });
  return families.map((family) => ({ ...family, series: Array.from(family.series, named) }));
}

function quorumFamilies({ n, quorum, voting, nodes }: Cluster): Family[] {
  const { state, condition } = nodeSchema.shape;
  const isReachable = voting >= quorum;
  const { n: counted, available, canLose } = assessAvailability({ n, voting, nodes });
  return [
    gauge(
      "redlock_spare_nodes",
      "How many more nodes can fail without losing the quorum; negative once it is lost.",
      canLose,
    ),
    gauge("redlock_unavailable_nodes", "Nodes that are down or refuse all writes.", counted - available),
    gauge(
      "redlock_quorum_reachable",
      "1 if enough nodes can vote that the console could acquire a lock.",
      Number(isReachable),
    ),
    gauge("redlock_quorum", "Nodes that must grant a lock.", quorum),
    gauge("redlock_membership_size", "Configured nodes.", n),
    gauge("redlock_voting_nodes", "Voting nodes.", voting),
    gauges("redlock_nodes", "Nodes by connection state.", "state", countsOf(state.options, nodes, "state")),
    gauges(
      "redlock_node_conditions",
      "Nodes by their fitness to vote, such as admitted (normal), quarantined or drained.",
      "condition",
      countsOf(condition.options, nodes, "condition"),
    ),
  ];
}

function nodeFamilies(nodes: readonly ClusterNode[]): Family[] {
  const seconds = (name: string, help: string, field: "quarantinedForMs" | "roundTripMs" | "clockOffsetMs"): Family => {
    const values = nodes.map((node) => [node.id, secondsOf(node[field])] as const);
    return gauges(name, help, "node", values);
  };
  const voting = nodes.map(({ id, voting }) => [id, Number(voting)] as const);
  return [
    gauges("redlock_node_voting", "1 while the node can vote.", "node", voting),
    seconds("redlock_node_quarantine_seconds", "Time until the node may vote again.", "quarantinedForMs"),
    seconds("redlock_node_round_trip_seconds", "Latest round-trip time; absent while the node is down.", "roundTripMs"),
    seconds("redlock_node_clock_offset_seconds", "Node clock minus console clock.", "clockOffsetMs"),
    identificationFamily(nodes),
    replicasFamily(nodes),
  ];
}

function replicasFamily(nodes: readonly ClusterNode[]): Family {
  return {
    name: "redlock_replicas_in_sync",
    type: "gauge",
    help: "Replicas that keep up with a primary; absent for a single server, and while the primary cannot be read.",
    series: nodes.flatMap(({ id, servers = [] }) =>
      servers.flatMap(({ servers: [primary, ...others] }) =>
        primary === undefined || primary.problem !== undefined
          ? []
          : { labels: { node: id, primary: primary.address }, value: others.filter(isKeepingUp).length },
      ),
    ),
  };
}

function identificationFamily(nodes: readonly ClusterNode[]): Family {
  const { options } = nodeSchema.shape.identification.unwrap().shape.state;
  return {
    name: "redlock_node_identify_holders",
    type: "gauge",
    help: `1 for the current state of Identify holders: ${options.join(", ")}.`,
    series: nodes.flatMap(({ id, identification }) =>
      options.map((state) => ({ labels: { node: id, state }, value: Number(identification?.state === state) })),
    ),
  };
}

function readingFamilies({ complete, problems }: Cluster["reading"]): Family[] {
  const kinds = clusterSchema.shape.reading.shape.problems.element.shape.kind.options;
  const counts = kinds.map((kind) => [kind, problems.filter((each) => each.kind === kind).length] as const);
  return [
    gauge(
      "redlock_reading_complete",
      "1 if every node has been scanned and can still be read. Even then, some new locks appear only after a later scan.",
      Number(complete),
    ),
    gauges("redlock_reading_problems", "Nodes with unread keys, by reason.", "kind", counts),
  ];
}

function lockFamilies(inventory: Inventory): Family[] {
  const { page, scan } = inventory.follow(COUNTERS_ONLY).first();
  const counts = VERDICTS.map((verdict) => [verdict, page?.confirmedCounts[verdict] ?? null] as const);
  return [
    gauges("redlock_locks", "Confirmed locks seen on any node, by verdict.", "verdict", counts),
    gauges(
      "redlock_node_scan_age_seconds",
      "Time since the last complete scan of all values began. Until a scan completes, time since the console started.",
      "node",
      inventory.progress.listPassAges().map(([node, ms]) => [node, secondsOf(ms)] as const),
    ),
    gauge("redlock_possible_locks", "Unconfirmed keys that look like locks.", page?.possible ?? null),
    gauge("redlock_lock_problems", "Locks that need attention.", page?.problems ?? null),
    gauge("redlock_locks_without_expiry", "Locks with no TTL.", page?.noExpiry ?? null),
    gauge(
      "redlock_nodes_read",
      "Nodes whose key names were all read. Lock metrics are incomplete unless all nodes are scanned.",
      scan.complete,
    ),
    gauge(
      "redlock_locks_may_be_missing",
      "1 while the lock list may be incomplete, for example until a background scan ends.",
      // Users alert on this gauge, and the keys of an unchecked node are still read.
      Number(mayLackLocks(scan, ["unchecked_node"])),
    ),
  ];
}

function alertFamilies({ byCause, failed, failuresTotal }: ReturnType<ClusterRuntime["alerts"]["counts"]>): Family[] {
  return [
    gauges("redlock_alerts", "Firing alerts, by cause.", "cause", Object.entries(byCause)),
    gauge("redlock_alert_messages_failed", "Failed deliveries among the last 20 webhook notifications.", failed),
    {
      name: "redlock_alert_delivery_failures_total",
      type: "counter",
      help: "Webhook deliveries that failed and are not retried.",
      series: [{ labels: {}, value: failuresTotal }],
    },
  ];
}

function countedFamilies({ incidents, possibleOverlaps, actions, votes, extensions }: Tally): Family[] {
  const counters = [
    [
      "redlock_incidents_total",
      "Locks acquired before the previous holder's validity or work ended, by cause.",
      incidents,
    ],
    [
      "redlock_possible_overlaps_total",
      "Locks acquired after a force-expire, where the previous holder showed no further activity.",
      possibleOverlaps,
    ],
    ["redlock_actions_total", "Console actions, by outcome.", actions],
    ["redlock_votes_total", "Node responses to acquire, extend and release requests.", votes],
    ["redlock_extensions_total", "Lock extensions, including automatic ones.", extensions],
  ] as const;
  return counters.map(([name, help, counter]) => ({ name, type: "counter", help, series: counter.series() }));
}

function processFamilies(readDrops: ReadDrops): Family[] {
  const { user, system } = process.cpuUsage();
  const cpu = { labels: {}, value: (user + system) / US_PER_S };
  const heap = getHeapStatistics();
  const startedAt = Date.now() / MS_PER_S - process.uptime();
  const drops = DROP_LIMITS.map((limit) => ({ labels: { limit }, value: readDrops(limit) }));
  return [
    {
      name: "redlock_dropped_total",
      type: "counter",
      help: "Items dropped because one of the console's queues was full.",
      series: drops,
    },
    { name: "process_cpu_seconds_total", type: "counter", help: "CPU time of the console process.", series: [cpu] },
    gauge("process_resident_memory_bytes", "Memory usage of the console process.", process.memoryUsage.rss()),
    gauge("nodejs_heap_size_used_bytes", "Used JavaScript heap of the console process.", heap.used_heap_size),
    gauge("nodejs_heap_size_limit_bytes", "Largest heap that the console process may use.", heap.heap_size_limit),
    gauge("process_start_time_seconds", "Start time of the console, as Unix time in seconds.", Math.round(startedAt)),
  ];
}

function gauge(name: string, help: string, value: number | null): Family {
  return { name, type: "gauge", help, series: value === null ? [] : [{ labels: {}, value }] };
}

/** @param values null = not known, so there is no such series */
function gauges(
  name: string,
  help: string,
  label: string,
  values: readonly (readonly [string, number | null])[],
): Family {
  const series = values.flatMap(([word, value]) => (value === null ? [] : [{ labels: { [label]: word }, value }]));
  return { name, type: "gauge", help, series };
}

function countsOf<Field extends "state" | "condition">(
  words: readonly ClusterNode[Field][],
  nodes: readonly ClusterNode[],
  field: Field,
): (readonly [string, number])[] {
  return words.map((word) => [word, nodes.filter((node) => node[field] === word).length]);
}

function secondsOf(milliseconds: number | null): number | null {
  return milliseconds === null ? null : milliseconds / MS_PER_S;
}
