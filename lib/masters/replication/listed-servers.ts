// Reads the servers that a node's Sentinels list. Sentinels keep listing replicas that are long gone, and another
// service may have such an address now. So an entry that they cannot reach gets no password, and a key is read only on
// a server that has the primary's data.

import { setTimeout as sleep } from "node:timers/promises";
import { systemClock } from "@/lib/engine/redis";
import { type ClientFactory, type Sentinels, withinLimit } from "@/lib/engine/redis/node-api";
import { DOWN_LOGIN_MS, findLoginRisk } from "../login-risk";
import { ListedConnection } from "./listed-connection";
import type { GroupReading, KeyOnServer } from "./readings";
import { type ListedServer, SentinelListReader, type SentinelLists } from "./sentinel-lists";
import { isRelated, wasRelated } from "./server-info";
import type { ServerLog } from "./server-log";

const CONTACTED_MAX = 8;
const READ_EVERY_MS = 2000;
/** These two add up to the second by which a silent server may delay an answer. */
const ROUND_MS_MAX = 600;
const KEY_MS_MAX = 400;
const SECOND_READING_MS = 900;

const NO_PASSWORD = "a Sentinel cannot reach it, so the console does not send its password there";
const NO_MAJORITY = "no majority of the Sentinels lists it, so the console does not send its password there";
const FOREIGN_LOOPBACK = "a Sentinel on another machine names a loopback address";
const TOO_MANY = `the console reads at most ${CONTACTED_MAX} servers of a node`;

interface Setup {
  readonly sentinels: Sentinels;
  /** Its clients have the node's TLS settings and login. */
  readonly createClient: ClientFactory;
  readonly primary: ServerLog;
  /** Adds a new reading to `primary`. */
  readPrimary(): Promise<void>;
}

