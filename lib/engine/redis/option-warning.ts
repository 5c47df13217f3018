import { setBounded } from "@/lib/engine/core";

/** Bounds the memory of a program that makes up option names. */
const WARNINGS_KEPT = 1000;

const warned = new Map<string, true>();

/** Warns once per process of each mistake, since a program may repeat it in every call, or create many clients. */
export function warnOfOption(id: string, message: string): void {
  if (warned.has(id)) return;
  setBounded(warned, id, true, WARNINGS_KEPT);
  process.emitWarning(message, { code: "REDLOCK_OPTION" });
}
