// Reduces a call to what a trace may list about one key, in bounded memory. It drops scripts' texts, and the names and
// values of other keys wherever the syntax identifies them.

import { type Bytes, isGuardMarker } from "@/lib/masters/layouts";
import { type Call, type Command, copyText, isScript, unescapeBytes } from "./calls";
import { type ArgumentRole, findRoles } from "./command-syntax";
import { affectsAllKeys } from "./commands";
import { withoutGuard } from "./guard-markers";
import { isInvalidCommand } from "./invalid-commands";
import { shorten } from "./key-uses";

/** An argument that may be a secret. */
export interface SentValue {
  readonly kind: "value";
  /** Equal for equal arguments, and equal to the model's form of the value. It contains the secret. */
  readonly id: string;
  /** Null for an argument that was too large to keep. */
  readonly bytes: number | null;
  /** Its first bytes. They are kept only on request, and only if the argument is known to belong to the traced key. */
  readonly start?: Bytes;
}

export type SentArgument =
  | SentValue
  | { readonly kind: "key" | "script" }
  | { readonly kind: "keyword" | "ttl"; readonly text: string }
  | { readonly kind: "other_keys" | "omitted"; readonly count: number };

export interface SentCommand {
  /** In capitals. */
  readonly name: string;
  readonly args: readonly SentArgument[];
  /** Set on a script's command that Redis rejects. */
  readonly isInvalid?: true;
}

export interface SentCall extends SentCommand {
  /** A script's commands on the key. */
  readonly inner: readonly SentCommand[];
  /** The script may have run more commands on the key than `inner` has. */
  readonly hasMoreInner: boolean;
  readonly isInTransaction: boolean;
}

const SHOWN_BYTES_MAX = 100;
/** MONITOR prints a byte as up to four characters. */
const PRINTED_BYTE_LENGTH_MAX = 4;
const ARGUMENTS_MAX = 16;
/** The most arguments of all inner commands of one script. */
const INNER_ARGUMENTS_MAX = 48;
const NUMBER = /^-?\d+(?:\.\d+)?$/;
const KEY: SentArgument = { kind: "key" };
const NO_COMMANDS: readonly SentCommand[] = [];
const SCRIPT: SentArgument = { kind: "script" };

/** @param key as MONITOR prints it @returns null unless the call names the key, or affects all keys */
export function toSentCall(call: Call, key: string, keepsValues: boolean): SentCall | null {
  const isOnKey = (command: Command): boolean => affectsAllKeys(command) || namesKey(command, key);
  const { isInTransaction = false } = call;
  if (!isScript(call)) {
    if (!isOnKey(call)) return null;
    const { name, args } = reduce(call, findRoles(call), key, keepsValues);
    return { name, args, inner: NO_COMMANDS, hasMoreInner: false, isInTransaction };
  }
  const [, keyCount, ...args] = call.args;
  const declared = args.slice(0, Math.max(0, Number(keyCount)));
  const onKey = call.inner.filter(isOnKey);
  if (onKey.length === 0 && !declared.includes(key)) return null;
  // A script can pass its arguments to any key that it uses, and copy that key's data to this one.
  const mayShow =
    keepsValues &&
    !call.isTruncated &&
    !call.usesOtherDatabase &&
    onKey.length > 0 &&
    declared.every((each) => each === key || isGuardMarker(each)) &&
    !withoutGuard(call).inner.some((command) => mayUseOtherKey(command, key));
  const isOwn = mayShow ? createOwnArgumentTest(args.slice(declared.length), onKey) : () => false;
  const roles = args.map((word, index): ArgumentRole => {
    if (index < declared.length) return "key";
    return isOwn(word) ? "value" : "unknown";
  });
  const outer = reduce({ name: call.name, args }, roles, key, mayShow);
  const inner: SentCommand[] = [];
  let room = INNER_ARGUMENTS_MAX;
  for (const command of onKey) {
    const reduced = reduce(command, findRoles(command), key, mayShow);
    room -= Math.max(1, reduced.args.length);
    if (room < 0) break;
    inner.push(isInvalidCommand(command, call.serverAt) ? { ...reduced, isInvalid: true } : reduced);
  }
  const hasMoreInner = call.isTruncated || inner.length < onKey.length;
  return {
    name: outer.name,
    args: outer.args.toSpliced(0, 0, SCRIPT),
    inner: inner.slice(),
    hasMoreInner,
    isInTransaction,
  };
}

