import { isIP } from "node:net";
import { resolve } from "node:path";
import { inHome, readNodeUrl } from "@/lib/engine/redis/node-api";

/** What redis-cli needs for a node besides its address and database. It prompts for the password. */
export function listCliArguments(url: string): string[] {
  const node = readNodeUrl(url);
  if ("problem" in node) return [];
  const { place, files, username, password, servername } = node;
  const words: string[] = [];
  if ("isTls" in place && place.isTls) {
    words.push("--tls");
    const name = servername ?? ("host" in place ? place.host : undefined);
    if (name !== undefined && isIP(name) === 0) words.push("--sni", name);
    for (const option of ["cacert", "cert", "key"] as const) {
      const path = files[option];
      if (path !== undefined) words.push(`--${option}`, resolve(inHome(path)));
    }
  }
  // A username without a password may be a misplaced password, as in redis://secret@host.
  if (password === "" && files.password_file === undefined) return words;
  return [...words, ...(username === "" ? [] : ["--user", username]), "--askpass"];
}
