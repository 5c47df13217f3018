// Reads the files that a node's URL names. The settings do that to check them, and the engine for each connection, since they are replaced while a
// program runs.

import { isUtf8 } from "node:buffer";
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { isAbsolute, resolve } from "node:path";
import { createSecureContext, type SecureContext } from "node:tls";

/** The first three are for TLS, and named as the options of redis-cli. */
export interface NodeFiles {
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly password_file?: string;
  readonly sentinel_password_file?: string;
}

/**
 * Certificates and key as TLS needs them.
 *
 * @throws Error with a few words for the operator
 */
export function secureContextOf({ cacert, cert, key }: NodeFiles): SecureContext {
  if ((cert === undefined) !== (key === undefined))
    throw new Error("the client certificate and its key must be set together");
  // Node accepts a file without a certificate, and would then trust no server.
  const ca = readPem(cacert, "CERTIFICATE");
  const own = { cert: readPem(cert, "CERTIFICATE"), key: readPem(key, "PRIVATE KEY") };
  try {
    return createSecureContext({ ca, ...own });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ERR_OSSL_X509_KEY_VALUES_MISMATCH")
      throw new Error(`the key ${key} does not match the certificate ${cert}`);
    throw new Error(`invalid TLS files (${code ?? message})`);
  }
}

/**
 * The password in a file, without the line end.
 *
 * @throws Error with a few words for the operator
 */
export function passwordIn(path: string): string {
  // Anything else may be the password itself, which must not be shown.
  if (!/^([./~]|[a-z]:\\)/i.test(path)) throw new Error("the password file must be a path, such as /run/secrets/redis");
  const password = readFile(path).replace(/[\r\n]+$/, "");
  if (password === "") throw new Error(`${path} is empty`);
  if (/[\r\n]/.test(password)) throw new Error(`${path} has multiple lines: it must contain only the password`);
  return password;
}

function readPem(path: string | undefined, label: string): string | undefined {
  if (path === undefined) return undefined;
  const text = readFile(path);
  if (!new RegExp(`^-----BEGIN [A-Z ]*${label}-----`, "m").test(text))
    throw new Error(`${path} has no ${label} in PEM format`);
  if (/ENCRYPTED/.test(text)) throw new Error(`${path} has a passphrase: store the key without one`);
  if (label === "CERTIFICATE" && !isCertificate(text))
    throw new Error(`${path} has a damaged certificate: copy or export it again`);
  return text;
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0;
  } catch {
    return false;
  }
}

function readFile(path: string): string {
  try {
    return readTextFile(path);
  } catch (error) {
    throw new Error(`${path} cannot be read (${describeFileError(error)})`);
  }
}

const FILE_ERRORS: Readonly<Record<string, string>> = {
  ENOENT: "no such file; check the path",
  ENOTDIR: "part of the path is not a folder; check the path",
  EACCES: "permission denied; give this user read access",
  EISDIR: "it is a folder; check the path or the mount",
};

/** Why a file cannot be read, and the fix. */
export function describeFileError(error: unknown): string {
  const { code, message, path } = error as NodeJS.ErrnoException;
  if (code === undefined) return message;
  const fullPath = path === undefined || isAbsolute(path) ? "" : `; the full path is ${resolve(path)}`;
  return (code in FILE_ERRORS ? `${code}: ${FILE_ERRORS[code]}` : code) + fullPath;
}

/**
 * The text of a file in UTF-8, without a byte-order mark.
 *
 * @param path `~/` stands for the home folder
 * @throws when it cannot be read, or is in another encoding
 */
export function readTextFile(path: string): string {
  const content = readFileSync(inHome(path));
  // UTF-16 without a byte-order mark is valid UTF-8, with a NUL beside each letter.
  if (!isUtf8(content) || content.includes(0)) throw new Error("save it as UTF-8");
  return new TextDecoder().decode(content);
}

/** A path with `~` replaced by the home folder, as a shell does. Shells do not do that within quotes, in files or in compose lists. */
export function inHome(path: string): string {
  return path.replace(/^~(?=\/|$)/, () => homedir());
}
