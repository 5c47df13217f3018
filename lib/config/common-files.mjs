// The settings that name files for all masters.

import { passwordIn, secureContextOf } from "./node-files.mjs";
import { readNodeUrl } from "./node-url.mjs";

/** By the option of a URL. */
const TLS = { cacert: "REDLOCK_TLS_CA", cert: "REDLOCK_TLS_CERT", key: "REDLOCK_TLS_KEY" };
const PASSWORD = { password_file: "REDLOCK_PASSWORD_FILE" };

/**
 * The URLs with the common files as options, where they have none of their own.
 *
 * @param {readonly string[] | null} urls null for the embedded cluster
 * @param {(name: string) => string | null} read a setting
 * @param {string[]} errors
 * @returns {readonly string[] | null}
 */
export function withCommonFiles(urls, read, errors) {
  if (urls === null) return null;
  const [forTls, forLogin] = [TLS, PASSWORD].map((settings) => optionsIn(settings, read));
  const isTls = (url) => /^(rediss|sentinels):/i.test(url);
  if (forTls.length > 0 && !urls.some(isTls))
    errors.push("REDLOCK_TLS_CA, _CERT and _KEY need masters with TLS: write rediss:// in REDLOCK_NODES.");
  const problems = new Set();
  const all = urls.map((url) => {
    const node = readNodeUrl(url);
    if ("problem" in node) return url;
    const { cacert, cert, key, password_file } = node.files;
    const isOwn = [cacert, cert, key].some((path) => path !== undefined);
    const hasLogin = node.password !== "" || password_file !== undefined;
    const complete = withOptions(url, [...(isTls(url) && !isOwn ? forTls : []), ...(hasLogin ? [] : forLogin)]);
    problems.add(problemOf(complete));
    return complete;
  });
  for (const problem of problems) if (problem !== null) errors.push(`Files of the masters: ${problem}.`);
  return all;
}

function optionsIn(settings, read) {
  return Object.entries(settings).flatMap(([option, setting]) => {
    const path = read(setting);
    return path === null ? [] : [`${option}=${encodeURIComponent(path).replaceAll("%2F", "/")}`];
  });
}

function withOptions(url, options) {
  if (options.length === 0) return url;
  const [, base = "", label = ""] = /^([^#]*)(.*)$/s.exec(url) ?? [];
  return `${base}${base.includes("?") ? "&" : "?"}${options.join("&")}${label}`;
}

function problemOf(url) {
  const { files } = readNodeUrl(url);
  try {
    secureContextOf(files);
    for (const path of [files.password_file, files.sentinel_password_file]) if (path !== undefined) passwordIn(path);
    return null;
  } catch (error) {
    return error.message;
  }
}
