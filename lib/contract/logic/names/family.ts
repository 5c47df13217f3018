// A family is a name with its varying parts masked: `order:42:lock` is one of `order:*:lock`. A name without such a part is its own family.

import * as z from "zod";
import { replaceSessionIds } from "./session-formats";

/** A UUID, a number, or a longer word with a digit. `v2`, `2fa` and `oauth2` are names. */
const ID =
  /(?<![a-z\d])(?:[a-f\d]{8}(?:-[a-f\d]{4}){3}-[a-f\d]{12}|(?=[a-z]*\d)(?:\d+|[a-f\d]{4,}|[a-z\d]{8,})|[a-f]{12,})(?![a-z\d])/gi;
/** A URL can contain every separator, so it reaches to the end of the name or to a final lock word. */
const URL = /(?<![a-z])[a-z][a-z\d+]{0,63}(?::\/\/|%3A%2F%2F).*?(?=:(?:lock|mutex)$|$)/is;
const EMAIL = /(?<![^\s:/|#{}=])[^\s:/|#{}=@]+(?:@|%40)[^\s:/|#{}@]+/g;
/** Strongest first. Only one kind divides a name, so that a slug or a path stays one segment. */
const SEPARATORS: readonly RegExp[] = [/([:|#])/, /(\/)/, /(\.)/, /([-_])/];
const LOCK_WORD = /(?:^|[^a-z])(?:(?:red)?locks?|mutex|semaphore|lease|leader)(?:$|[^a-z])/i;
/** A PHP class with its namespace, up to the end of the segment. Laravel appends a job's ID to it without a separator. */
const CLASS = /(?<![\w\\])([A-Z][a-z][A-Za-z]*\\(?:[A-Z][A-Za-z]*\d?\\)*[A-Z][^:|#]*)/;
const CLASS_NAME = /^(?:[A-Za-z\\]|\d{1,2}(?=[A-Z][a-z]|\\))+/;
/** These may begin with a letter, so only their length tells where the class ends. */
const FINAL_HASH = /(?:[a-f\d]{8}(?:-[a-f\d]{4}){3}-[a-f\d]{12}|[a-f\d]{64}|[a-f\d]{40}|[a-f\d]{32})$/;
/** Laravel writes the xxh128 of a job's display name in place of its class. It looks like an ID, but names the job. */
const JOB_HASH = /(?<=laravel_unique_job:|laravel-queue-overlap:)([a-f\d]{32})(?=:)/;
/** Segments that can vary together, by their distance from the first: `OWNER:NAME`, `OWNER:repo:NAME` and `OWNER:NAME:BRANCH`. */
const JOINT_OFFSETS: readonly (readonly number[])[] = [
  [0, 1],
  [0, 2],
  [0, 1, 2],
];
const SEGMENTS_MAX = 12;
const LENGTH_MAX = 200;

/** Masks what is an ID by its form. */
export function maskIds(name: string): string {
  let masked = replaceSessionIds(shorten(name, 4 * LENGTH_MAX), () => "*");
  if (/[%/]/.test(masked)) masked = masked.replace(URL, "*");
  masked = hasJobHash(masked)
    ? masked
        .split(JOB_HASH)
        .map((part, index) => (index % 2 === 0 ? maskClassesAndWords(part) : part))
        .join("")
    : maskClassesAndWords(masked);
  return shorten(joinMasks(masked), LENGTH_MAX) || "*";
}

function maskClassesAndWords(text: string): string {
  if (!hasClass(text)) return maskWords(text);
  return text
    .split(CLASS)
    .map((part, index) => (index % 2 === 0 ? maskWords(part) : maskAfterClass(part)))
    .join("");
}

function maskWords(text: string): string {
  let masked = /[@%]/.test(text) ? text.replace(EMAIL, "*") : text;
  if (/[A-Z]/.test(masked)) masked = masked.replace(/[\w-]{16,}/g, (run) => (isBase64(run) ? "*" : run));
  return masked.replace(ID, "*");
}

function maskAfterClass(segment: string): string {
  const [name = ""] = CLASS_NAME.exec(segment.replace(FINAL_HASH, "")) ?? [];
  const rest = segment.slice(name.length);
  return name + (rest === "" || LOCK_WORD.test(rest) ? maskWords(rest) : "*");
}

/**
 * The family of a name, or the present family of an earlier one.
 *
 * @param learned the templates whose masked segment is known to vary: see `listTemplates`
 */
export function familyOf(name: string, learned: ReadonlySet<string>): string {
  const family = maskIds(name);
  if (learned.size === 0) return family;
  const template =
    listTemplates(family).find((each) => learned.has(each)) ??
    listJointTemplates(family).find((each) => learned.has(each.template))?.template;
  return template === undefined ? family : familyOf(template, learned);
}

/** A family with one more segment masked, for each segment from the last on. Its only lock word stays: that tells a lock from the data beside it. */
export function listTemplates(family: string): string[] {
  const parts = splitSegments(family);
  const templates: string[] = [];
  for (let index = 0; index < Math.min(parts.length, 2 * SEGMENTS_MAX); index += 2) {
    const segment = parts[index] ?? "";
    let template = parts.with(index, "*").join("");
    const word = LOCK_WORD.test(template) ? null : LOCK_WORD.exec(segment);
    if (word !== null) {
      const [before, after] = [segment.slice(0, word.index), segment.slice(word.index + word[0].length)];
      template = parts.with(index, `${before && "*"}${word[0]}${after && "*"}`).join("");
    }
    if (segment !== "" && template !== family && hasWord(template)) templates.unshift(template);
    if (hasClass(segment))
      templates.unshift(...listClassStems(segment).map((stem) => parts.with(index, stem).join("")));
  }
  return templates;
}

interface JointTemplate {
  readonly template: string;
  /** The segments that it masks. */
  readonly values: readonly string[];
}

/**
 * A family with several more segments masked. Where no word names their kind, the masks are `**`. No template of `listTemplates` has that, so
 * `lock:OWNER:NAME` does not take in `lock:order:*`.
 */
export function listJointTemplates(family: string): JointTemplate[] {
  const parts = splitSegments(family);
  if (parts.length < 5) return [];
  const mayVary = parts
    .slice(0, 2 * SEGMENTS_MAX)
    .map((part, index) => index % 2 === 0 && part !== "" && part !== "*" && !hasClass(part));
  const lockWordAt = parts.findIndex((part) => LOCK_WORD.test(part));
  const templates: JointTemplate[] = [];
  for (const offsets of JOINT_OFFSETS) {
    for (let first = 0; first < mayVary.length; first += 2) {
      const places = offsets.map((offset) => first + 2 * offset);
      if (!places.every((place) => mayVary[place] && place !== lockWordAt)) continue;
      const mask = isKind(parts[first - 2]) ? "*" : "**";
      const template = parts.map((part, index) => (places.includes(index) ? mask : part)).join("");
      if (hasWord(template)) templates.push({ template, values: places.map((place) => parts[place] ?? "") });
    }
  }
  return templates;
}

/** Whether a word says what the first masked segment is, as in `lock:repo:*`. */
export function hasKind(template: string): boolean {
  const parts = splitSegments(template);
  return isKind(parts[parts.indexOf("*") - 2]);
}

/** Whether a name says which job it is of, by a class or a hash. */
export function namesJob(name: string): boolean {
  return hasClass(name) || hasJobHash(name);
}

function hasJobHash(name: string): boolean {
  return name.includes("laravel") && JOB_HASH.test(name);
}

function hasClass(name: string): boolean {
  return name.includes("\\") && CLASS.test(name);
}

/** The same for all jobs of a class, whatever ID follows its name. */
export function shortenClass(family: string): string {
  return family.replace(CLASS, (segment) => listClassStems(segment).at(-1) ?? segment);
}

function isKind(segment = ""): boolean {
  return hasWord(segment) && !LOCK_WORD.test(segment);
}

/** Segment, separator, segment, … */
function splitSegments(family: string): string[] {
  const separator = SEPARATORS.find((each) => each.test(family.slice(1)));
  return separator === undefined ? [] : family.split(separator);
}

/** An ID of letters can begin anywhere in the last word of a class. Longest first. */
function listClassStems(segment: string): string[] {
  const [, start, rest = ""] = /^(.*[A-Z][a-z]{2})([a-z]{0,12})[^\\]*$/.exec(segment) ?? [];
  if (start === undefined) return [];
  const stems = Array.from({ length: rest.length + 1 }, (_, cut) => `${start}${rest.slice(0, rest.length - cut)}*`);
  return stems.filter((stem) => stem !== segment);
}

/** A family without one would cover unrelated names. */
export function hasWord(family: string): boolean {
  return /\p{L}/u.test(family);
}

/** Unlike in camel case, about half of its characters are capitals or digits. */
function isBase64(run: string): boolean {
  const count = (form: RegExp): number => run.match(form)?.length ?? 0;
  return (
    count(/[a-z][A-Z]/g) >= 2 &&
    count(/[A-Z\d]/g) >= 0.4 * run.length &&
    !/^[a-z]{4,}[-_]/.test(run) &&
    !LOCK_WORD.test(run)
  );
}

function joinMasks(text: string): string {
  return text.replace(/\*(?:[-_.:]?\*)+/g, "*");
}

/** Never within a character. */
function shorten(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length).replace(/[\ud800-\udbff*]$/, "")}*`;
}

/** The end and the length of a hold, and how many holds had been learned with it. */
const learnedHoldSchema = z.tuple([z.number(), z.number(), z.number()]);

/** So many names that their cycles have confirmed are stored. */
export const CYCLED_MAX = 2000;

/** What a console has learned about names, with Unix times. This is a stored format. */
export const learnedSchema = z.object({
  at: z.number(),
  /** See `familyOf`. */
  families: z.array(z.string()),
  /** What traces have shown about each family. */
  traced: z
    .array(
      z.object({
        name: z.string(),
        keepsConnections: z.boolean(),
        isConfirmed: z.boolean(),
        comparesToken: z.boolean(),
        /** Releases in all, and since the last one from the host that had acquired. */
        releases: z.object({ count: z.number(), sinceOwnHost: z.number() }).optional(),
        /** For each of the latest holds that outlasted its connection: how many holds have ended since. */
        outlasted: z.array(z.number()).optional(),
        isContended: z.boolean().optional(),
      }),
    )
    .optional(),
  /** The names that their cycles have confirmed. With the layout of a lock library, that extends to the family. */
  cycled: z
    .array(z.object({ name: z.string(), libraryId: z.string().nullable(), isContended: z.boolean().optional() }))
    .optional(),
  expectations: z.array(
    z.object({
      name: z.string(),
      holds: z.number(),
      longest: z.array(learnedHoldSchema),
      unusual: z.array(learnedHoldSchema),
      /** For each of `unusual`. */
      unusualOf: z.array(z.object({ name: z.string(), isStuck: z.boolean() })).optional(),
      /** Too many names were seen for each to have its own expectation. */
      hasManyNames: z.boolean().optional(),
      /** Evenly spaced quantiles of the latest holds. */
      typicalMs: z.array(z.number()),
      renewals: z.array(z.number()),
    }),
  ),
});

export type Learned = z.infer<typeof learnedSchema>;
