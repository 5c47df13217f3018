import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { ConnectionDraft, ConnectionServices } from "@/lib/api/actions";
import {
  CONNECTIONS_FILE,
  describeConnection,
  hideLogin,
  listDatabases,
  listHosts,
  readConnectionForm,
  readSavedConnections,
  removeUnusedTlsFiles,
  type SavedConnection,
  withDatabase,
  writeTlsFiles,
} from "@/lib/config";
import {
  AppError,
  CONNECTIONS_MAX,
  type Connection,
  type ConnectionBody,
  type ConnectionTest,
  type DatabaseOffer,
  isLoopback,
  messageOf,
  type Person,
  refusedField,
  SerialQueue,
} from "@/lib/contract";
import { writeDurably } from "@/lib/history";
import { probeServer } from "@/lib/masters";
import type { ClusterRuntime } from "../cluster";
import { type ClusterConfig, type Config, configureConnection, ONLY_CLUSTER } from "../env";
import { storePlaceOf } from "../record";
import { assessChange } from "./change";
import { judgeProbes } from "./findings";
import { readCertificateToPin } from "./read-certificate";

/** Closes the cluster with this ID if its settings differ, and opens the next in its place. */
type ReplaceCluster = (id: string, next: ClusterConfig | null) => Promise<void>;

/** Keeps the saved connections and the running clusters in step. */
export class Connections implements ConnectionServices {
  readonly #config: Config;
  readonly #clusters: readonly ClusterRuntime[];
  readonly #replaceCluster: ReplaceCluster;
  readonly #changes = new SerialQueue();

  constructor(config: Config, clusters: readonly ClusterRuntime[], replaceCluster: ReplaceCluster) {
    this.#config = config;
    this.#clusters = clusters;
    this.#replaceCluster = replaceCluster;
  }

  get home(): ClusterRuntime {
    return this.#clusters[0] as ClusterRuntime;
  }

  findAuditCluster(editedId?: string): ClusterRuntime {
    return this.#clusters.find(({ config }) => config.id === editedId) ?? this.home;
  }

  get identifiesHoldersByDefault(): boolean {
    return this.#config.identifyHolders;
  }

  /** The form makes this server open connections and keep passwords. */
  findRefusal({ role, patterns, clusters }: Person): string | null {
    const config = this.#config;
    if (config.nodes !== null || config.clusters !== null)
      return "This console's nodes come from its settings. Change REDLOCK_NODES or REDLOCK_CLUSTERS.";
    if (config.readOnly) return "This console is read-only.";
    if (role !== "admin" || patterns !== null || clusters !== null)
      return "Connections need an admin who is not limited to some locks or clusters.";
    return config.hasLogin || config.hasGeneratedAdmin || config.exposure === null
      ? null
      : "Other machines can reach this console, so connections need a login.";
  }

  list(): Connection[] {
    return this.#read().map((each) => ({ ...describeConnection(each), keptAlive: this.#listReleases(each.id, null) }));
  }

  hidesValues(clusterId: string): boolean {
    const isSaved = this.#config.nodes === null && this.#config.clusters === null && clusterId !== ONLY_CLUSTER;
    return isSaved && !this.#read().some(({ id, showValues }) => id === clusterId && showValues === true);
  }

  listDatabaseUrls(clusterId: string, database: number): string[] {
    return this.#listUrls(clusterId).map((url) => hideLogin(withDatabase(url, database)));
  }

  offerDatabase(clusterId: string, database: number, person: Person): DatabaseOffer {
    const move = (urls: readonly string[]): string[] => urls.map((url) => withDatabase(url, database));
    const nodes = move(this.#listUrls(clusterId));
    const monitoring = this.#clusters.find(
      ({ config }) => listDatabases(config.nodes ?? []).join() === listDatabases(nodes).join(),
    );
    if (monitoring !== undefined) return { kind: "monitored", cluster: monitoring.config.id };
    const all = this.findRefusal(person) === null ? this.#read() : [];
    const saved = all.find(({ id }) => id === clusterId);
    if (saved === undefined) {
      const tls = { cacert: "", cert: "", key: "" };
      const { settings } = describeConnection({ id: clusterId, nodes, keyPatterns: null, readOnly: false, tls });
      return { kind: "setting", line: settings.join("\n") };
    }
    const name = `${clusterId.slice(0, 20)}-db${database}`;
    let id = name;
    for (let number = 2; all.some((each) => each.id === id); number += 1) id = `${name}-${number}`;
    const shown = describeConnection({ ...saved, nodes: move(saved.nodes) });
    return {
      kind: "connection",
      body: { id, nodes: shown.nodes, readOnly: saved.readOnly, credentialsFrom: clusterId },
    };
  }

