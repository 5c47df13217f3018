import { globMatcher } from "@/lib/masters/layouts";
import { VERDICTS } from "../../schemas/locks/inputs";
import { joinStatusLabels } from "./state-filter";

/** One word of a search text. */
export interface SearchWord {
  /** Without quotes. */
  readonly text: string;
  /** The part before the value, in lower case, with its sign: `verdict:`, `ttl<`; empty when there is none. */
  readonly qualifier: string;
  readonly value: string;
  /** The whole word is in quotes, so it is always part of a name. */
  readonly isQuoted: boolean;
}

const WORDS = /([a-z-]+:)?"([^"]*)"?|(\S+)/gi;
const QUALIFIED = /^([a-z-]+[:<>])(.+)$/i;
/** Verdicts of two words, as the page shows them: `verdict:at risk` is one word without quotes, too. */
const SPACED_VERDICT = /(?<=(?:^|\s)verdict:\S*)(?:at (?=risk\b)|possibly (?=held\b))/gi;

/** The words of a search text; a value may be in quotes, to hold spaces. */
export function searchWords(text: string): readonly SearchWord[] {
  return [...joinLabels(text).matchAll(WORDS)].map(([, before = "", quoted, bare]) => {
    if (quoted !== undefined && before === "") return { text: quoted, qualifier: "", value: "", isQuoted: true };
    const word = bare ?? `${before}${quoted}`;
    const [, qualifier = "", value = ""] = QUALIFIED.exec(word) ?? [];
    return { text: word, qualifier: qualifier.toLowerCase(), value, isQuoted: false };
  });
}

function joinLabels(text: string): string {
  return joinStatusLabels(text).replace(SPACED_VERDICT, (word) => `${word.trim()}_`);
}

/** As `WORDS`, but a comma also ends a term, except in quotes, in brackets and between verdicts. */
const TERMS = new RegExp(
  String.raw`(?:[a-z-]+:)?"[^"]*"?|verdict:[\w-]+(?:,(?:${VERDICTS.join("|").replaceAll("_", "[-_]")}|unknown)(?![^\s,]))+|(?:\[[^\s\]]*\]|[^\s,])+`,
  "gi",
);

/** The terms of `exclude`, each of which is a valid `exclude` itself. */
export function splitExclusions(exclude: string): readonly string[] {
  return [...new Set(joinLabels(exclude).match(TERMS))];
}

/** As `WORDS`, with a minus in front of any of them. */
const SIGNED_WORDS = /\s*(-?(?:[a-z-]+:)?"[^"]*"?|-verdict:(?:\S*(?:at|possibly|cannot) (?=risk|held|tell))*\S*|\S+)/gi;

/** The text of a search box as `q` and `exclude`: a word with a minus in front excludes. */
export function splitSearch(text: string): { readonly q: string; readonly exclude: string } {
  const excluded: string[] = [];
  const q = joinStatusLabels(text).replace(SIGNED_WORDS, (spaced, word: string) => {
    if (!word.startsWith("-") || word === "-") return spaced;
    excluded.push(word.slice(1));
    return "";
  });
  return { q: q.trim(), exclude: excluded.join(" ") };
}

/** The test of a whole name, in any letter case, for a word with `*` or `?`; null for other words. */
export function createGlobTest(word: string): ((name: string) => boolean) | null {
  return /[*?]/.test(word) ? matchAsGlob(word) : null;
}

function matchAsGlob(word: string): (name: string) => boolean {
  const matches = matchInSameCase(word.toLowerCase());
  return (name) => matches(name.toLowerCase());
}

function matchInSameCase(glob: string): (name: string) => boolean {
  // Redis gives backslashes and brackets a meaning, but a pasted name such as `App\Jobs\Import*` has them as characters.
  const matchers = [...new Set([glob, glob.replace(/[\\[]/g, "\\$&")])].map(globMatcher);
  return (name) => matchers.some((matches) => matches(name));
}

/** Whether a name matches a pattern of the search only if letter case is ignored. A change leaves such a lock alone. */
export function createOtherCaseTest(q: string): (name: string) => boolean {
  const tests = searchWords(q).flatMap(({ text }) => {
    if (createGlobTest(text) === null) return [];
    const [inAnyCase, inSameCase] = [createNameTest(text), matchInSameCase(text)];
    return (name: string) => inAnyCase(name) && !inSameCase(name) && !name.includes(text);
  });
  return (name) => tests.some((test) => test(name));
}

/** Whether a name contains a word, in any letter case, or matches it as a glob. */
export function createNameTest(word: string): (name: string) => boolean {
  const [part, matchesGlob] = [word.toLowerCase(), createGlobTest(word)];
  return (name) => name.toLowerCase().includes(part) || matchesGlob?.(name) === true;
}

/** As `createNameTest`, but every word is also a glob, such as `job:[12]`. */
export function createExcludedNameTest(word: string): (name: string) => boolean {
  const [part, matchesGlob] = [word.toLowerCase(), matchAsGlob(word)];
  return (name) => name.toLowerCase().includes(part) || matchesGlob(name);
}

/** The test of a whole name, in the same letter case, with `*` as the only wildcard. */
export function createPatternTest(pattern: string): (name: string) => boolean {
  return globMatcher(pattern.replace(/[\\[?]/g, "\\$&"));
}

/** Not `client:`, `host:`, `node:` and `process:`, which often start the name of a lock. */
const FILTER = /^((verdict|holder|evidence|certainty|is):.|(ttl|age)[<>].|(no[-_]expiry|revoked)$)/i;

/** Whether a word cannot be part of a name. */
export function isFilterWord({ text, isQuoted }: SearchWord): boolean {
  return !isQuoted && FILTER.test(text);
}

/** Words of a list of values as the API spells them: `At Risk, held` is `at_risk` and `held`. */
export function spelledValues(value: string): readonly string[] {
  const spelled = value.split(",").map((one) => one.trim().toLowerCase().replaceAll(/[\s-]/g, "_"));
  // The pages show `possibly_held` as "unknown".
  return spelled.map((one) => (one === "unknown" ? "possibly_held" : one));
}

/** The node with this name; otherwise the only one with this name in other letter case. */
export function nodeMeant(name: string, nodes: readonly { readonly node: string }[]): string | undefined {
  if (nodes.some(({ node }) => node === name)) return name;
  const alike = nodes.filter(({ node }) => node.toLowerCase() === name.toLowerCase());
  return alike.length === 1 ? alike[0]?.node : undefined;
}
