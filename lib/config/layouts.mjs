// REDLOCK_LAYOUTS: the operator describes, as JSON, how clients that the console does not know write their locks.
//
// [{ "id": "payments", "label": "Payment locks", "pattern": "pay:*:lock", "type": "string",
//    "holder": { "regex": "^host=([^;]+)" }, "release": "delete", "publish": { "channel": "freed:{key}", "message": "1" } }]

import { isObject, readEntries } from "./json-list.mjs";

const TYPES = ["string", "hash", "set", "zset"];
const PARTS = ["id", "label", "pattern", "type", "holder", "release", "publish", "locksOn"];
const HOLDERS = ["regex", "json", "field"];
const LOCKS_ON = ["one_server", "majority", "either"];
const LAYOUTS_MAX = 50;
const TEXT_MAX = 200;
/** The parts of an expression: an escape, a class, the start of a group, a repetition, or any other single character. */
const EXPRESSION_PARTS = /\\.|\[(?:\\.|[^\]\\])*\]|\(\??|\{\d+(?:,\d*)?\}|./gs;
const CHOICES = /^(?:[*+?|]|\{\d+,\d*\})$/;
const ENDLESS = /^(?:[*+]|\{\d+,\})$/;

/**
 * @param {string | null} text JSON, or the path of a file with it
 * @param {(path: string) => string} readFile
 * @param {string[]} errors a sentence is added for each mistake
 * @returns {import("@/lib/masters/layouts").DeclaredLayout[]}
 */
export function readLayouts(text, readFile, errors) {
  return readEntries("REDLOCK_LAYOUTS", text, { readFile, errors, entriesMax: LAYOUTS_MAX, id: "id" }, readEntry);
}

function readEntry(entry, wrong) {
  for (const name of Object.keys(entry)) {
    if (!PARTS.includes(name)) wrong.push(`${name} is not a part of a layout; these are: ${PARTS.join(", ")}.`);
  }
  const { id, label = id, pattern, holder, release = "delete", publish, locksOn = "either" } = entry;
  const type = typeof entry.type === "string" ? entry.type.toLowerCase() : (entry.type ?? "string");
  if (!isText(id) || !/^[a-z0-9-]+$/.test(id)) wrong.push("id must be a short name of a-z, 0-9 and dashes.");
  if (!isText(label)) wrong.push(`label must be a text of at most ${TEXT_MAX} characters.`);
  if (!isText(pattern)) wrong.push("pattern must be a Redis glob pattern of the keys, for instance pay:*:lock.");
  if (!TYPES.includes(type)) wrong.push(`type must be one of ${TYPES.join(", ")}.`);
  if (!LOCKS_ON.includes(locksOn)) {
    wrong.push(
      'locksOn must be "one_server" (its clients lock on one server), "majority" (on a majority of the masters) or "either".',
    );
  }
  return {
    id,
    label,
    pattern,
    type,
    holder: holder === undefined ? null : readHolder(holder, type, wrong),
    refusal: readRelease(release, wrong),
    publish: publish === undefined ? null : readPublish(publish, wrong),
    locksOn,
  };
}

function readHolder(holder, type, wrong) {
  const [kind, ...more] = isObject(holder) ? Object.keys(holder) : [];
  const text = isObject(holder) ? holder[kind] : undefined;
  if (!HOLDERS.includes(kind) || more.length > 0 || !isText(text)) {
    wrong.push('holder must be { "regex": "…" }, { "json": "path.to.it" } or { "field": "name" }.');
    return null;
  }
  if ((kind === "field") !== (type === "hash")) {
    wrong.push("holder: a field belongs to a hash, and a hash is read by a field.");
    return null;
  }
  if (kind === "json" && type !== "string") wrong.push("holder: json belongs to a string.");
  if (kind === "json") return { kind, path: text.split(".") };
  if (kind === "field") return { kind, name: text };
  try {
    new RegExp(text);
    if (repeatsChoices(text))
      wrong.push("holder: a repeated group with a repetition or a choice in it can take for ever.");
    return { kind, source: text };
  } catch (error) {
    wrong.push(`holder: ${error.message}.`);
    return null;
  }
}

function readRelease(release, wrong) {
  if (release === "delete") return null;
  if (isObject(release) && Object.keys(release).join() === "refuse" && isText(release.refuse)) return release.refuse;
  wrong.push('release must be "delete", or { "refuse": "the reason as a sentence" }.');
  return null;
}

function readPublish(publish, wrong) {
  const { channel, message, ...more } = isObject(publish) ? publish : {};
  if (isText(channel) && isText(message) && Object.keys(more).length === 0) return { channel, message };
  wrong.push('publish must be { "channel": "…", "message": "…" }; {key} stands for the key.');
  return null;
}

function isText(value) {
  return typeof value === "string" && value.trim() !== "" && value.length <= TEXT_MAX;
}

/**
 * Whether a regular expression repeats a group without limit that can match one text in several ways, like `(\w+\s?)*`. When a text does not match,
 * the time doubles with each character, so any client that writes a key could block the console.
 *
 * @param {string} source of a valid expression
 * @returns {boolean} also true for some harmless ones such as `(a|b)*`, which can be written as `[ab]*`
 */
function repeatsChoices(source) {
  const parts = source.match(EXPRESSION_PARTS) ?? [];
  /** For each open group, the outermost first: whether it contains a choice. */
  const open = [false];
  for (const [index, part] of parts.entries()) {
    if (part.startsWith("(")) open.push(false);
    else if (part === ")") {
      if (!open.pop()) continue;
      if (ENDLESS.test(parts[index + 1] ?? "")) return true;
      open[open.length - 1] = true;
    } else if (CHOICES.test(part)) open[open.length - 1] = true;
  }
  return false;
}
