// Managed services on their default settings, as far as the listed sources describe them. What these leave open behaves as in Redis.

export interface Provider {
  readonly name: string;
  readonly sources: readonly string[];
  readonly isTls?: true;
  readonly isCluster?: true;
  /** Null: it does not evict. */
  readonly evictionPolicy: string | null;
  /** Matches the start of a request, in upper case and with spaces between its words. */
  readonly refuses: RegExp;
  readonly tracksOnlyOverResp3?: true;
  readonly needsKeysInScripts?: true;
  readonly refusesInfoInScripts?: true;
  /** Lua patterns, and what replaces them in the reply to INFO. */
  readonly infoEdits?: readonly (readonly [pattern: string, replacement: string])[];
  /** Rewrites a line of MONITOR, which it gets without its `+` and line end. */
  printMonitorLine?(line: string): string;
  /** What the manual says, and the test checks. */
  readonly supports: { readonly tracking: boolean; readonly traces: boolean; readonly flushes: boolean };
}

const EVERYTHING = { tracking: true, traces: true, flushes: true };
const ELASTICACHE = "https://docs.aws.amazon.com/AmazonElastiCache/latest/dg";
const AZURE = "https://github.com/MicrosoftDocs/azure-docs/tree/main/articles";
const MEMORYSTORE = "https://docs.cloud.google.com/memorystore/docs";
const COMPATIBILITY = "https://redis.io/docs/latest/operate/rs/references/compatibility";

const without = (...fields: string[]) => fields.map((field) => [`\n${field}[^\n]*`, ""] as const);

/** The documentation does not mention BCAST. The last source reports that it works on Redis Software. */
export const REDIS_CLOUD: Provider = {
  name: "Redis Cloud 7.4 or later",
  sources: [
    `${COMPATIBILITY}/client-side-caching`,
    `${COMPATIBILITY}/commands/server`,
    "https://github.com/magna-nz/redis-near-cache",
  ],
  evictionPolicy: "volatile-lru",
  refuses: /^(CONFIG|ROLE|SELECT [^0])/,
  tracksOnlyOverResp3: true,
  supports: EVERYTHING,
};

export const PROVIDERS: readonly Provider[] = [
  {
    name: "ElastiCache nodes",
    sources: [`${ELASTICACHE}/SupportedCommands.html`],
    evictionPolicy: "volatile-lru",
    refuses: /^CONFIG/,
    supports: EVERYTHING,
  },
  {
    name: "ElastiCache Serverless",
    sources: [`${ELASTICACHE}/SupportedCommands.html`, `${ELASTICACHE}/RedisConfiguration.html`],
    isTls: true,
    isCluster: true,
    evictionPolicy: "volatile-lru",
    refuses: /^(CONFIG|CLIENT (?!SETNAME)|MONITOR|MEMORY|OBJECT|KEYS|PSUBSCRIBE|WAIT)/,
    needsKeysInScripts: true,
    // The documentation has no sample. These are the fields that users report.
    infoEdits: [
      [
        "^.*$",
        "redis_version:7.1\r\nredis_mode:cluster\r\nrun_id:0\r\nrole:master\r\nconnected_slaves:1\r\ncluster_enabled:1\r\n",
      ],
    ],
    supports: { tracking: false, traces: false, flushes: false },
  },
  {
    name: "Azure Cache for Redis",
    sources: [`${AZURE}/azure-cache-for-redis/cache-configure.md`],
    isTls: true,
    evictionPolicy: "volatile-lru",
    refuses: /^(CONFIG|ACL|CLIENT NO-TOUCH)/,
    supports: EVERYTHING,
  },
  {
    ...REDIS_CLOUD,
    name: "Azure Managed Redis",
    sources: [`${AZURE}/redis/best-practices-client-libraries.md`, ...REDIS_CLOUD.sources],
    isTls: true,
    isCluster: true,
  },
  {
    name: "Memorystore for Redis",
    sources: [`${MEMORYSTORE}/redis/product-constraints`],
    evictionPolicy: "volatile-lru",
    refuses: /^(CONFIG|ACL|CLIENT|CLUSTER|COMMAND|MONITOR|OBJECT)/,
    supports: { tracking: false, traces: false, flushes: true },
  },
  REDIS_CLOUD,
  {
    name: "Upstash",
    sources: ["https://github.com/upstash/docs/tree/ef0ce43/redis"],
    isTls: true,
    evictionPolicy: null,
    refuses: /^(CONFIG|ROLE|OBJECT|CLIENT (TRACKING|NO-TOUCH)|SELECT [^0])/,
    // The documentation has no sample. Users report none of these fields.
    infoEdits: without("run_id", "uptime_", "role", "master_repl", "cmdstat_", "rdb_", "aof_"),
    printMonitorLine: (line) => `$${line.length}\r\n${line}`,
    supports: { tracking: false, traces: true, flushes: false },
  },
  {
    name: "Dragonfly in cache mode",
    sources: ["https://github.com/dragonflydb/dragonfly/tree/f8eca6d/src/server"],
    evictionPolicy: "allkeys-lru",
    refuses: /^CLIENT TRACKING .*BCAST/,
    infoEdits: [
      ["run_id:%x+", "dragonfly_version:df-v1.30.3"],
      ["allkeys%-lru", "eviction"],
    ],
    printMonitorLine: (line) => `+${line.replace(/\.(\d+)/, (_, microseconds) => `.${Number(microseconds)}6`)}`,
    supports: { tracking: false, traces: true, flushes: true },
  },
];