export class ListedServers {
  readonly #setup: Setup;
  readonly #reader: SentinelListReader;
  readonly #connections = new Map<string, ListedConnection>();
  /** The listed addresses at which this process has read the primary. */
  readonly #formerPrimaries = new Set<string>();
  /** Since when each listed address has been in doubt without a break, in monotonic milliseconds. */
  #doubtedSince = new Map<string, number>();
  #lists: SentinelLists = { servers: [], views: [] };
  #everyMs = READ_EVERY_MS;
  #timer: NodeJS.Timeout | undefined;
  #round: Promise<unknown> = Promise.resolve();
  #roundAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(setup: Setup) {
    this.#setup = setup;
    this.#reader = new SentinelListReader(setup.sentinels);
  }

  list(): Pick<GroupReading, "others" | "sentinels"> {
    const { address: primary } = this.#setup.sentinels;
    const others = this.#lists.servers.flatMap(({ address, hasFailed, downMs, isNeverPromoted }) => {
      const reading = this.#connections.get(address)?.describe() ?? { info: null, problem: TOO_MANY };
      return address === primary ? [] : { address, listing: { hasFailed, downMs, isNeverPromoted }, ...reading };
    });
    return { others, sentinels: this.#lists.views };
  }

  async refresh(needsErrors: boolean, isUrgent = false): Promise<void> {
    // A request joins the routine rounds, unless they have not begun or are slowed down.
    if (isUrgent || systemClock.now() - this.#roundAt > 2 * READ_EVERY_MS) await this.#startRound();
    else if (this.#lists.views.length === 0 || this.#timer === undefined) await this.#round;
    if (!needsErrors || ![...this.#connections.values()].some(({ needsSecondReading }) => needsSecondReading)) return;
    await sleep(Math.max(0, this.#roundAt + SECOND_READING_MS - systemClock.now()));
    await this.#startRound();
  }

  /** Reads less often; or with null, as usual. */
  setInterval(intervalMs: number | null): void {
    this.#everyMs = Math.max(intervalMs ?? 0, READ_EVERY_MS);
    if (intervalMs === null && this.#timer !== undefined) void this.#startRound();
  }

  async readKey(address: string, resource: string): Promise<KeyOnServer | null> {
    const [connection, { primary }] = [this.#connections.get(address), this.#setup];
    const info = connection?.info;
    if (!info || !primary.info) return null;
    const hasData = isRelated(info, primary.info, primary.address) || wasRelated(info, primary.info, primary.failover);
    return hasData ? connection.readKey(resource, KEY_MS_MAX) : null;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await Promise.all([...this.#connections.values()].map((connection) => connection.close()));
  }

  #startRound(): Promise<unknown> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#roundAt = systemClock.now();
    this.#round = withinLimit(this.#read(), ROUND_MS_MAX).then(() => {
      clearTimeout(this.#timer);
      if (!this.#isClosed) this.#timer = setTimeout(() => void this.#startRound(), this.#everyMs).unref();
    });
    return this.#round;
  }

  async #read(): Promise<void> {
    const { primary, createClient, readPrimary } = this.#setup;
    const lists = await this.#reader.read();
    if (this.#isClosed) return;
    // Without a reply, the servers stay listed, but nothing vouches for their addresses.
    const stale = this.#lists.servers.map((server) => ({ ...server, isInDoubt: true }));
    this.#lists = lists.views.length > 0 ? lists : { servers: stale, views: [] };
    this.#dateDoubts();
    const former = primary.failover?.fromRunId === undefined ? null : primary.failover.from;
    for (const address of [primary.address, former]) if (address) this.#formerPrimaries.add(address);
    const contacted = this.#lists.servers.toSorted((a, b) => this.#rank(a) - this.#rank(b)).slice(0, CONTACTED_MAX);
    this.#forgetOthers(contacted.map(({ address }) => address));
    await Promise.all(
      contacted.map((server) => {
        const connection = this.#connections.get(server.address) ?? new ListedConnection(createClient, server);
        this.#connections.set(server.address, connection);
        // Two servers are primaries at once only if the first still is one after the second has said so.
        return connection.read(this.#findRefusal(server), async ({ role }) => {
          if (role === "primary") await readPrimary();
        });
      }),
    );
  }

  #dateDoubts(): void {
    const now = systemClock.now();
    const doubted = this.#lists.servers.filter(({ isInDoubt, hasMajority }) => isInDoubt || !hasMajority);
    this.#doubtedSince = new Map(
      doubted.map(({ address, downMs }) => [address, Math.min(this.#doubtedSince.get(address) ?? now, now - downMs)]),
    );
  }

  /** Sorts first the servers that matter most: a former primary, and then those that the Sentinels reach. */
  #rank({ address }: ListedServer): number {
    return address === this.#setup.primary.failover?.from ? -1 : Number(this.#doubtedSince.has(address));
  }

  #forgetOthers(contacted: readonly string[]): void {
    for (const [address, connection] of this.#connections) {
      if (contacted.includes(address)) continue;
      this.#connections.delete(address);
      void connection.close();
    }
    const listed = [this.#setup.primary.address, ...this.#lists.servers.map(({ address }) => address)];
    for (const address of this.#formerPrimaries) if (!listed.includes(address)) this.#formerPrimaries.delete(address);
  }

  /** Why no new connection may be opened to a server; null if one may. */
  #findRefusal({ address, isInDoubt, hasMajority, isForeignLoopback }: ListedServer): string | null {
    if (isForeignLoopback) return FOREIGN_LOOPBACK;
    const doubtedSince = this.#doubtedSince.get(address);
    if (doubtedSince === undefined) return null;
    const risk = findLoginRisk(this.#setup.createClient);
    if (risk === "nobody") return null;
    const wasTrusted = this.#formerPrimaries.has(address) || (risk === "same_ca" && hasMajority);
    if (wasTrusted && systemClock.now() - doubtedSince <= DOWN_LOGIN_MS) return null;
    return isInDoubt ? NO_PASSWORD : NO_MAJORITY;
  }
}