/** Only the names of a call and of a script's first command, for a trace that lists no commands. */
export function toBareCall({ name, inner }: Call): SentCall {
  const toName = (word: string): SentCommand => ({ name: copyText(word.toUpperCase()), args: [] });
  return {
    ...toName(name),
    inner: inner.slice(0, 1).map((each) => toName(each.name)),
    hasMoreInner: true,
    isInTransaction: false,
  };
}

export function toSentValue(printed: string, keepsStart: boolean): SentValue {
  const id = copyText(shorten(printed));
  // `MonitorLines` marks a shortened word with a null byte.
  const bytes = printed.includes("\0") ? null : unescapeBytes(printed).length;
  if (!keepsStart) return { kind: "value", id, bytes };
  const start = unescapeBytes(printed.slice(0, PRINTED_BYTE_LENGTH_MAX * SHOWN_BYTES_MAX)).slice(0, SHOWN_BYTES_MAX);
  return { kind: "value", id, bytes, start: copyText(start) };
}

/** The IDs of a command's values. */
export function listValues({ args }: SentCommand): string[] {
  return args.filter((each) => each.kind === "value").map(({ id }) => id);
}

/** An estimate of the memory that a call takes. */
export function estimateSentBytes(call: SentCall): number {
  let bytes = 0;
  for (const { args } of [call, ...call.inner]) {
    bytes += 100;
    for (const each of args) bytes += each.kind === "value" ? 70 + each.id.length + (each.start?.length ?? 0) : 40;
  }
  return bytes;
}

/** Any argument of an unknown command may be a key. */
function namesKey(command: Command, key: string): boolean {
  if (!command.args.includes(key)) return false;
  return findRoles(command)?.some((role, index) => role === "key" && command.args[index] === key) ?? true;
}

/**
 * Tests whether a script's argument is for the traced key. One that no command received may be for another key, in a
 * branch that did not run. But a release or renewal only compares its token, so a single text beside numbers counts.
 */
function createOwnArgumentTest(args: readonly string[], onKey: readonly Command[]): (word: string) => boolean {
  if (args.filter((word) => !NUMBER.test(word)).length <= 1) return () => true;
  const received = new Set(onKey.flatMap((command) => command.args));
  return (word) => received.has(word);
}

function mayUseOtherKey(command: Command, key: string): boolean {
  if (["select", "scan", "keys"].includes(command.name)) return true;
  return findRoles(command)?.some((role, index) => role === "key" && command.args[index] !== key) ?? true;
}

function reduce(command: Command, roles: readonly ArgumentRole[] | null, key: string, mayShow: boolean): SentCommand {
  const args: SentArgument[] = [];
  const count = (kind: "other_keys" | "omitted"): void => {
    const last = args.at(-1);
    if (last?.kind === kind) args[args.length - 1] = { kind, count: last.count + 1 };
    else args.push({ kind, count: 1 });
  };
  let followsOtherKey = false;
  for (const [index, word] of command.args.entries()) {
    const role = roles?.[index] ?? (word === key ? "key" : "unknown");
    if (role === "key") followsOtherKey = word !== key;
    if (role === "value" && followsOtherKey) continue;
    const isKey = role === "key" && word === key;
    if (args.length >= ARGUMENTS_MAX && !(isKey && !args.includes(KEY))) count("omitted");
    else if (isKey) args.push(KEY);
    else if (role === "key") count("other_keys");
    else if (role === "keyword") args.push({ kind: role, text: copyText(word.toUpperCase()) });
    else if (role === "ttl") args.push({ kind: role, text: copyText(word) });
    else args.push(toSentValue(word, mayShow && role === "value"));
  }
  // An array that was filled by `push` has spare capacity, which its copy lacks.
  return { name: copyText(command.name.toUpperCase()), args: args.slice() };
}
