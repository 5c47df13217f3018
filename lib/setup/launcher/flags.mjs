// The options of the command `redlock-console`: one for each setting, from the table of the settings.

import { parseArgs } from "node:util";
import { NAMES, nearest } from "../../config/environment-names.mjs";
import { SetupError } from "../sentences.mjs";

const OTHERS = { help: "print this", version: "print the version" };
const SHORT = { "-h": "--help", "-v": "--version" };
const HELP_COLUMN = 32;

/** @typedef {{ variable: string, value?: string, about: string }} Flag `value`: name of its value in the help; without it the flag means yes */

/** @type {Readonly<Record<string, Flag>>} by name, without dashes */
const FLAGS = Object.fromEntries(
  Object.entries(NAMES).flatMap(([variable, { value, about, secret }]) => {
    const name = variable
      .replace(/^REDLOCK_/, "")
      .toLowerCase()
      .replaceAll("_", "-");
    const file = { variable: `${variable}_FILE`, value: "FILE", about: `file that holds the value of --${name}` };
    return [[name, { variable, value, about }], ...(secret ? [[`${name}-file`, file]] : [])];
  }),
);

/**
 * Reads the words after `redlock-console`.
 *
 * @param {readonly string[]} words
 * @returns {{ kind: "help" } | { kind: "version" } | { kind: "start", settings: Record<string, string> }} settings by variable
 * @throws {SetupError} an unknown option, or one without its value
 */
export function readFlags(words) {
  const { tokens } = parseArgs({
    args: words.map((word) => SHORT[word] ?? word),
    options: Object.fromEntries(
      Object.entries(FLAGS).map(([name, { value }]) => [name, { type: value ? "string" : "boolean" }]),
    ),
    strict: false,
    tokens: true,
  });
  /** @type {Record<string, string>} */
  const settings = {};
  for (const token of tokens) {
    if (token.kind !== "option") throw new SetupError(strayWordSentence(token.value ?? "--", settings));
    if (Object.hasOwn(OTHERS, token.name)) return { kind: token.name };
    const [variable, value] = settingOf(token);
    if (Object.hasOwn(settings, variable))
      throw new SetupError(`${token.rawName} is given twice. Write one; a list has commas between its items.`);
    settings[variable] = value;
  }
  return { kind: "start", settings };
}

/** @returns {[string, string]} the variable and its value */
function settingOf({ name, rawName, value }) {
  const negated = /^no-(.+)/.exec(name)?.[1] ?? "";
  if (value === undefined && Object.hasOwn(FLAGS, negated) && !FLAGS[negated].value)
    return [FLAGS[negated].variable, "0"];
  if (!Object.hasOwn(FLAGS, name)) {
    const known = [...Object.keys(FLAGS), ...Object.keys(OTHERS)];
    throw new SetupError(
      `${rawName} is not an option; the nearest is --${nearest(name, known)}. --help lists them all.`,
    );
  }
  const flag = FLAGS[name];
  if (!flag.value) return [flag.variable, value ?? "1"];
  // An empty value would count as not set, and an unset shell variable would then start local servers.
  if (!value?.trim() || value.startsWith("--"))
    throw new SetupError(`${rawName} needs a value: ${rawName} ${flag.value}`);
  return [flag.variable, value];
}

function strayWordSentence(word, settings) {
  const [last] = Object.keys(settings).slice(-1);
  const flag = Object.keys(FLAGS).find((name) => FLAGS[name].variable === last && !FLAGS[name].value);
  const advice = flag === undefined ? "Options begin with --." : `Write --${flag}=${word}.`;
  return `"${word}" belongs to no option. ${advice} --help lists them all.`;
}

/** @returns {string[]} the help, by line */
export function helpLines() {
  const line = (flag, about) => `  ${flag.padEnd(HELP_COLUMN)}${flag.length < HELP_COLUMN ? "" : " "}${about}`;
  return [
    "redlock-console [OPTIONS]          starts the console",
    "redlock-console COMMAND …          `redlock-console help` lists the commands",
    "",
    "Without --nodes the console starts five redis-servers on this machine. Options take precedence over the environment variable",
    "in brackets, and that over `.env` files in the current folder.",
    "",
    ...Object.entries(FLAGS).map(([name, { value, about, variable }]) =>
      line(value ? `--${name} ${value}` : `--${name}`, `${about} (${variable})`),
    ),
    ...Object.entries(OTHERS).map(([name, about]) => line(`--${name}`, about)),
  ];
}
