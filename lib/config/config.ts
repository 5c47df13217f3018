// Builds the configuration from the table: defaults and rules that involve several settings.

import type { ProviderSettings } from "@/lib/access";
import { isLoopback } from "@/lib/contract";
import { readTextFile } from "@/lib/engine/node-url";
import { listRoleWarnings } from "./access";
import { consoleUrl } from "./address";
import { readCluster, readClusters } from "./clusters";
import { unknownNames } from "./names";
import { displayTable, type ReadContext, readTable, type Values, type Variables } from "./setting";
import { CONSOLE_SETTINGS, OIDC_SETTINGS } from "./table";

export type EnvironmentResult = ReturnType<typeof readEnvironment>;
export type Config = Readonly<EnvironmentResult["config"]>;

interface ReadOptions {
  /** Logs go to a terminal. */
  readonly isTerminal?: boolean;
  readonly readFile?: (path: string) => string;
}

/** Validates all settings. Never throws; with any of `errors` the console must not start. */
export function readEnvironment(env: Variables, { isTerminal = false, readFile = readTextFile }: ReadOptions = {}) {
  const context: ReadContext = {
    readFile,
    errors: [],
    warnings: [],
    unreadable: new Set(),
    empty: new Set(),
    files: new Map(),
  };
  const { values, given } = readTable(CONSOLE_SETTINGS, env, context);
  const oidc = readTable(OIDC_SETTINGS, env, context);
  const provider = buildProvider(oidc.values, oidc.given, context);
  const single = readCluster(env, context);
  const clusters = values.clusters === null ? null : readClusters(values.clusters, env, context);

  const hasLogin = given.has("users") || given.has("tokens") || provider !== null;
  const exposure = findExposure(values);
  const needsAdmin = exposure !== null && !hasLogin && !values.allowInsecure;
  // Consoles that share PostgreSQL have their own data folders, so each would have another password.
  if (needsAdmin && values.databaseUrl !== null) context.errors.push(explainMissingLogin(exposure));
  const effective = {
    ...values,
    publicUrl: values.publicUrl ?? consoleUrl(values) + values.basePath,
    // Several consoles may share a PostgreSQL database, so none deletes from it unless told to.
    storeMaxMb: values.storeMaxMb ?? (values.databaseUrl === null ? 500 : null),
    logFormat: values.logFormat ?? (isTerminal ? "pretty" : "json"),
  };
  const { envFile: _envFile, ...consoleConfig } = effective;
  const unreadable = findUnreadableAccess(values, context);
  const emptyFiles = (["users", "tokens"] as const).filter((key) => context.empty?.has(CONSOLE_SETTINGS[key].variable));
  return {
    config: {
      ...single.config,
      ...consoleConfig,
      /** When set, the cluster settings at this level have no effect. */
      clusters: clusters?.map(({ config }) => config) ?? null,
      provider,
      /** Every request needs a login or a token, even while the lists of both are empty. */
      hasLogin,
      /** The setting that lets other machines reach the console, and its host: "HOST is 0.0.0.0". */
      exposure,
      /** No login is configured, so the console requires that of an admin whom it creates. Direct commands need none. */
      ...(needsAdmin && { hasGeneratedAdmin: true }),
      isPublicUrlSet: given.has("publicUrl"),
      /** Only a limit that somebody has set may delete audit log entries. */
      isStoreLimitSet: given.has("storeMaxMb"),
      ...(unreadable.length > 0 && { unreadable }),
      ...(emptyFiles.length > 0 && { emptyFiles }),
    },
    displayed: [
      ...(clusters ?? [single]).flatMap(({ displayed }) => displayed),
      ...displayTable(CONSOLE_SETTINGS, effective),
      ...displayTable(OIDC_SETTINGS, oidc.values),
    ],
    warnings: [
      ...unknownNames(env),
      ...new Set(context.warnings),
      ...listRoleWarnings(oidc.values.roles),
      ...listPublicUrlWarnings(values),
    ],
    errors: context.errors,
  };
}

function findExposure({ host, publicUrl, allowedHosts }: Values<typeof CONSOLE_SETTINGS>): string | null {
  if (!isLoopback(host)) return `HOST is ${host}`;
  if (publicUrl !== null && !isLoopback(new URL(publicUrl).hostname)) return `REDLOCK_PUBLIC_URL is ${publicUrl}`;
  const name = allowedHosts.find((each) => !isLoopback(each));
  return name === undefined ? null : `REDLOCK_ALLOWED_HOSTS has ${name}`;
}

/** @param exposure how other machines can reach the console */
export function explainMissingLogin(exposure: string | null): string {
  return (
    `${exposure}, so other machines can reach this console, and no login is configured. Set REDLOCK_USERS, REDLOCK_TOKENS or REDLOCK_OIDC_ISSUER, or ` +
    "REDLOCK_ALLOW_INSECURE=1 if everybody who reaches it may release locks."
  );
}

function listPublicUrlWarnings({ publicUrl, basePath }: Values<typeof CONSOLE_SETTINGS>): readonly string[] {
  if (publicUrl === null) return [];
  const { origin, pathname } = new URL(publicUrl);
  if (pathname.endsWith(basePath)) return [];
  return [
    `REDLOCK_PUBLIC_URL does not end with REDLOCK_BASE_PATH, so alert links and the single sign-on redirect URI lack the base path. Did you mean ${origin}${basePath}?`,
  ];
}

function buildProvider(
  values: Values<typeof OIDC_SETTINGS>,
  given: ReadonlySet<keyof typeof OIDC_SETTINGS>,
  context: ReadContext,
): ProviderSettings | null {
  const [first] = given;
  if (first === undefined) return null;
  const errors = (["issuer", "clientId", "roles"] as const)
    .filter((key) => !given.has(key))
    .map(
      (key) =>
        `${OIDC_SETTINGS[key].variable} is missing: ${OIDC_SETTINGS[first].variable} needs it for single sign-on.`,
    );
  if (values.issuer !== null && !isSecureIssuer(values.issuer))
    errors.push("REDLOCK_OIDC_ISSUER must be the provider's HTTPS URL, such as https://login.example.com");
  if (errors.length > 0) context.unreadable.add(OIDC_SETTINGS.issuer.variable);
  context.errors.push(...errors);
  const { issuer, clientId, clientSecret, groupClaims, roles } = values;
  return { issuer: issuer ?? "", clientId: clientId ?? "", clientSecret, groupClaims, roles };
}

/** Whoever can change the provider's responses can log in under any name. */
function isSecureIssuer(issuer: string): boolean {
  if (!URL.canParse(issuer)) return false;
  const { protocol, hostname } = new URL(issuer);
  return protocol === "https:" || (protocol === "http:" && isLoopback(hostname));
}

type AccessPart = "users" | "tokens" | "roles" | "provider";

/** Access settings that could not be read at all. A running console keeps their previous values. */
function findUnreadableAccess(
  values: Values<typeof CONSOLE_SETTINGS>,
  { unreadable }: ReadContext,
): readonly AccessPart[] {
  const { roles, ...provider } = OIDC_SETTINGS;
  const parts: AccessPart[] = [];
  if (Object.values(provider).some(({ variable }) => unreadable.has(variable))) parts.push("provider");
  if (unreadable.has(roles.variable)) parts.push("roles");
  for (const key of ["users", "tokens"] as const)
    if (unreadable.has(CONSOLE_SETTINGS[key].variable) && values[key].length === 0) parts.push(key);
  return parts;
}
