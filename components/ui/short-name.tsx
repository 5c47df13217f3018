import type { ReactNode } from "react";
import { readableKey } from "@/lib/contract";

/** The names of a family differ near their end, so this many characters of it always stay. */
const END_LENGTH = 12;

/** A key name whose middle is left out where it does not fit. With `mayWrap`, its second half first moves to a second line. */
export function ShortName({ name, mayWrap = false }: { readonly name: string; readonly mayWrap?: boolean }): ReactNode {
  const text = readableKey(name);
  const characters = Array.from(text);
  const endLength = mayWrap ? characters.length / 2 : END_LENGTH;
  const end = characters.length > 1.5 * END_LENGTH ? characters.slice(-endLength).join("") : "";
  // Inline blocks, unlike flex items, are copied as one word. A link or button around it needs its own `aria-label`.
  const start = { maxWidth: `max(2ch, 100% - ${end === "" || mayWrap ? 0 : END_LENGTH + 0.25}ch)` };
  return (
    <span
      title={text}
      className={`block min-w-0 overflow-hidden font-mono ${mayWrap ? "whitespace-normal py-1 leading-4" : "whitespace-pre after:inline-block after:w-[0.5ch]"}`}
    >
      <span style={start} className="inline-block overflow-hidden text-ellipsis whitespace-pre align-bottom">
        {text.slice(0, text.length - end.length)}
      </span>
      <span dir="rtl" className="inline-block max-w-full overflow-hidden text-ellipsis whitespace-pre align-bottom">
        <bdi dir="ltr">{end}</bdi>
      </span>
    </span>
  );
}
