// The settings that name files for all masters.

import { passwordIn, readNodeUrl, secureContextOf } from "@/lib/engine/node-url";
import type { Values } from "./setting";
import type { CLUSTER_SETTINGS } from "./table";

/** The URLs of the masters with the common files as options, where they have none of their own. */
export function withCommonFiles(
  { nodes: urls, ...files }: Values<typeof CLUSTER_SETTINGS>,
  errors: string[],
): readonly string[] | null {
  if (urls === null) return null;
  const forTls = optionsIn({ cacert: files.tlsCa, cert: files.tlsCert, key: files.tlsKey });
  const forLogin = optionsIn({ password_file: files.passwordFile });
  const isTls = (url: string) => /^(rediss|sentinels):/i.test(url);
  if (forTls.length > 0 && !urls.some(isTls) && errors.length === 0)
    errors.push("REDLOCK_TLS_CA, _CERT and _KEY require TLS: use rediss:// in REDLOCK_NODES.");
  const problems = new Set<string | null>();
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
  for (const problem of problems) if (problem !== null) errors.push(`Node credential files: ${problem}.`);
  return all;
}

export function optionsIn(paths: Readonly<Record<string, string | null>>): string[] {
  return Object.entries(paths).flatMap(([option, path]) => {
    return path === null ? [] : [`${option}=${encodeURIComponent(path).replaceAll("%2F", "/")}`];
  });
}

export function withOptions(url: string, options: readonly string[]): string {
  if (options.length === 0) return url;
  const [, base = "", label = ""] = /^([^#]*)(.*)$/s.exec(url) ?? [];
  return `${base}${base.includes("?") ? "&" : "?"}${options.join("&")}${label}`;
}

function problemOf(url: string): string | null {
  const node = readNodeUrl(url);
  if ("problem" in node) return node.problem;
  const { files } = node;
  try {
    if (files.cacert ?? files.cert ?? files.key) secureContextOf(files);
    for (const path of [files.password_file, files.sentinel_password_file]) if (path !== undefined) passwordIn(path);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}
