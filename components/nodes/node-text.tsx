import type { ReactNode } from "react";
import { useCluster } from "@/lib/web";
import { TextWithDurations } from "../ui/time-left";
import { Hint } from "../ui/tooltip";
import { shortenNodeIds } from "./node-labels";

/** The short names of the nodes that have no label, by ID. */
function useShortNames(): ReadonlyMap<string, string> {
  const ids = useCluster().data?.nodes.map(({ id }) => id) ?? [];
  return new Map([...shortenNodeIds(ids)].filter(([id, name]) => name !== id));
}

/** Splits a text into words and what is between them. A final colon or full stop is not part of a word. */
const BETWEEN_WORDS = /([.:]?(?:[\s,;()]+|$))/;

/** Text in which each node without a label has its short name, with the address as its title. */
export function NodeText({ children }: { readonly children: string }): ReactNode {
  const names = useShortNames();
  const parts = [""];
  for (const word of names.size === 0 ? [children] : children.split(BETWEEN_WORDS)) {
    if (names.has(word)) parts.push(word, "");
    else parts[parts.length - 1] += word;
  }
  let offset = 0;
  return parts.map((part) => {
    const key = `${offset} ${names.has(part)}`;
    offset += part.length;
    return names.has(part) ? (
      <span key={key} title={part}>
        {names.get(part)}
      </span>
    ) : (
      <TextWithDurations key={key}>{part}</TextWithDurations>
    );
  });
}

/** A node's label, or else its short name with a tooltip that keyboards and phones can open. */
export function NodeName({ id }: { readonly id: string }): ReactNode {
  const name = useShortNames().get(id);
  return name === undefined ? id : <Hint text={id}>{name}</Hint>;
}
