import { bytesOfKey, toLatin1 } from "@/lib/engine/core";

const PRINTABLE_ASCII = /^[!-~]*$/;
/** Characters without a glyph of their own, and blanks other than the space. U+2800 is the blank Braille pattern. */
const INVISIBLE =
  /(?! )[\p{Cc}\p{Cf}\p{Cs}\p{Co}\p{Z}\p{Default_Ignorable_Code_Point}\p{Noncharacter_Code_Point}\u2800]/gu;
/** Only a single space between two other characters can be seen. */
const HIDDEN_SPACES = /^ +| {2,}| $/g;
/** A backslash that would read as the start of an escape. Others stay, as in PHP class names. */
const ESCAPE_START = /\\(?=x[0-9a-f]{2}|u[0-9a-f]{4}|u\{[0-9a-f]+\})/g;
/** A character with everything that may compose with it: combining marks, and Hangul vowels and final consonants. */
const SEQUENCE = /.[\p{M}\u1160-\u11ff]*/gsu;

/**
 * A key as it is displayed. Whatever could make it look like another key is escaped: invisible characters, spaces that are leading, trailing or
 * repeated, and text that is not in NFC. Of a key that is not UTF-8, all bytes outside ASCII are escaped, as in redis-cli.
 */
export function readableKey(resource: string): string {
  if (PRINTABLE_ASCII.test(resource)) return resource.replace(ESCAPE_START, escapeText);
  const bytes = bytesOfKey(resource);
  const text = (bytes === null ? resource : toLatin1(bytes))
    .replace(ESCAPE_START, escapeText)
    .replace(HIDDEN_SPACES, escapeText);
  if (bytes !== null) return text.replace(/[^ -~]/g, (byte) => `\\x${toHex(byte, 2)}`);
  return escapeInvisible(
    text.replace(SEQUENCE, (sequence) =>
      sequence === sequence.normalize() ? sequence : sequence.replace(/[^ -~]+/g, escapeText),
    ),
  );
}

/** For text that a client chose, which could otherwise hide or reverse the words around it. Applying it twice changes nothing. */
export function escapeInvisible(text: string): string {
  return text.replace(INVISIBLE, escapeText);
}

/** `\xNN` always stands for one byte, so it is used only for ASCII. */
function escapeText(text: string): string {
  return Array.from(text, (character) => {
    if (character.length > 1) return `\\u{${toHex(character, 5)}}`;
    return character < "\x80" ? `\\x${toHex(character, 2)}` : `\\u${toHex(character, 4)}`;
  }).join("");
}

function toHex(character: string, digits: number): string {
  return (character.codePointAt(0) ?? 0).toString(16).padStart(digits, "0");
}
