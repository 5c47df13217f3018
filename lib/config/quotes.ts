// Removes quotes and comments from values. Compose lists and `docker run --env-file` keep quotes, and word processors change them.

/** Pairs of opening and closing quotes. */
const PAIRS = ['""', "''", "``", "“”", "„“", "„”", "””", "‘’", "‚‘", "«»"];
const OPENING = [...new Set(PAIRS.map((pair) => pair[0]))].join("");
const CLOSING = [...new Set(PAIRS.map((pair) => pair[1]))].join("");
/** If a line within quotes begins another setting, the quote was not closed. */
const NEXT_SETTING = "\\n\\s*(?:export\\s+)?[A-Za-z_]\\w*=[^=\\n]";

/** Source of an expression for text in quotes, which may have several lines. Commas and `#` in it are part of the text. */
export const QUOTED = `(?<![^\\s=:,;[{(])(?:${PAIRS.map(
  ([open, close]) => `${open}(?:\\\\.|(?!${NEXT_SETTING})[^${close}\\\\])*${close}`,
).join("|")})(?![^\\s,:;\\]})])`;

/**
 * A comment after a space, at the start of a line, or as the whole value. One with a URL of a master may be part of a list with spaces before its
 * labels, so it is kept, and the list is refused later.
 */
const COMMENT =
  "(?<=\\S[^\\S\\n]+)#(?![^\\n]*\\bredis[a-z+]*://)[^\\n]*|(?<=\\n[^\\S\\n]*|^[^\\S\\n]+)#[^\\n]*|^#[^\\n]*(?=\\n)";
const QUOTED_OR_COMMENT = new RegExp(`(${QUOTED})|${COMMENT}`, "g");
const ITEM = new RegExp(`${QUOTED}|[^\\s,;]+`, "g");
const JSON_LIST = new RegExp(`^\\[\\s*[${OPENING}]`);
const LONE_QUOTE = new RegExp(`(?<![^\\s,;])[${OPENING}]|[${CLOSING}](?![^\\s,;])`);
/** Soft hyphen, zero-width space, word joiner and byte-order mark, which are copied along with text from pages and documents. */
const INVISIBLE = /[\u00AD\u200B\u2060\uFEFF]/g;

/** A line that opens or closes a code block in Markdown. It is often copied along with the settings. */
export const CODE_BLOCK = /^\s*(```|~~~)\w*\s*(\n|$)/;
export const CODE_BLOCK_MISTAKE = "remove the lines of the Markdown code fence";

/** A value without surrounding spaces and quotes, comments, and a comma or semicolon at the end. */
export function bareText(text: string): string {
  return withoutQuotes(text.replace(INVISIBLE, "").replace(QUOTED_OR_COMMENT, (_, quoted) => quoted ?? ""));
}

function withoutQuotes(text: string): string {
  const value = text.trim().replace(/(?<=[^\s,;])[\s,;]+$/, "");
  const [open = "", close = ""] = [value[0], value.at(-1)];
  const inner = value.slice(1, -1);
  if (value.length < 2 || !PAIRS.includes(open + close)) return value;
  const isJson = /^\s*[[{].*[\]}]\s*$/s.test(inner);
  // `"a","b"` has quotes around each item, not around the whole.
  if (!isJson && inner.replace(/\\./gs, "").includes(close)) return value;
  const bare = open === '"' ? inner.replaceAll('\\"', '"') : inner;
  // Each line of a list may have a comment.
  return bare.includes("\n") ? bareText(bare) : withoutQuotes(bare);
}

/** @returns whether a quote has no counterpart */
export function hasLoneQuote(text: string): boolean {
  return LONE_QUOTE.test(text.replace(new RegExp(QUOTED, "g"), ""));
}

/** The items of a list, separated by commas, semicolons, spaces or line ends, with or without quotes; also of a JSON list. */
export function listItems(text: string): string[] {
  const items = JSON_LIST.test(text) ? text.slice(1).replace(/\]$/, "") : text;
  return (items.match(ITEM) ?? []).map(withoutQuotes).filter((part) => part !== "");
}
