// One row of the settings table, and how a table is read and displayed.

import type * as z from "zod";
import { describeFileError } from "@/lib/engine/node-url";
import { mayHoldPassword } from "./pasted-nodes";
import { bareText, CODE_BLOCK, CODE_BLOCK_MISTAKE, hasLoneQuote } from "./quotes";

export type Variables = Readonly<Record<string, string | undefined>>;

const MISPLACED_ADDRESS =
  "is invalid, and not shown because it may contain a password. Redis addresses belong in REDLOCK_NODES.";

export interface ReadContext {
  readonly readFile: (path: string) => string;
  readonly errors: string[];
  readonly warnings: string[];
  /** Variables that failed as a whole rather than in single entries. */
  readonly unreadable: Set<string>;
  /** Variables that failed because their file is empty or missing. */
  readonly empty?: Set<string>;
  /** The files of `NAME_FILE` by `NAME`, for the positions in errors. */
  readonly files?: Map<string, SettingFile>;
  /** The nodes get a password that is not in their addresses. */
  readonly hasPassword?: boolean;
}

export interface SettingFile {
  readonly path: string;
  /** Blank and comment lines that were removed before the value. */
  readonly skippedLines: number;
}

/** Validates entry by entry and keeps the valid ones, so that one typo does not lock every user out on reload. */
export type ListSchema<Value> = (text: string, context: ReadContext, variable: string) => Value;

interface Description<Value> {
  readonly help: string;
  /** Placeholder in the help; absent for a boolean. */
  readonly value?: string;
  /** Describes a default that is not a plain value. */
  readonly defaultText?: string;
  /** Can also be given as `NAME_FILE`. Displayed as `***` unless it has `show`. */
  readonly secret?: true;
  /** Other programs read the variable too, so its value is checked on use instead of at startup. */
  readonly shared?: true;
  show?(value: Value): string;
}

export interface Setting<Value = unknown> extends Description<Value> {
  readonly variable: string;
  readonly schema: z.ZodType<Value> | ListSchema<Value>;
  readonly fallback: Value;
}

type Table = Readonly<Record<string, Setting>>;
export type Values<Rows extends Table> = { readonly [Key in keyof Rows]: Rows[Key]["fallback"] };

export function setting<Value>(
  variable: string,
  schema: Setting<Value>["schema"],
  fallback: NoInfer<Value>,
  description: Description<NoInfer<Value>>,
): Setting<Value> {
  return { variable, schema, fallback, ...description };
}

/** A setting that is null unless it is set. */
export function optional<Value>(
  variable: string,
  schema: Setting<Value>["schema"],
  description: Description<NoInfer<Value>>,
): Setting<Value | null> {
  return { variable, schema, fallback: null, ...description };
}

/** An invalid setting adds an error and takes its default. `given` has the keys that are set. */
export function readTable<Rows extends Table>(
  table: Rows,
  env: Variables,
  context: ReadContext,
): { values: Values<Rows>; given: ReadonlySet<keyof Rows> } {
  const given = new Set<keyof Rows>();
  const entries = Object.entries(table).map(([key, row]) => {
    const text = readText(row, env, context);
    if (text === null) return [key, row.fallback];
    given.add(key);
    if (typeof row.schema === "function") return [key, row.schema(text, context, row.variable)];
    const result = row.schema.safeParse(text);
    for (const { message } of result.error?.issues ?? []) {
      // Only a message that begins with "must" does not quote the value.
      const isSafe = message.startsWith("must") || !mayHoldPassword(text);
      context.errors.push(`${row.variable} ${isSafe ? message : MISPLACED_ADDRESS}`);
    }
    return [key, result.success ? result.data : row.fallback];
  });
  return { values: Object.fromEntries(entries), given };
}

/** The text of a setting, for a secret also from its file. An empty value counts as not set. */
export function readText({ variable, secret, shared }: Setting, env: Variables, context: ReadContext): string | null {
  const fail = (message: string): null => {
    context.errors.push(message);
    context.unreadable.add(variable);
    return null;
  };
  const unquote = (name: string, text = env[name] ?? ""): string | null => {
    const value = bareText(text);
    if (!shared && hasLoneQuote(value)) fail(`${name} has an unmatched quote.`);
    return value || null;
  };
  const fileVariable = `${variable}_FILE`;
  const direct = unquote(variable);
  const path = secret ? unquote(fileVariable) : null;
  if (path === null) return direct;
  if (direct !== null) {
    fail(`${variable} and ${fileVariable} are both set: keep one of them.`);
    return direct;
  }
  try {
    const content = context.readFile(path);
    if (CODE_BLOCK.test(content)) return fail(`${fileVariable} points to ${path}: ${CODE_BLOCK_MISTAKE}.`);
    const skippedLines = content.split("\n").findIndex((line) => !/^\s*(#|$)/.test(line));
    context.files?.set(variable, { path, skippedLines: Math.max(0, skippedLines) });
    if (content.trim() === "") context.empty?.add(variable);
    // Otherwise a secret that is still empty would silently start the embedded cluster.
    return unquote(fileVariable, content) ?? fail(`${fileVariable} points to ${path}, which is empty.`);
  } catch (error) {
    if (isMissingFile(error)) context.empty?.add(variable);
    if (mayHoldPassword(path))
      return fail(`${fileVariable} takes the path of a file. For the value itself, set ${variable}.`);
    return fail(`${fileVariable} points to ${path}, which cannot be read (${describeFileError(error)}).`);
  }
}

export function isMissingFile(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === "ENOENT";
}

export interface DisplayedSetting {
  readonly name: string;
  /** Secrets are masked. */
  readonly value: string;
  /** Id of an entry of REDLOCK_CLUSTERS. */
  readonly cluster?: string;
  /** That entry sets the value itself. */
  readonly isInEntry?: boolean;
}

export function displayTable<Rows extends Table>(table: Rows, values: Values<Rows>): DisplayedSetting[] {
  return Object.entries(table).map(([key, row]) => ({
    name: row.variable,
    value: displayValue(row, values[key]) || `(${row.defaultText ?? "none"})`,
  }));
}

/** Empty for no value. */
export function displayValue(row: Setting, value: unknown): string {
  if (value === null) return "";
  if (row.show) return row.show(value);
  if (row.secret) return "***";
  if (typeof value === "boolean") return value ? "1" : "0";
  return Array.isArray(value) ? value.join(" ") : String(value);
}
