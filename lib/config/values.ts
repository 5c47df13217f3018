// Schemas for the text of one setting. Each message continues a sentence that begins with the variable's name.

import { isIP } from "node:net";
import * as z from "zod";
import { readDuration, readNumber } from "@/lib/contract";
import { inHome } from "@/lib/engine/node-url";
import { listItems } from "./quotes";

export const DAY_MS = 86_400_000;

/** For values that never contain a `#`, so that a comment needs no space before it. */
function stripComment(text: string): string {
  return text.replace(/\s*#.*$/s, "");
}

function normalizeKeyword(text: string): string {
  return stripComment(text).normalize("NFKC").toLowerCase().replace(/\.$/, "");
}

export const text = z.string();
const keyword = text.transform(normalizeKeyword);
const YES = ["1", "true", "yes", "on"];
const NO = ["0", "false", "no", "off"];

export const boolean = keyword
  .pipe(z.enum([...YES, ...NO], { error: ({ input }) => `is "${input}": use 1 to enable or 0 to disable.` }))
  .transform((word) => YES.includes(word));

export function oneOf<const Word extends string>(...words: Word[]): z.ZodType<Word> {
  return z.preprocess(
    normalizeKeyword,
    z.enum(words, { error: ({ input }) => `is "${input}": it must be one of ${words.join(", ")}.` }),
  );
}

export function integer(min: number, max: number, parse = readNumber): z.ZodType<number> {
  return text.transform((input, context) => {
    const parsed = parse(stripComment(input));
    if ("value" in parsed && Number.isInteger(parsed.value) && parsed.value >= min && parsed.value <= max)
      return parsed.value;
    const reason = "problem" in parsed ? ` (${parsed.problem})` : "";
    context.addIssue(`is "${input}": it must be a whole number from ${min} to ${max}${reason}.`);
    return z.NEVER;
  });
}

/** Milliseconds, written with or without a unit. */
export function duration(min: number, max: number): z.ZodType<number> {
  return integer(min, max, (input) => {
    const parsed = readDuration(input, "ms");
    return "ms" in parsed ? { value: parsed.ms } : parsed;
  });
}

function list(isValid: (item: string) => boolean, advice: string): z.ZodType<readonly string[], string> {
  return text
    .transform(listItems)
    .pipe(z.array(text.refine(isValid, { error: ({ input }) => `has "${input}": ${advice}` })));
}

export const patterns = text
  .transform(listItems)
  .transform((items): readonly string[] | null => (items.length === 0 ? null : [...new Set(items)]));

/** The pages compare with `production`, so it has one spelling. */
export const environmentName = text.transform((name) =>
  normalizeKeyword(name) === "production" ? "production" : name,
);

export const host = text
  .transform(stripComment)
  .refine((name) => isIP(name.replace(/^\[|\]$/g, "")) !== 0 || /^[a-z0-9_-]+(\.[a-z0-9_-]+)*\.?$/i.test(name), {
    error: ({ input }) => `is ${input}: use a host name or IP address, without scheme or port.`,
  });

export const hostNames = text
  .toLowerCase()
  .pipe(
    list(
      (name) => /^[a-z0-9-]+(\.[a-z0-9-]+)*$/.test(name),
      "use host names such as locks.example.com, without scheme or port.",
    ),
  );

export const networks = list((item) => {
  const [address = "", bits] = item.split("/");
  const family = isIP(address);
  return family !== 0 && (bits === undefined || (/^\d{1,3}$/.test(bits) && Number(bits) <= (family === 4 ? 32 : 128)));
}, "use a proxy's IP address or a CIDR range, such as 10.0.0.7 or 10.0.0.0/8.");

/** Begins with a slash; "" for none. */
export const basePath = text.transform((input, context) => {
  const path = `/${input.replace(/^\/+|\/+$/g, "")}`;
  if (path === "/") return "";
  if (!/^(\/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)+$/.test(path))
    context.addIssue(`is "${input}": use a path of letters, digits and dashes, such as /locks-console.`);
  return path;
});

export const publicUrl = text
  .refine(
    (url) => /^https?:\/\/[^/?#@]+(\/[^?#]*)?$/i.test(url) && URL.canParse(url),
    "must be the console's external URL, such as https://locks.example.com",
  )
  .transform((url) => url.replace(/\/+$/, ""));

export const databaseUrl = text.refine(
  (url) => /^postgres(ql)?:\/\//i.test(url) && URL.canParse(url),
  "must be the URL of a PostgreSQL database: postgres://user:password@host:5432/name",
);

export const folder = text.transform(inHome).refine((path) => !/^(~|\$|%\w+%)/.test(path), {
  error: ({ input }) => `is ${input}: use the full path, or ~/ for your home folder.`,
});
