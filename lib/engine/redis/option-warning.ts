import { inspect } from "node:util";
import { type RedlockWarning, setBounded } from "@/lib/engine/core";

/** Bounds the memory of a program that makes up option names. */
const WARNINGS_KEPT = 1000;

const warned = new Map<string, true>();

/** Warns once per process, since a program may repeat a mistake in every call, or create many clients. */
function warnOnce(id: string, message: string, options: NodeJS.EmitWarningOptions): void {
  if (warned.has(id)) return;
  setBounded(warned, id, true, WARNINGS_KEPT);
  process.emitWarning(message, options);
}

export function warnOfOption(id: string, message: string): void {
  warnOnce(id, message, { code: "REDLOCK_OPTION" });
}

/** Turns a `warning` event into a process warning, once for each code and node. */
export function printWarning({ code, node, message, cause }: RedlockWarning): void {
  warnOnce(`${code} ${node}`, `Redlock${node === undefined ? "" : ` node ${node}`}: ${message}`, {
    code: `REDLOCK_${code.toUpperCase()}`,
    detail: cause === undefined ? undefined : inspect(cause),
  });
}
