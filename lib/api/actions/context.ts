import type { Alerts } from "@/lib/alerts";
import type {
  AuditEntry,
  Cluster,
  ClusterSummary,
  Connection,
  ConnectionBody,
  ConnectionTest,
  DatabaseOffer,
  KeyFilter,
  Person,
} from "@/lib/contract";
import { encodePermissions } from "@/lib/contract";
import type { Notes, Store, StoredRules } from "@/lib/database";
import type { EmbeddedCluster } from "@/lib/embedded";
import type { RedlockEngine } from "@/lib/engine/core";
import type { Guard } from "@/lib/engine/redis";
import type { AuditLog, HoldRecorder } from "@/lib/history";
import type { Demonstration, Lab } from "@/lib/lab";
import type { Discovery, IncidentLog, Inventory, LockRules } from "@/lib/locks";
import type { Master } from "@/lib/masters";
import type { Layouts } from "@/lib/masters/layouts";
import type { Holdings } from "./own-locks/holdings";

/** Who sends a request. */
export interface Caller {
  readonly person: Person;
  /** The name in the audit log. */
  readonly actor: string;
  /** Set only by `force-expire --emergency`: audit entries go through the data folder, and are marked. */
  readonly isEmergency?: true;
  /** Set for a command that connects to the nodes itself, and so has their credentials. */
  readonly isDirect?: true;
}

/** One request to an endpoint with `isOfConsole`. */
export interface ConsoleContext {
  readonly console: ConsoleServices;
  readonly caller: Caller;
}

/** One request to a cluster. */
export interface ActionContext extends ConsoleContext {
  readonly cluster: ClusterServices;
}

/** Which locks the caller may see, live or recorded. */
export function keyFilterOf({ cluster, caller }: ActionContext): KeyFilter {
  return cluster.inventory.names.createKeyFilter(caller.person);
}

/** Runs a reading once for all callers with the same permissions who wait for it: see `SharedWork`. @param request its name and its input */
export function share<Result>(
  { cluster, caller }: ActionContext,
  request: readonly unknown[],
  read: () => Promise<Result>,
): Promise<Result> {
  return cluster.inventory.shared.run([request, encodePermissions(caller.person), caller.person.clusters], read);
}

/** What endpoints use of the console. */
export interface ConsoleServices {
  readonly config: {
    readonly readOnly: boolean;
    readonly hasLogin: boolean;
    readonly tokens: readonly { readonly role: string }[];
  };
  readonly lab: Lab;
  readonly connections: ConnectionServices;
  /** How this installation's CLI is started, for commands in messages. */
  readonly cliProgram: string;
  /** Whether the console runs in its container image, so that such a command must run in the container too. */
  readonly isInImage: boolean;
  /** The flags and environment variables that such a command needs. A null value must not be shown. */
  readonly invocation: {
    readonly flags: readonly { readonly name: string; readonly value: string | null }[];
    readonly variables: readonly string[];
  };
  /** Aborts when the console begins to stop. */
  readonly stopping: AbortSignal;
  /** All clusters, regardless of the caller's permissions. */
  readonly summaries: () => readonly ClusterSummary[];
}

/** The clusters that are added in the browser. Failures are `AppError`s. */
export interface ConnectionServices {
  readonly identifiesHoldersByDefault: boolean;
  /** The cluster whose audit log gets a change: the edited one, or else the embedded nodes, which outlast every connection. */
  findAuditCluster(editedId?: string): ClusterServices;
  /** Why this person cannot manage connections; null if they can. */
  findRefusal(person: Person): string | null;
  list(): Connection[];
  /** Whether this is a saved connection that now has values turned off, perhaps by another console. */
  hidesValues(clusterId: string): boolean;
  /** How this person can monitor another database of a cluster's servers. */
  offerDatabase(clusterId: string, database: number, person: Person): DatabaseOffer;
  /** The URLs of a cluster's nodes with another database, and with placeholders for their secrets. */
  listDatabaseUrls(clusterId: string, database: number): string[];
  draft(form: ConnectionBody): ConnectionDraft;
  remove(id: string): Promise<void>;
}

/** A valid form. Its passwords stay inside. */
export interface ConnectionDraft {
  readonly connection: Connection;
  /** Its only change is to turn off showing values, which must also work while the servers are down. */
  readonly onlyHidesValues: boolean;
  test(): Promise<ConnectionTest>;
  /** The resources whose locks saving would release. */
  listReleases(): string[];
  save(): Promise<void>;
}

/** What endpoints use of a cluster. */
export interface ClusterServices {
  readonly config: {
    readonly id: string;
    readonly readOnly: boolean;
    readonly identifyHolders?: boolean;
    readonly showValues?: boolean;
  };
  readonly masters: readonly Master[];
  readonly engine: RedlockEngine;
  readonly layouts: Layouts;
  readonly inventory: Inventory;
  readonly discovery: Discovery;
  readonly incidents: IncidentLog;
  readonly recorder: HoldRecorder;
  readonly audit: AuditLog;
  /** With the measurements. */
  readonly store: Store;
  readonly notes: Pick<Notes, "list" | "add" | "end">;
  readonly rules: LockRules;
  readonly storedRules: StoredRules;
  /** Only keys that match one of these are listed. */
  readonly patternsRead: readonly string[];
  readonly alerts: Pick<Alerts, "list" | "counts" | "addSilence" | "applySilences" | "removeSilence" | "test">;
  readonly holdings: Holdings;
  /** Null where the masters are not the console's own. */
  readonly embedded: EmbeddedCluster | null;
  readonly demonstration: Demonstration | null;
  readonly guard: Pick<Guard, "mode" | "isFull">;
  /** A longer TTL is refused, milliseconds. */
  readonly maxTtlMs: number;
  /** Epoch milliseconds. */
  readonly wallClock: () => number;
  readonly newId: () => string;
  /** Random value for a revoke, 40 hexadecimal digits. */
  readonly newToken: () => string;
  /** Nodes and quorum health, without a request to any node. */
  readonly status: () => Cluster;
  /** Called with the outcome of each action. */
  readonly onAction: (entry: AuditEntry) => void;
  /** Called when an action was done and its outcome could not be recorded. */
  readonly onAuditFailure: (error: unknown) => void;
}
