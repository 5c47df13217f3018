// Reads an `.env` file. Next's own reader ends a value at the first `#`, which URLs of nodes contain.

import { isSetting } from "./names";
import { bareText, CODE_BLOCK, CODE_BLOCK_MISTAKE, QUOTED } from "./quotes";
import type { Variables } from "./setting";

const LINE = new RegExp(
  `^[^\\S\\n]*(?:(?:(?:#|;|//).*)?$|(?:export\\s+|set\\s+)?([A-Za-z_][\\w.-]*)[^\\S\\n]*(?:=|:(?=\\s))((?:${QUOTED}|[^\\n])*)$|.+)`,
  "gm",
);
/** `$NAME`, `${NAME}`, and `${NAME:-default}`. */
const VARIABLE = /\\\$(?=[\w{])|\$\{(\w+)(?::?-([^}]*))?\}|\$([A-Za-z_]\w*)/g;
/** Other programs read these too, so a mistake in them must not stop the console. */
const PROXY_VARIABLE = /^(https?|no)_proxy$/i;

/**
 * The variables of the file, whose values still have their quotes and comments. Errors in variables of other programs only count where a setting of
 * the console uses them.
 *
 * @param env other variables, which take precedence over those of the file
 * @returns each error and warning begins with its line number
 */
export function parseEnvFile(
  text: string,
  env: Variables,
): { settings: Map<string, string>; errors: string[]; warnings: string[] } {
  const settings = new Map<string, string>();
  const errors: string[] = [];
  const warnings: string[] = [];
  /** Errors in the values of other programs. */
  const foreignErrors = new Map<string, string[]>();
  const content = text.replace(/\r\n?/g, "\n");
  let last = "";
  for (const { 0: line, 1: name, 2: value = "", index } of content.matchAll(LINE)) {
    const at = (sentence: string) => `line ${content.slice(0, index).split("\n").length}: ${sentence}`;
    if (name === undefined) {
      if (/^\s*(#|;|\/\/|$)/.test(line)) last = "";
      else if (CODE_BLOCK.test(line) && isSetting(last)) errors.push(at(`${CODE_BLOCK_MISTAKE}.`));
      else if (PROXY_VARIABLE.test(last) && !/^\s*(export\s+)?redlock_|\bredis[a-z+]*:\/\//i.test(line))
        warnings.push(at("ignored: expected NAME=value. Quote multi-line values."));
      // After a variable of another program it may be the rest of its list.
      else if (isSetting(last) || /redlock|\bredis[a-z+]*:\/\//i.test(line))
        errors.push(at("expected NAME=value. Quote multi-line values."));
      continue;
    }
    last = name;
    const wrong: string[] = [];
    const replaced = withLineEnds(value).replace(VARIABLE, (written, braced, otherwise, bare) => {
      if (written === "\\$") return "$";
      const variable = braced ?? bare;
      const known = env[variable] ?? (settings.has(variable) ? bareText(settings.get(variable) ?? "") : undefined);
      if (env[variable] === undefined) wrong.push(...(foreignErrors.get(variable) ?? []));
      if (otherwise !== undefined) return known || otherwise;
      // A password may have a dollar sign.
      if (known === undefined && braced !== undefined)
        wrong.push(at(`${written} is not set. For the literal text, use \\${written}.`));
      return known ?? written;
    });
    const isRedefined = settings.has(name) && settings.get(name) !== replaced;
    if (!isSetting(name)) foreignErrors.set(name, wrong);
    else if (PROXY_VARIABLE.test(name)) {
      foreignErrors.set(name, wrong);
      warnings.push(...wrong);
      if (isRedefined) warnings.push(at(`${name} is set twice: the last value applies.`));
    } else {
      if (isRedefined) wrong.push(at(`${name} is set twice: keep one.`));
      errors.push(...wrong);
    }
    settings.set(name, replaced);
  }
  return { settings, errors, warnings: [...new Set(warnings)] };
}

/** Whether a value in the file refers to that variable. */
export function usesVariable(text: string, name: string): boolean {
  return [...text.matchAll(VARIABLE)].some(([, braced, , bare]) => (braced ?? bare) === name);
}

/** In double quotes `\n` is the end of a line. */
function withLineEnds(value: string): string {
  return value.trimStart().startsWith('"') ? value.replace(/(?<!\\)\\[nr]/g, "\n") : value;
}
