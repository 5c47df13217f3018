import { readFileSync } from "node:fs";
import { homedir } from "node:os";

/** Byte-order marks, which editors on Windows and PowerShell write. */
const MARKS = [
  { bytes: [0xff, 0xfe], encoding: "utf-16le" },
  { bytes: [0xfe, 0xff], encoding: "utf-16be" },
];

/**
 * The text of a file in UTF-8, or in UTF-16 with a byte-order mark.
 *
 * @param {string} path `~/` stands for the home folder
 * @returns {string}
 * @throws when it cannot be read, or is in another encoding
 */
export function readTextFile(path) {
  const content = readFileSync(inHome(path));
  const mark = MARKS.find(({ bytes }) => bytes.every((byte, index) => content[index] === byte));
  const text = decode(content, mark?.encoding ?? "utf-8");
  // UTF-16 without a mark decodes as UTF-8, with a NUL beside each letter.
  if (text === null || text.includes("\0")) throw new Error("save it as UTF-8");
  return text;
}

function decode(content, encoding) {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(content);
  } catch {
    return null; // Another encoding.
  }
}

/**
 * A path with `~` replaced by the home folder, as a shell does. Shells do not do that within quotes, in files or in compose lists.
 *
 * @param {string} path
 * @returns {string}
 */
export function inHome(path) {
  return path.replace(/^~(?=\/|$)/, () => homedir());
}
