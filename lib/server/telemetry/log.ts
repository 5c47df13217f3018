import { readSettings } from "@/lib/config";
import { toUnicodeEscape } from "@/lib/contract";
import type { Config } from "../env";

type LogLevel = Config["logLevel"];

const LEVELS: readonly LogLevel[] = ["debug", "info", "warn", "error"];

/** Characters that a terminal or log viewer would act on. Line feeds remain only in stack traces and messages. */
const UNPRINTABLE = /(?!\n)[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

let config: Config | null = null;

/** Applies the settings of a console that is starting. Before that, the environment is read once. */
export function configureLog(settings: Config): void {
  config = settings;
}

/**
 * Writes one line to stderr. Never pass a token: neither in `fields` nor in `message`.
 *
 * @param cause its stack is logged (for a database failure, only at debug level), but none of its fields: errors of ioredis contain the command, and so the token
 */
export function log(
  level: LogLevel,
  message: string,
  fields: Readonly<Record<string, unknown>> = {},
  cause?: unknown,
): void {
  config ??= readSettings().config;
  if (LEVELS.indexOf(level) >= LEVELS.indexOf(config.logLevel)) logAlways(level, message, fields, cause);
}

/** As `log`, whatever the configured level. */
export function logAlways(
  level: LogLevel,
  message: string,
  fields: Readonly<Record<string, unknown>> = {},
  cause?: unknown,
): void {
  config ??= readSettings().config;
  const time = new Date().toISOString();
  const isBrief = config.logLevel !== "debug" && isCausedByDatabase(cause);
  const error = cause === undefined ? {} : { error: isBrief ? joinMessages(cause) : textOf(cause) };
  const line =
    config.logFormat === "json"
      ? JSON.stringify({ time, level, message, ...fields, ...error })
      : prettyLine({ time, level, message }, { ...fields, ...error });
  process.stderr.write(`${line.replace(UNPRINTABLE, toUnicodeEscape)}\n`);
}

function prettyLine(
  { time, level, message }: { readonly time: string; readonly level: LogLevel; readonly message: string },
  fields: Readonly<Record<string, unknown>>,
): string {
  const rest = Object.entries(fields).map(([name, value]) => ` ${name}=${formatField(name, value)}`);
  return `${time.slice(11, 19)} ${level.toUpperCase().padEnd(5)} ${message}${rest.join("")}`;
}

/** Quotes or indents text, so that a client cannot forge a field or a line. */
function formatField(name: string, value: unknown): string {
  if (name === "error") return String(value).replaceAll("\n", "\n  ");
  return typeof value === "string" && !/[\s"=]/.test(value) ? value : JSON.stringify(value);
}

/** Matched by name: a production build has a copy of the class per bundle. */
function isCausedByDatabase(error: unknown): error is Error {
  return error instanceof Error && (error.name === "WriteFailure" || isCausedByDatabase(error.cause));
}

/** The messages of an error and its causes, without those that are already quoted. */
function joinMessages(error: Error): string {
  let text = error.message;
  for (let { cause } = error; cause instanceof Error; cause = cause.cause)
    if (!text.includes(cause.message)) text += ` Cause: ${cause.message}`;
  return text;
}

function textOf(cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause);
  const own = cause.stack ?? `${cause.name}: ${cause.message}`;
  return cause.cause === undefined ? own : `${own}\ncaused by ${textOf(cause.cause)}`;
}
