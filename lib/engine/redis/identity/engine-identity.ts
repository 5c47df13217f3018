import type {
  Activity,
  Fingerprint,
  HolderClient,
  Identity,
  LateRelease,
  LockIntent,
  LockKey,
  LockNode,
  Token,
} from "@/lib/engine/core";
import { keyArgument } from "../connection/key-bytes";
import { withinLimit } from "../connection/time-limit";
import { fingerprintOf } from "../fingerprint";
import { READ_BOUNDED } from "../lua/scripts.generated";
import { nextToken } from "../system";
import type { IdentityHost } from "./host";
import { SHORT_TTL_MS_MAX } from "./presence";
import { findPresences, ProcessClient } from "./process-client";
import { parseRecord, parseToken, RECORD_LENGTH_MAX, recordKey, tokenPrefix } from "./protocol";
import { addUnreleasedLock, removeUnreleasedLock } from "./unreleased-locks";

const READ_TIMEOUT_MS = 500;

/** Identifies one engine as this process: `new RedlockEngine(nodes, { ...options, identity })`. */
export class EngineIdentity implements Identity {
  readonly client: ProcessClient;
  /** Of the latest grant. */
  resources: readonly string[] = [];
  /** Kept here for the engine's lifetime, since the client refers to it weakly. */
  #activity: Activity | null = null;
  readonly #prefixes: Partial<Record<LockIntent | "none", string>> = {};

  constructor(clientName?: string) {
    this.client = ProcessClient.named(clientName);
  }

  /** The record is pipelined before the request, so it exists once the lock does. `inspect` extends with a random token, and must write nothing. */
  announce(nodes: readonly LockNode[], token: Token, ttlMs: number): void {
    if (token.startsWith(this.client.info.id)) for (const node of nodes) findPresences(node)?.cover(this.client, ttlMs);
  }

  token(intent: LockIntent | undefined): Token {
    const kind = intent ?? "none";
    this.#prefixes[kind] ??= tokenPrefix(this.client.info.id, intent);
    return nextToken(this.#prefixes[kind]);
  }

  intentOf(token: Token): LockIntent | undefined {
    return parseToken(token)?.intent ?? undefined;
  }

  fingerprint(token: Token): Fingerprint {
    return fingerprintOf(token);
  }

  attach(activity: Activity): void {
    this.#activity = activity;
    this.client.add(this.#activity, this);
  }

  recordGrant({ token, resources }: LockKey, ttlMs: number, nodes: readonly LockNode[]): void {
    this.resources = resources;
    // The holder of a lock that is left to expire is expected to go away.
    const { expire } = this.#prefixes;
    if (expire === undefined || !token.startsWith(expire)) addUnreleasedLock(token, ttlMs, nodes);
    if (ttlMs <= SHORT_TTL_MS_MAX) return;
    this.client.addLongLock(token, ttlMs);
    for (const node of nodes) findPresences(node)?.coverHeld(this.client, ttlMs);
  }

  recordExtensionByToken(key: LockKey, ttlMs: number, nodes: readonly LockNode[]): void {
    if (key.token.startsWith(this.client.info.id)) this.recordGrant(key, ttlMs, nodes);
  }

  recordRelease({ token }: LockKey): void {
    removeUnreleasedLock(token);
    this.client.removeLongLock(token);
  }

  recordLateRelease({ nodes, ...release }: LateRelease): void {
    for (const node of nodes) findPresences(node)?.recordLateRelease(this.client, release);
  }

  async findHolder(
    resource: string,
    fingerprint: Fingerprint,
    nodes: readonly LockNode[],
  ): Promise<HolderClient | null> {
    const hosts = nodes.filter((node) => node.status?.().isVoting).flatMap((node) => findPresences(node)?.host ?? []);
    const tokens = await readAll(hosts, resource);
    const id = parseToken(tokens.find((token) => fingerprintOf(token) === fingerprint) ?? "")?.clientId;
    if (id === undefined) return null;
    const [record] = (await readAll(hosts, recordKey(id))).flatMap((json) => parseRecord(json, id) ?? []);
    return record === undefined ? null : { id, name: record.name, host: record.host, pid: record.pid };
  }
}

/** The values of the nodes that have the key and respond in time. */
async function readAll(hosts: readonly IdentityHost[], key: string): Promise<string[]> {
  const values: string[] = [];
  const reads = hosts.map(async ({ send }) => {
    const reply = await send("EVAL", READ_BOUNDED.source, 1, keyArgument(key), RECORD_LENGTH_MAX);
    if (reply.kind === "answer" && reply.value !== null) values.push(String(reply.value));
  });
  await withinLimit(Promise.all(reads), READ_TIMEOUT_MS);
  return values;
}
