/** A comma after the last entry is removed: JSON does not allow it, and it is a common mistake. */
const STRING_OR_LAST_COMMA = /("(?:\\.|[^"\\])*")|,(?=\s*[\]}])/g;

/**
 * Reads a setting that is a JSON list, or the path of a file with one. Texts in it are trimmed.
 *
 * @param {string} text
 * @param {(path: string) => string} readFile
 * @param {{ entriesMax: number, isSecret?: boolean }} options `isSecret`: a problem quotes nothing of the list
 * @returns {{ list: unknown[] } | { problem: string }} `problem`: a sentence
 */
export function readJsonList(text, readFile, { entriesMax, isSecret = false }) {
  const { parsed, problem } = readJson(text, readFile, isSecret);
  if (problem !== undefined) return { problem };
  if (!Array.isArray(parsed)) return { problem: "it must be a list: [{ … }, { … }]." };
  if (parsed.length <= entriesMax) return { list: parsed };
  return { problem: `it has ${parsed.length} entries; the limit is ${entriesMax}.` };
}

/**
 * Reads a setting that is a list of objects, and names the entry of each mistake.
 *
 * @template Entry
 * @param {string} name of the setting
 * @param {string | null} text null when it is not set
 * @param {{ readFile: (path: string) => string, errors: string[], entriesMax: number, isSecret?: boolean, id?: string }} options
 *   `id`: field that must differ between the entries
 * @param {(entry: Readonly<Record<string, any>>, wrong: string[]) => Entry} readEntry adds a sentence to `wrong` for each mistake
 * @returns {Entry[]} those without a mistake
 */
export function readEntries(name, text, { readFile, errors, id, ...options }, readEntry) {
  if (text === null) return [];
  const ids = new Set();
  const { list = [], problem } = readJsonList(text, readFile, options);
  if (problem !== undefined) errors.push(`${name}: ${problem}`);
  return list.flatMap((entry, index) => {
    const wrong = isObject(entry) ? [] : ["it must be an object: { … }."];
    const read = isObject(entry) ? readEntry(entry, wrong) : undefined;
    if (id !== undefined && read !== undefined && ids.has(read[id])) wrong.push(`the ${id} ${read[id]} is used twice.`);
    ids.add(read?.[id]);
    for (const sentence of wrong) errors.push(`${name}: entry ${index + 1}: ${sentence}`);
    return wrong.length === 0 ? [read] : [];
  });
}

/** @param {unknown} value @returns {boolean} */
export function isObject(value) {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/**
 * The same for any JSON.
 *
 * @param {string} text
 * @param {(path: string) => string} readFile
 * @param {boolean} [isSecret]
 * @returns {{ parsed: unknown } | { problem: string }}
 */
export function readJson(text, readFile, isSecret = false) {
  const isJson = /^[[{]/.test(text);
  try {
    return { parsed: JSON.parse((isJson ? text : readFile(text)).replace(STRING_OR_LAST_COMMA, "$1"), trimmed) };
  } catch (error) {
    const reason = reasonOf(error, isSecret);
    if (isJson) return { problem: `this is not JSON${reason}.` };
    const path = isSecret && /:\/\//.test(text) ? "it" : text;
    return { problem: `${path} must be JSON, or the path of a file that can be read and holds JSON${reason}.` };
  }
}

/** On one line: the parser's message quotes the text, including its line ends. */
function reasonOf({ code, message }, isSecret) {
  const reason = code ?? (isSecret ? (/position \d+/.exec(message)?.[0] ?? "") : message.replace(/\s+/g, " "));
  return reason === "" ? "" : ` (${reason})`;
}

function trimmed(_, value) {
  return typeof value === "string" ? value.trim() : value;
}
