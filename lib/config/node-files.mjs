// Reads the files that a node's URL names. The settings do that to check them, and the engine for each connection, since they are replaced while a
// program runs.

import { createSecureContext } from "node:tls";
import { readTextFile } from "./text-file.mjs";

/**
 * Certificates and key as TLS needs them.
 *
 * @param {import("./node-url.mjs").NodeFiles} files
 * @returns {import("node:tls").SecureContext}
 * @throws {Error} with a few words for the operator
 */
export function secureContextOf({ cacert, cert, key }) {
  if ((cert === undefined) !== (key === undefined))
    throw new Error("a certificate needs its key, and a key its certificate");
  // Node accepts a file without a certificate, and would then trust no server.
  const ca = readPem(cacert, "CERTIFICATE");
  const own = { cert: readPem(cert, "CERTIFICATE"), key: readPem(key, "PRIVATE KEY") };
  try {
    return createSecureContext({ ca, ...own });
  } catch (error) {
    if (error.code === "ERR_OSSL_X509_KEY_VALUES_MISMATCH") throw new Error(`${key} is not the key of ${cert}`);
    throw new Error(`the files for TLS cannot be used (${error.code ?? error.message})`);
  }
}

/**
 * The password in a file, without the line end.
 *
 * @param {string} path
 * @returns {string}
 * @throws {Error} with a few words for the operator
 */
export function passwordIn(path) {
  // Anything else may be the password itself, which must not be shown.
  if (!/^([./~]|[a-z]:\\)/i.test(path))
    throw new Error("a password file is named by a path such as /run/secrets/redis");
  const password = readFile(path).replace(/[\r\n]+$/, "");
  if (password === "") throw new Error(`${path} is empty`);
  if (/[\r\n]/.test(password)) throw new Error(`${path} has several lines: write only the password`);
  return password;
}

function readPem(path, label) {
  if (path === undefined) return undefined;
  const text = readFile(path);
  if (!new RegExp(`^-----BEGIN [A-Z ]*${label}-----`, "m").test(text))
    throw new Error(`${path} has no ${label} in PEM format`);
  if (/ENCRYPTED/.test(text)) throw new Error(`${path} has a passphrase: store the key without one`);
  return text;
}

function readFile(path) {
  try {
    return readTextFile(path);
  } catch (error) {
    throw new Error(`${path} cannot be read (${error.code ?? error.message})`);
  }
}
