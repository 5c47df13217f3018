import type { AccessSettings } from "@/lib/access";
import type { Webhook } from "@/lib/alerts";
import type { DeclaredLayout } from "@/lib/masters/layouts";

/** What each cluster has its own settings for. */
export interface ClusterSettings {
  /** URLs of the masters; null for the embedded cluster. */
  readonly nodes: readonly string[] | null;
  /** Redis glob patterns; null for every key that looks like a lock. */
  readonly keyPatterns: readonly string[] | null;
  /** Lock layouts that an operator described. */
  readonly layouts: readonly DeclaredLayout[];
  readonly nodeTimeoutMs: number;
  /** The operator set `nodeTimeoutMs`, so it applies to all nodes, regardless of their round trips. */
  readonly isNodeTimeoutFixed: boolean;
  /** Longest TTL in use, milliseconds. */
  readonly maxTtlMs: number;
  /** How far the clock of a node may be from the others', milliseconds; 0 = not set, see the engine's setting. */
  readonly clockErrorMs: number;
  /** The operator set `maxTtlMs`, so a longer TTL is refused. */
  readonly refusesLongerTtl: boolean;
  /** Restart guard. */
  readonly guard: "full" | "connection" | "off";
  readonly isGuardChosen: boolean;
  readonly readOnly: boolean;
  /** Name of the environment, `production` for instance; null when none was given. */
  readonly environment: string | null;
}

/** An entry of `REDLOCK_CLUSTERS`. */
export interface NamedCluster extends ClusterSettings {
  readonly id: string;
  readonly label: string;
  readonly nodes: readonly string[];
}

/** The validated settings. */
export interface EnvironmentConfig extends ClusterSettings, AccessSettings {
  /** Null without `REDLOCK_CLUSTERS`: then the settings of the one cluster are those here. Otherwise those here have no effect. */
  readonly clusters: readonly NamedCluster[] | null;
  readonly host: string;
  readonly port: number;
  /** The Quorum Lab may start processes. */
  readonly lab: boolean;
  readonly allowInsecure: boolean;
  /** Every request needs a login or a token, also while the lists of users and tokens are empty. */
  readonly hasLogin: boolean;
  /** Access settings that could not be read at all; absent when there are none. A running console keeps their previous values. */
  readonly unreadable?: readonly ("users" | "tokens" | "roles" | "provider")[];
  /** Who runs a command; null when it is not given. */
  readonly token: string | null;
  /** `GET /metrics` needs no login. */
  readonly metricsOpen: boolean;
  /** Host names that requests may use besides those of this machine, such as a proxy's, in lower case. */
  readonly allowedHosts: readonly string[];
  /** Path below which a proxy offers the console; begins with a slash, "" for none. */
  readonly basePath: string;
  /** Addresses and networks of the proxies whose `X-Forwarded` headers count. */
  readonly trustedProxies: readonly string[];
  readonly dataDir: string;
  /** Of PostgreSQL; null for a file in `dataDir`. */
  readonly databaseUrl: string | null;
  /** How long the store keeps its measurements, milliseconds. */
  readonly retentionMs: number;
  /** Limit of the store's size, megabytes; null = none. */
  readonly storeMaxMb: number | null;
  /** Address at which people open the console, without a slash at the end. */
  readonly publicUrl: string;
  readonly isPublicUrlSet: boolean;
  /** Webhooks that are told of problems. */
  readonly alerts: readonly Webhook[];
  readonly logLevel: "debug" | "info" | "warn" | "error";
  readonly logFormat: "pretty" | "json";
}

export interface EnvironmentResult {
  readonly config: EnvironmentConfig;
  /** Sentences about settings without effect. */
  readonly warnings: string[];
  /** Sentences about errors. With any of them the console must not start. */
  readonly errors: string[];
}

/** Reads the whole configuration; never throws. */
export function readEnvironment(
  env: Readonly<Record<string, string | undefined>>,
  options?: { readonly isTerminal?: boolean; readonly readFile?: (path: string) => string },
): EnvironmentResult;

/** The effective configuration as `NAME=value` lines that may be shown. */
export function maskedLines(result: EnvironmentResult): string[];
