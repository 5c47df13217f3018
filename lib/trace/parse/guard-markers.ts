import { isGuardMarker } from "@/lib/masters/layouts";
import { type Call, isScript } from "./calls";

/** In the engine's scripts, ARGV[5] to ARGV[8] describe the node to the restart guard. */
const GUARD_ARGUMENTS = { start: 4, count: 4 };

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
