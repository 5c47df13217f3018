// Without --cluster, a read uses the first cluster. Its answer would mislead someone whose lock is in another one.

import { FLAGS } from "@/lib/config";
import { type CommandWord, lockWord } from "@/lib/contract";
import { type Arguments, type Command, UsageError } from "../command";
import { plain } from "../output/text";
import { resourceOf } from "../resource";
import { formatNextCommand } from "./next-command";

/** A command as it was typed. */
interface Typed extends Pick<Command, "takes">, Pick<Arguments, "words" | "values"> {
  readonly name: string;
  /** Of the console that it asks. */
  readonly url: string | null;
}

interface Cluster {
  readonly id: string;
  /** Null for the embedded nodes. */
  readonly nodes?: readonly string[] | null;
}

export function isRead({ isRead }: Pick<Command, "isRead">, words: readonly string[]): boolean {
  return isRead === true || isRead?.(words) === true;
}

export function isOnlyRead(
  command: Pick<Command, "isRead" | "actionOption">,
  { words, values }: Pick<Arguments, "words" | "values">,
): boolean {
  return isRead(command, words) && (command.actionOption === undefined || values[command.actionOption] !== true);
}

/**
 * The cluster that a command is about. Where there are several, only a read may leave it out, and then says which one it uses.
 *
 * @param clusters those that the person may use
 * @throws UsageError
 */
export function selectCluster(
  clusters: readonly Cluster[],
  command: Pick<Command, "isRead" | "actionOption" | "takes">,
  { words, values, output }: Pick<Arguments, "words" | "values" | "output">,
  { name, url }: Pick<Typed, "name" | "url">,
): { readonly id: string; readonly defaultCluster: string | null } {
  const [first, second] = clusters;
  if (first === undefined) throw new UsageError("REDLOCK_TOKEN has no permission for any configured cluster.");
  const available = `Available: ${plain(clusters.map(({ id }) => id).join(", "))}.`;
  const { id } = clusters.find((each) => each.id === (values.cluster ?? first.id)) ?? {};
  if (id === undefined) throw new UsageError(`Unknown cluster. ${available}`);
  if (values.cluster !== undefined || second === undefined) return { id, defaultCluster: null };
  if (!isOnlyRead(command, { words, values })) throw new UsageError(`Select a cluster with --cluster. ${available}`);
  // Part of the answer, since standard error is often not read.
  const write = values.json === true ? output.note : output.print;
  for (const line of describeOtherClusters(clusters, { name, url, takes: command.takes, words, values })) write(line);
  return { id, defaultCluster: nameCluster(first) };
}

function nameCluster({ id, nodes }: Cluster): string {
  return nodes === null ? "the embedded nodes" : `cluster ${id}`;
}

/** The lines that say which cluster is read, and how to repeat the command for each other one. */
export function describeOtherClusters([first, ...others]: readonly Cluster[], typed: Typed): readonly string[] {
  if (first === undefined || others.length === 0) return [];
  const kind = first.nodes === null ? "the saved connection" : "cluster";
  const words = listWords(typed);
  return [
    `This command reads only ${nameCluster(first)}.`,
    ...others.map(({ id }) =>
      plain(`For ${kind} ${id}, run: ${formatNextCommand(words, { url: typed.url, cluster: id })}`),
    ),
  ];
}

/** Without the settings. A lock's token is read from standard input. */
function listWords({ name, takes, words, values }: Typed): CommandWord[] {
  const options = Object.entries(values)
    .filter(([option]) => !FLAGS.some((flag) => flag.name === option))
    .map(([option, value]): CommandWord => (typeof value === "string" ? [`--${option}`, value] : `--${option}`));
  if (takes === "TOKEN") return [name, "-", ...options];
  return [name, ...words.map((word) => (takes === "NAME" ? lockWord(resourceOf(word)) : word)), ...options];
}
