import { nodeId } from "@/lib/engine/core";
import {
  type CauseCode,
  type ClientFactory,
  type Connection,
  type Guard,
  isCertificateCause,
  type MasterStatus,
  VotingNode,
  withNextStep,
} from "@/lib/engine/redis/node-api";
import { KeyGuard } from "../key-guard";
import { ReadServer } from "../read-server";
import { NoTouch } from "../reading/no-touch";
import { ServerLog } from "../replication/server-log";
import type { RisingCounters } from "../rising-counters";
import { type LoginGate, REPORTED_AS_FAILED } from "./login-gate";
import type { MemberInfo } from "./topology";

const CLUSTER_DOWN = "CLUSTERDOWN The cluster is down";
const NETWORK_CAUSES: readonly CauseCode[] = ["host_name", "name_lookup", "not_listening", "silent", "other"];

/** The connections to one server of a cluster, and its health. */
export class Member extends VotingNode {
  declare readonly reads: Connection;
  declare readonly locks: Connection;
  readonly createClient: ClientFactory;
  readonly noTouch: NoTouch;
  readonly keyGuard: KeyGuard;
  readonly server: ReadServer;
  readonly log: ServerLog;
  readonly counters: RisingCounters;
  readonly gate: LoginGate;
  info: MemberInfo;
  /** A read that failed. The shard counts as unread until `retry` succeeds. */
  failure: { readonly reason: string; retry(): Promise<boolean> } | null = null;

  constructor(info: MemberInfo, gate: LoginGate, seedGuard: Guard | undefined, counters: RisingCounters) {
    const { address } = info;
    const { createClient } = gate;
    // A member has no restart guard. Only a read-only console passes its guard on, which keeps the member from trying
    // scripts: its Redis user may lack the permission.
    const guard = seedGuard?.isReadOnly ? { guard: seedGuard } : {};
    const log = new ServerLog(counters, () => address);
    const server = new ReadServer(log);
    super({ id: nodeId(address), address, database: 0, createClient, infoWatch: server, ...guard });
    server.attach({ locks: this.locks, reads: this.reads, limits: this.limits, isBehindProxy: () => false });
    this.server = server;
    this.log = log;
    this.counters = counters;
    this.createClient = createClient;
    this.noTouch = new NoTouch(this.reads, () => this.status().version);
    this.keyGuard = new KeyGuard(createClient);
    this.gate = gate;
    this.info = info;
  }

  override async close(): Promise<void> {
    await Promise.all([super.close(), this.keyGuard.close()]);
  }

  /**
   * Reports missing script permissions as `refusesGrants`: this member then refuses every change, but the other shards
   * can still be used.
   */
  override status(): MasterStatus {
    const status = super.status();
    return { ...status, refusesGrants: this.health.missingRights ?? status.refusesGrants };
  }

  /** Why commands are not sent to it; null when they are. */
  get outage(): string | null {
    const { isDown, cause, reason } = this.reads;
    // A certificate error gets advice: the URL's TLS settings work for the configured member, so it is not obvious that
    // they must change.
    if (isDown) return isCertificateCause(cause) ? withNextStep(cause) : reason;
    return this.info.hasFailed ? REPORTED_AS_FAILED : null;
  }

  /** Whether nothing answers at its announced address, although the cluster does not report it as failed. */
  get isUnreachable(): boolean {
    return this.reads.isDown && !this.info.hasFailed && NETWORK_CAUSES.includes(this.reads.cause.code);
  }

  /** Whether this member runs, but refuses keys because the cluster as a whole is down. */
  get isClusterDown(): boolean {
    return this.problem?.includes(CLUSTER_DOWN) === true;
  }

  async checkClusterState(): Promise<void> {
    if (await this.#refusesKeys())
      this.failure ??= { reason: CLUSTER_DOWN, retry: async () => !(await this.#refusesKeys()) };
  }

  /**
   * Whether this member refuses keys with CLUSTERDOWN. Any key serves as the test, because CLUSTERDOWN takes precedence
   * over MOVED. CLUSTER INFO needs another permission, so it is only the fallback.
   */
  async #refusesKeys(): Promise<boolean> {
    const reply = await this.reads.send("PTTL", "redlock-console:probe");
    if (reply.kind !== "error" || reply.reason.startsWith("MOVED")) return false;
    if (reply.reason.includes(CLUSTER_DOWN)) return true;
    const info = await this.reads.send("CLUSTER", "INFO");
    return info.kind === "answer" && String(info.value).includes("cluster_state:fail");
  }

  /** Why its keys are unknown; null when they can be read. */
  get problem(): string | null {
    return this.outage ?? this.failure?.reason ?? null;
  }
}
