import { isGuardMarker } from "@/lib/masters/layouts";
import { type Call, isScript } from "./calls";

/** In the engine's scripts, ARGV[5] to ARGV[8] describe the node to the restart guard. */
const GUARD_ARGUMENTS = { start: 4, count: 4 };
const GUARD_MODES = new Set(["auto", "recheck", "off"]);
const TOKEN = /^[0-9a-f]{40}/;
const WAITERS_KEY = "redlock:{guard}:waiters:";

/**
 * A script call of the engine without the part of its restart guard; any other call as it is. The markers would pass
 * for locks that the script asks for, and the guard's arguments for tokens that all clients share.
 */
export function withoutGuard(call: Call): Call {
  if (!isScript(call)) return call;
  const keyCount = Number(call.args[1]);
  if (!(keyCount > 0 && isGuardMarker(call.args[1 + keyCount] ?? ""))) return call;
  const keys = call.args.slice(2, 2 + keyCount).filter((key) => !isGuardMarker(key));
  const values = call.args.slice(2 + keyCount).toSpliced(GUARD_ARGUMENTS.start, GUARD_ARGUMENTS.count);
  const inner = call.inner.filter(({ args }) => !isGuardMarker(args[0] ?? ""));
  return { ...call, args: [call.args[0] ?? "", String(keys.length), ...keys, ...values], inner };
}

/**
 * Recognizes the scripts with which an engine client watches the locks that it holds. Their ARGV[1] is the index of the
 * first token, and only a reclaim has keys of waiters. A hash would match only one version of the engine.
 */
export function findHolderScript(call: Call): "check" | "reclaim" | null {
  if (!isScript(call)) return null;
  const keyCount = Number(call.args[1]);
  const findValue = (index: number): string => call.args[1 + keyCount + index] ?? "";
  if (!GUARD_MODES.has(findValue(4)) || !TOKEN.test(findValue(Number(findValue(1))))) return null;
  return call.args.slice(2, 2 + keyCount).some((key) => key.includes(WAITERS_KEY)) ? "reclaim" : "check";
}
