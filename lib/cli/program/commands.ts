import type { Command, LocalCommand } from "../command";

export type Commands = Readonly<Record<string, Command | LocalCommand>>;

/** Every subcommand, in the order of the help. Loading all of them takes longer than most need to run. */
export const COMMANDS: Readonly<Record<string, () => Promise<Commands[string]>>> = {
  list: async () => (await import("../commands/list")).list,
  why: async () => (await import("../commands/why")).why,
  show: async () => (await import("../commands/show")).show,
  find: async () => (await import("../commands/find")).find,
  watch: async () => (await import("../commands/watch")).watch,
  holds: async () => (await import("../commands/holds")).holds,
  holder: async () => (await import("../commands/holder")).holder,
  stats: async () => (await import("../commands/stats")).stats,
  clients: async () => (await import("../commands/clients")).clients,
  trace: async () => (await import("../commands/trace")).trace,
  acquire: async () => (await import("../commands/acquire")).acquire,
  extend: async () => (await import("../commands/acquire")).extend,
  release: async () => (await import("../commands/acquire")).release,
  "request-release": async () => (await import("../commands/request-release")).requestRelease,
  revoke: async () => (await import("../commands/removal")).revoke,
  undo: async () => (await import("../commands/undo")).undo,
  "force-expire": async () => (await import("../commands/removal")).forceExpire,
  run: async () => (await import("../commands/run")).run,
  rules: async () => (await import("../commands/rules")).rules,
  nodes: async () => (await import("../commands/nodes")).nodes,
  "can-restart": async () => (await import("../commands/can-restart")).canRestart,
  drain: async () => (await import("../commands/nodes")).drain,
  undrain: async () => (await import("../commands/nodes")).undrain,
  bootstrap: async () => (await import("../commands/nodes")).bootstrap,
  backup: async () => (await import("../commands/store")).backup,
  restore: async () => (await import("../commands/store")).restore,
  "import-audit": async () => (await import("../commands/import-audit")).importAudit,
  "nodes-moved": async () => (await import("../commands/nodes-moved")).nodesMoved,
  config: async () => (await import("../commands/config")).config,
  password: async () => (await import("../commands/password")).password,
};

/** Loads the commands whose names are among these words. */
export async function loadCommands(words: readonly string[]): Promise<Commands> {
  const named = Object.entries(COMMANDS).filter(([name]) => words.includes(name));
  return Object.fromEntries(await Promise.all(named.map(async ([name, load]) => [name, await load()])));
}
