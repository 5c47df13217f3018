import type { ReactNode } from "react";
import { readableKey } from "@/lib/contract";
import { useDistinctStart } from "@/lib/web";
import { splitAfterSeparators } from "./resource-name";

/** The names of a family differ near their end, so this many characters of it stay. */
const END_LENGTH = 12;
/** Two lines have room for a name of this length. */
const WRAPPED_LENGTH = 64;
const PART = "inline-block overflow-hidden text-ellipsis whitespace-pre align-bottom";

/** From the separator nearest to the middle, or from the middle if a line would then be too long. */
function findSecondLine(text: string): string {
  const longerLine = (end: string): number => Math.max(end.length, text.length - end.length);
  const parts = text.length <= WRAPPED_LENGTH ? splitAfterSeparators(text) : [];
  const ends = parts.map((_, index) => parts.slice(index).join("")).slice(1);
  const [best] = ends.sort((a, b) => longerLine(a) - longerLine(b));
  if (best !== undefined && longerLine(best) <= WRAPPED_LENGTH / 2) return best;
  const characters = Array.from(text);
  return characters.slice(-characters.length / 2).join("");
}

/** A key name that keeps its start and its end, or else the part that tells it from similar names. With `mayWrap`, it can take two lines. */
export function ShortName({ name, mayWrap = false }: { readonly name: string; readonly mayWrap?: boolean }): ReactNode {
  const text = readableKey(name);
  const distinctAt = useDistinctStart(mayWrap && text.length <= WRAPPED_LENGTH ? "" : text);
  const characters = Array.from(text);
  const tail = mayWrap ? findSecondLine(text) : characters.slice(-END_LENGTH).join("");
  const end = distinctAt > 0 ? text.slice(distinctAt) : characters.length > 1.5 * END_LENGTH ? tail : "";
  const start = text.slice(0, text.length - end.length);
  const leaveRoom = (other: string, least: string) => ({
    maxWidth: mayWrap || other === "" ? "100%" : `max(${least}, 100% - ${other.length + 0.25}ch)`,
  });
  // Inline blocks, unlike flex items, are copied as one word. A link or button around it needs its own `aria-label`.
  return (
    <span
      title={text}
      className={`block min-w-0 overflow-hidden font-mono ${mayWrap ? "whitespace-normal py-1 leading-4" : "whitespace-pre after:inline-block after:w-[0.5ch]"}`}
    >
      <span style={leaveRoom(end, distinctAt ? "35%" : "2ch")} className={PART}>
        {start}
      </span>
      <span dir={distinctAt ? "ltr" : "rtl"} style={leaveRoom(start, distinctAt ? "65%" : "100%")} className={PART}>
        <bdi dir="ltr">{end}</bdi>
      </span>
    </span>
  );
}
