// Without --cluster, a read uses the first cluster. Its answer would mislead someone whose lock is in another one.

import { getCliProgram, getInvocation } from "@/lib/config";
import { type CommandWord, formatCommand, lockWord } from "@/lib/contract";
import type { Arguments, Command } from "./command";
import { resourceOf } from "./resource";
import { plain } from "./text";

/** A command as it was typed. */
interface Typed extends Pick<Command, "takes">, Pick<Arguments, "words" | "values"> {
  readonly name: string;
}

interface Cluster {
  readonly id: string;
  readonly nodes: readonly string[] | null;
}

export function nameCluster({ id, nodes }: Cluster): string {
  return nodes === null ? "the embedded nodes" : `cluster ${id}`;
}

/** The lines that say which cluster is read, and how to repeat the command for each other one. */
export function describeOtherClusters([first, ...others]: readonly Cluster[], typed: Typed): readonly string[] {
  if (first === undefined || others.length === 0) return [];
  const kind = first.nodes === null ? "the saved connection" : "cluster";
  const words = listWords(typed);
  return [
    `This command reads only ${nameCluster(first)}.`,
    ...others.map(({ id }) => plain(`For ${kind} ${id}, run: ${formatCommand(getCliProgram(), words, id)}`)),
  ];
}

/** Tokens and secret settings become placeholders. */
function listWords({ name, takes, words, values }: Typed): CommandWord[] {
  const secrets = getInvocation().flags.flatMap((flag) => (flag.value === null ? flag.name : []));
  const options = Object.entries(values).map(([option, value]): CommandWord => {
    if (typeof value !== "string") return `--${option}`;
    return [`--${option}`, secrets.includes(option) ? "VALUE" : value];
  });
  if (takes === "TOKEN") return [name, takes, ...options];
  return [name, ...words.map((word) => (takes === "NAME" ? lockWord(resourceOf(word)) : word)), ...options];
}
