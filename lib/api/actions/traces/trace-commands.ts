// Turns the commands of a trace into the rows of an answer. This is where secret values become letters.

import { type CommandList, countOf, readableKey, type TraceCommand, type TraceValue } from "@/lib/contract";
import type { TracedKey } from "@/lib/masters";
import type { TracedConclusion } from "@/lib/trace";
import type { SentArgument, SentCommand, SentValue } from "@/lib/trace/effect";
import { formatWord } from "../queries/format-value";

/** The conclusion that can rest on a row with this effect. */
const CONCLUSIONS: Partial<Record<NonNullable<TraceCommand["effect"]>, TracedConclusion["kind"]>> = {
  overwrote: "unconditional_write",
  renewed: "unconditional_write",
  mismatch: "mismatched_release",
  deleted: "unchecked_delete",
};
/** Every row repeats the key's name, so a longer one is cut. */
const NAME_LENGTH_MAX = 120;

/** The letter of each value, by its secret ID. */
export type Letters = Map<string, string>;

/**
 * @param startedAt Unix time in milliseconds
 * @param showsValues only for the answer to the admin who asked
 * @param letters those that earlier lists of this trace have used. New ones are added to it.
 */
export function toCommandList(
  key: Pick<TracedKey, "resource" | "commands" | "omittedCommands" | "valueAtStart"> & {
    readonly conclusions?: readonly TracedConclusion[];
  },
  startedAt: number,
  showsValues: boolean,
  letters: Letters = new Map(),
): CommandList {
  const name = readableKey(key.resource.slice(0, NAME_LENGTH_MAX)) + (key.resource.length > NAME_LENGTH_MAX ? "…" : "");
  const findLetter = (id: string): string => letters.getOrInsertComputed(id, () => toLetter(letters.size));
  const toValue = ({ id, bytes, start }: SentValue): TraceValue => {
    const hidden = { letter: findLetter(id), bytes };
    if (!showsValues || start === undefined) return hidden;
    return { ...hidden, text: formatWord({ start, length: bytes }), ...(start.length !== bytes && { isCut: true }) };
  };
  const toArgument = (argument: SentArgument): string | TraceValue => {
    switch (argument.kind) {
      case "value":
        return toValue(argument);
      case "key":
        return name;
      case "script":
        return "<script>";
      case "other_keys":
        return `<${countOf(argument.count, "other key")}>`;
      case "omitted":
        return `<${argument.count} more>`;
      default:
        return argument.text;
    }
  };
  const toCall = (sent: SentCommand): TraceCommand["inner"][number] => ({
    command: sent.name,
    args: sent.args.map(toArgument),
    ...(sent.isInvalid && { isInvalid: true }),
  });
  const moments = new Map(key.conclusions?.map((each) => [each.kind, new Set(each.moments)]));

  const valueAtStart = key.valueAtStart && toValue(key.valueAtStart);
  const commands = key.commands.map((row): TraceCommand => {
    const { at, until, sent, effect } = row;
    const conclusion = effect === null ? undefined : CONCLUSIONS[effect.kind];
    const isMarked = conclusion !== undefined && [at, until].some((time) => moments.get(conclusion)?.has(time));
    return {
      at: Math.round(startedAt + at),
      until: Math.round(startedAt + until),
      count: row.count,
      argumentsVary: row.argumentsVary,
      address: row.address,
      name: row.name,
      ...toCall(sent),
      inner: sent.inner.map(toCall),
      hasMoreInner: sent.hasMoreInner,
      isInTransaction: sent.isInTransaction,
      effect: effect?.kind ?? null,
      ...(effect?.value !== undefined && { previousLetter: findLetter(effect.value) }),
      ...(isMarked && { conclusion }),
    };
  });
  return { commands, omittedCommands: key.omittedCommands, valueAtStart };
}

/** A to Z, then AA, AB and so on. */
function toLetter(index: number): string {
  return (index < 26 ? "" : toLetter(Math.floor(index / 26) - 1)) + String.fromCharCode(65 + (index % 26));
}
