import { errorCode } from "./sqlite-file";

/** The database cannot be used as it is set up. The message includes the fix. */
export class SetupError extends Error {
  override readonly name = "SetupError";
}

/**
 * Failures that waiting does not resolve, matched against "CODE message". PgBouncer reports all of its errors as 08P01, and the driver's own
 * have no code.
 */
const FIXES: readonly (readonly [RegExp, string])[] = [
  [/^42501 .*for schema/, "Run GRANT USAGE, CREATE ON SCHEMA <schema> TO <role>, or give the role its own schema"],
  [/^(42501|08P01) permission denied for database/, "Run GRANT CONNECT ON DATABASE <database> TO <role>"],
  [/^42501 must be owner/, "A migration is pending: start the console once as the role that owns its tables"],
  [/^42501/, "Run GRANT SELECT, INSERT, UPDATE, DELETE on the console's tables for this role"],
  [/^42P07/, "The name is taken: give the role its own schema and search_path"],
  [/^22P05 .*UTF8/, "Use a database created with ENCODING 'UTF8'"],
  [
    /^3D000|^08P01 (no such database|database .* does not exist)/,
    "Correct the database name in the URL or, for a first installation, run CREATE DATABASE",
  ],
  [
    /^28000 .*pg_hba/,
    "Allow this host and role in pg_hba.conf, with scram-sha-256; if the server requires TLS, add sslmode=verify-full to the URL",
  ],
  [/^28000 .*certificate/, "Set sslcert and sslkey in the URL to a valid client certificate and its key"],
  [/^08P01 SSL required/, "Add sslmode=verify-full to the URL"],
  [
    /^28|^08P01 .*(authentication failed|no such user|role .* does not exist)|^unknown (SASL: .*password|URI malformed)/,
    "Check the user and password in the URL, and percent-encode special characters",
  ],
  [/^08P01 unsupported startup parameter/, "Remove the parameter from the URL and set it with ALTER ROLE <role> SET"],
  [/^08P01 .*statement pooling/, "Set PgBouncer's pool_mode to transaction or session"],
  [/^08P01 .*(not allowed|login rejected)/, "Allow this user and database in PgBouncer's configuration"],
  [
    /^(\w*SELF_SIGNED_CERT|UNABLE_TO_VERIFY_LEAF|UNABLE_TO_GET_ISSUER|CERT_SIGNATURE_FAILURE)|verify-ca requires/,
    "For a private CA, add sslrootcert=/path/to/ca.pem to the URL, or set sslmode=disable on a trusted network",
  ],
  [
    /^ERR_TLS_CERT_ALTNAME_INVALID/,
    "Use a host name from the server's certificate in the URL or, to verify only a private CA, set sslrootcert and sslmode=verify-ca&uselibpqcompat=true",
  ],
  [/^CERT_(HAS_EXPIRED|NOT_YET_VALID)/, "Renew the server's certificate, or correct this machine's clock"],
  [
    /^unknown .*does not support SSL/,
    "Enable TLS on the server, with sslrootcert in the URL for a private CA, or set sslmode=disable on a trusted network",
  ],
  [
    /^(ENOENT|EACCES) .*, open |^EISDIR|^ERR_OSSL/,
    "Check that sslrootcert, sslcert and sslkey name readable PEM files",
  ],
];

export interface Diagnosis {
  /** The cause and, if known, the fix, without a final period. It never quotes the URL. */
  readonly text: string;
  readonly isPermanent: boolean;
}

export function diagnosePostgres(error: unknown): Diagnosis {
  if (error instanceof SetupError) return { text: error.message, isPermanent: true };
  // A host with several addresses fails with one error for each.
  if (error instanceof AggregateError) return diagnosePostgres(error.errors[0]);
  const code = errorCode(error);
  const message = (error instanceof Error ? error.message : String(error)).replace(/\.$/, "");
  const cause = code === "unknown" || message.includes(code) ? message : `${message} (${code})`;
  const fix = FIXES.find(([pattern]) => pattern.test(`${code} ${message}`))?.[1];
  if (fix === undefined && code === "08P01" && message.includes("server login has been failing"))
    return {
      text: "PgBouncer cannot connect to PostgreSQL (08P01, server_login_retry). PgBouncer's log has the cause",
      isPermanent: false,
    };
  if (fix === undefined) return { text: cause, isPermanent: false };
  return { text: `${cause}. ${fix}. See docs/postgresql.md`, isPermanent: true };
}