  draft(form: ConnectionBody): ConnectionDraft {
    const { credentialsFrom } = form;
    const all = this.#read();
    const saved = all.find(({ id }) => id === (credentialsFrom ?? form.id));
    if (credentialsFrom !== undefined && saved === undefined)
      throw refusedField("body", "credentialsFrom", null, "there is no saved connection with this name");
    if (credentialsFrom !== undefined && all.some(({ id }) => id === form.id))
      throw refusedField("body", "id", form.id, "a connection with this name exists already");
    const next = readConnectionForm(form, saved);
    // The test cannot recognize one that is stopped.
    const own = this.home.embedded?.nodes.map(({ address }) => address) ?? [];
    const taken = listHosts(next).find(({ host, port }) => isLoopback(host) && own.includes(`127.0.0.1:${port}`));
    if (taken) throw refusedField("body", "nodes", null, `port ${taken.port} belongs to one of the embedded nodes`);
    return {
      connection: describeConnection(next),
      onlyHidesValues:
        saved?.id === next.id &&
        saved.showValues === true &&
        assessChange({ ...saved, showValues: undefined }, next).isUnchanged &&
        isDeepStrictEqual(saved.tls, next.tls),
      test: () => this.#test(next),
      listReleases: () => this.#listReleases(next.id, next),
      save: () => this.#changes.run(() => this.#apply(next.id, next)),
    };
  }

  remove(id: string): Promise<void> {
    return this.#changes.run(() => this.#apply(id, null));
  }

  #listUrls(clusterId: string): readonly string[] {
    const cluster = this.#clusters.find(({ config }) => config.id === clusterId);
    return cluster?.config.nodes ?? cluster?.embedded?.nodes.map(({ url }) => url) ?? [];
  }

  #listReleases(id: string, next: SavedConnection | null): string[] {
    const running = this.#clusters.find(({ config }) => config.id === id);
    return running === undefined || assessChange(running.config, next).keepsLocks
      ? []
      : running.holdings.listKeptAlive();
  }

  async #test(connection: SavedConnection): Promise<ConnectionTest> {
    const folder = await mkdtemp(join(/* turbopackIgnore: true */ tmpdir(), "redlock-connection-"));
    try {
      const use = { keyPatterns: connection.keyPatterns ?? this.#config.keyPatterns, readOnly: connection.readOnly };
      const results = await Promise.all(
        writeTlsFiles(folder, connection).map(async (url) => {
          const probe = await probeServer(url, use);
          return { probe, certificate: await readCertificateToPin(url, probe) };
        }),
      );
      const probes = results.map(({ probe }) => probe);
      const certificates = results.flatMap(({ certificate }) => certificate ?? []);
      const embedded = this.home.masters.map((master) => master.status().runId);
      return {
        ...judgeProbes(probes, use.keyPatterns !== null, embedded),
        ...(certificates.length > 0 && { certificates }),
      };
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  }

  async #apply(id: string, next: SavedConnection | null): Promise<void> {
    const { dataDir } = this.#config;
    const byId = new Map(this.#read().map((each) => [each.id, each]));
    if (next !== null) byId.set(id, next);
    else if (!byId.delete(id)) throw new AppError("not_found", "There is no saved connection with this name.");
    if (next !== null && byId.size > CONNECTIONS_MAX)
      throw refusedField("body", "id", id, `a console can have ${CONNECTIONS_MAX} connections; remove one first`);
    const connections = [...byId.values()];
    let config: ClusterConfig | null;
    try {
      config = next && configureConnection(this.#config, next, 1 + connections.length);
      const path = join(/* turbopackIgnore: true */ dataDir, CONNECTIONS_FILE);
      await writeDurably(path, { version: 1, connections }, { dataDir, place: storePlaceOf(this.#config) });
    } catch (error) {
      throw new AppError("record_unavailable", `The data folder cannot be written: ${messageOf(error)}`);
    }
    await this.#replaceCluster(id, config);
    removeUnusedTlsFiles(dataDir, connections);
  }

  /** Each time, because another console may use the same data folder. */
  #read(): readonly SavedConnection[] {
    try {
      return readSavedConnections(this.#config.dataDir);
    } catch (error) {
      throw new AppError("record_unavailable", messageOf(error));
    }
  }
}
