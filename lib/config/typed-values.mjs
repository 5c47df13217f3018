// Reads single settings: text, yes or no, numbers, times, and words of a list.

import { readDuration } from "./duration.mjs";
import { NAMES } from "./environment-names.mjs";
import { bareText, hasLoneQuote } from "./quotes.mjs";

const YES = ["1", "true", "yes", "on"];
const NO = ["0", "false", "no", "off"];

/** @typedef {(name: string) => string | null} Read the text of a setting; null when it is not set */

/** Returns a function that reads a setting, for a secret also from a file. An empty value counts as not set, an empty file as an error. */
export function readerOf(env, readFile, errors) {
  const bare = (name, text = "") => {
    const value = bareText(text);
    if (hasLoneQuote(value)) errors.push(`${name} has a quote at one end only: write it with two, or without any.`);
    return value || null;
  };
  return (name) => {
    const direct = bare(name, env[name]);
    const path = NAMES[name]?.secret ? bare(`${name}_FILE`, env[`${name}_FILE`]) : null;
    if (path === null) return direct;
    if (direct !== null) {
      errors.push(`${name} and ${name}_FILE are both set: keep one of them.`);
      return direct;
    }
    try {
      const text = bare(`${name}_FILE`, readFile(path));
      // Otherwise a secret that is still empty would start the embedded cluster without an error.
      if (text === null) errors.push(`${name}_FILE names ${path}, which is empty.`);
      return text;
    } catch (error) {
      errors.push(`${name}_FILE names ${path}, which cannot be read (${error.code ?? error.message}).`);
      return null;
    }
  };
}

/** In lower case, without full-width letters, a period at the end, or a comment. */
export function keywordOf(text) {
  return text && uncommented(text).normalize("NFKC").toLowerCase().replace(/\.$/, "");
}

/** For values that never contain a `#`, so that a comment needs no space before it. */
export function uncommented(text) {
  return text.replace(/\s*#.*$/s, "");
}

export function readFlag(name, read, errors, fallback = false) {
  const text = keywordOf(read(name)) ?? (fallback ? "1" : "0");
  if (YES.includes(text)) return true;
  if (!NO.includes(text)) errors.push(`${name} is "${text}": write 1 for yes or 0 for no.`);
  return false;
}

export function readWhole(name, { fallback, min, max, parse }, read, errors) {
  const text = read(name);
  if (text === null) return fallback;
  const parsed = parse(uncommented(text));
  if ("value" in parsed && Number.isInteger(parsed.value) && parsed.value >= min && parsed.value <= max)
    return parsed.value;
  const why = "problem" in parsed ? ` (${parsed.problem})` : "";
  errors.push(`${name} is "${text}": it must be a whole number from ${min} to ${max}${why}.`);
  return fallback;
}

export function readWord(name, words, fallback, read, errors) {
  const text = keywordOf(read(name)) ?? fallback;
  if (words.includes(text)) return text;
  errors.push(`${name} is "${text}": it must be one of ${words.join(", ")}.`);
  return fallback;
}

/** A time in milliseconds, with or without a unit. */
export function readTimeMs(name, { fallback, min, max }, read, errors) {
  const parse = (text) => {
    const duration = readDuration(text, "ms");
    return "ms" in duration ? { value: duration.ms } : duration;
  };
  return readWhole(name, { fallback, min, max, parse }, read, errors);
}
