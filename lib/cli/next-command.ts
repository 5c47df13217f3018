import { getCliProgram } from "@/lib/config";
import { type CommandWord, formatCommand } from "@/lib/contract";
import type { Values } from "./command";

/** The flags that select a console and a cluster, and hold no secret. */
const REPEATED_FLAGS = ["url", "token-file", "env-file", "cluster"];

/** A command to suggest, with those flags of the present one. */
export function formatNextCommand(words: readonly CommandWord[], values: Values): string {
  const flags = REPEATED_FLAGS.flatMap((name): CommandWord[] => {
    const value = values[name];
    return typeof value === "string" ? [[`--${name}`, value]] : [];
  });
  return formatCommand(getCliProgram(), [...words, ...flags], null);
}
