import { setBounded } from "@/lib/contract";
import { type ClientInfo, INDEX_KEY, isClientId, parseRecord, RECORD_LENGTH_MAX, recordKey } from "@/lib/engine/redis";
import { type ClientAccess, INDEX_ENTRIES_MAX, type Master } from "@/lib/masters";
import { Client } from "./client";

const CLIENTS_MAX = 10_000;
const PREFIXES_MAX = 100;
/** Longest key prefix that is guessed from the name of a lock. */
const PREFIX_LENGTH_MAX = 64;

export type ClientNode = Master & { readonly clients: ClientAccess };

/**
 * Finds the *clients*, the processes that use this project's engine, from two kinds of keys that they store on the
 * nodes. Each key begins with the application's *key prefix*, if it has one, followed by `redlock:{guard}:`.
 *
 * - record: describes one client
 * - index: a sorted set of client IDs, whose score is the time at which that client's record expires
 */
export class ClientRecords {
  readonly clients = new Map<string, Client>();
  /** There may be more clients than are known. */
  isTruncated = false;
  /** Set when a client was added, so locks may have another holder than their rows show. `ClientRegistry` resets it. */
  hasNewClient = false;
  readonly #nodes: readonly ClientNode[];
  readonly #wallClock: () => number;
  /** Key prefixes that have an index. */
  readonly #prefixes = new Set<string>([""]);
  /** Records still to be read: the key prefix by client ID. */
  readonly #unreadRecords = new Map<string, string>();
  /** Scores of index entries, by node and client. An entry without a record is read again only when its score changes. */
  readonly #triedScores = new Map<string, number>();

  constructor(nodes: readonly ClientNode[], wallClock: () => number) {
    this.#nodes = nodes;
    this.#wallClock = wallClock;
  }

  /** Takes note of a key that a scan or change notification has shown. */
  noteKey(key: string): void {
    if (key.endsWith(INDEX_KEY)) this.#notePrefix(key.slice(0, -INDEX_KEY.length));
    if (!key.includes("{guard}")) return;
    const name = key.slice(key.lastIndexOf(":") + 1);
    if (key.endsWith(recordKey(name))) this.#wantRecord(name, key.slice(0, -recordKey(name).length));
  }

  /** The client of this ID, added if it is new. Null when there is no room. */
  add(info: ClientInfo, keyPrefix: string): Client | null {
    const known = this.clients.get(info.id);
    if (known !== undefined) return known;
    if (keyPrefix.length > RECORD_LENGTH_MAX) return null;
    if (this.clients.size >= CLIENTS_MAX && !this.#evict()) return null;
    const client = new Client(info, keyPrefix, this.#wallClock);
    this.clients.set(info.id, client);
    this.hasNewClient = true;
    this.#notePrefix(keyPrefix);
    return client;
  }

  async readIndexes(nodes: readonly ClientNode[]): Promise<void> {
    let isTruncated = this.clients.size >= CLIENTS_MAX;
    const used = new Set([...this.clients.values()].map(({ keyPrefix }) => keyPrefix)).add("");
    const read = async (node: ClientNode, prefix: string): Promise<void> => {
      const entries = await node.clients.readIndex(prefix + INDEX_KEY, prefix !== "");
      if (entries?.size === 0 && !used.has(prefix)) this.#prefixes.delete(prefix);
      isTruncated ||= entries?.size === INDEX_ENTRIES_MAX;
      for (const [id, score] of entries ?? []) {
        const client = this.clients.get(id);
        if (client !== undefined) client.expiresAt = score;
        else if (isClientId(id) && this.#triedScores.get(node.id + id) !== score) {
          setBounded(this.#triedScores, node.id + id, score, CLIENTS_MAX);
          this.#wantRecord(id, prefix);
        }
      }
    };
    await Promise.all(nodes.flatMap((node) => [...this.#prefixes].map((prefix) => read(node, prefix))));
    this.isTruncated = isTruncated;
  }

  get hasUnread(): boolean {
    return this.#unreadRecords.size > 0;
  }

  readUnread(): Promise<void> {
    const wanted = [...this.#unreadRecords];
    this.#unreadRecords.clear();
    return this.#readRecords(wanted);
  }

  /** Reads the record of the client that a lock's token names. An unknown key prefix is tried at each separator of the lock's name. */
  async lookUp(resource: string, clientId: string | undefined): Promise<void> {
    // A scan may have shown the record under a prefix that cannot be guessed.
    await this.readUnread();
    if (clientId === undefined || this.clients.has(clientId)) return;
    const known = [...this.#prefixes].filter((prefix) => resource.startsWith(prefix));
    await this.#readRecords(known.map((prefix) => [clientId, prefix]));
    if (this.clients.has(clientId)) return;
    const separators = [...resource.slice(0, PREFIX_LENGTH_MAX).matchAll(/[^\p{L}\d]/gu)];
    await this.#readRecords(separators.map(({ index }) => [clientId, resource.slice(0, index + 1)]));
  }

  reread(clients: readonly Client[]): Promise<void> {
    return this.#readRecords(clients.map(({ info, keyPrefix }) => [info.id, keyPrefix]));
  }

  async #readRecords(wanted: readonly (readonly [id: string, prefix: string])[]): Promise<void> {
    const keys = wanted.map(([id, prefix]) => prefix + recordKey(id));
    const read = async (node: ClientNode): Promise<void> => {
      const values = await node.clients.readStrings(keys);
      for (const [index, [id, prefix]] of wanted.entries()) {
        // Null is a failed read, which the next poll of the index repeats. A missing key reads as "".
        if (values[index] === null) this.#triedScores.delete(node.id + id);
        const record = values[index] ? parseRecord(values[index], id) : null;
        const client = record === null ? this.clients.get(id) : this.add(record, prefix);
        if (record !== null) client?.records.set(node.id, record);
        // The record is missing or unreadable. Redis may have evicted it, so a client with locks keeps its last record
        // until that would have expired.
        else if (client?.keyPrefix === prefix && (!client.hasLocks || client.expiresAt < this.#wallClock())) {
          client.records.delete(node.id);
          this.#triedScores.delete(node.id + id);
        }
      }
    };
    await Promise.all(this.#nodes.map(read));
  }

  #wantRecord(id: string, keyPrefix: string): void {
    if (isClientId(id) && !this.clients.has(id)) setBounded(this.#unreadRecords, id, keyPrefix, CLIENTS_MAX);
  }

  #notePrefix(prefix: string): void {
    if (this.#prefixes.size < PREFIXES_MAX) this.#prefixes.add(prefix);
  }

  #evict(): boolean {
    for (const [id, client] of this.clients) {
      if (client.absentSince !== null && !client.hasLocks) return this.clients.delete(id);
    }
    return false;
  }
}
