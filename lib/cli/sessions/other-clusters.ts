// Selects a command's cluster. An answer about a guessed one would mislead someone whose lock is in another.

import { type Arguments, type Command, UsageError, type Values } from "../command";
import { plain } from "../output/text";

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
 * The ID of the cluster that a command is about. `--cluster` may be left out if there is only one.
 *
 * @param clusters those that the person may use
 * @throws UsageError
 */
export function selectCluster(clusters: readonly { readonly id: string }[], { cluster }: Values): string {
  const ids = clusters.map(({ id }) => id);
  if (ids.length === 0) throw new UsageError("REDLOCK_TOKEN has no permission for any configured cluster.");
  const available = `Available: ${plain(ids.join(", "))}.`;
  if (cluster === undefined && ids.length > 1) throw new UsageError(`Select a cluster with --cluster. ${available}`);
  const id = ids.find((each) => each === (cluster ?? each));
  if (id === undefined) throw new UsageError(`Unknown cluster. ${available}`);
  return id;
}
