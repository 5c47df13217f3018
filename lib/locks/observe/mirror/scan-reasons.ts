import type { Scan } from "@/lib/contract";
import type { Fault } from "@/lib/engine/core";
import { NAME_LENGTH_MAX } from "@/lib/masters/layouts";
import { POSSIBLE_ROOM } from "./admission";
import type { KeyTable, OmittedKeys } from "./key-table";

/** Why keys of a node are missing in the list. */
export interface Gap {
  /** Undefined while the node is read for the first time. */
  readonly problem?: Scan["nodes"][number]["problem"];
  /** A sentence fragment that gives the cause and, where there is one, the remedy. */
  readonly reason: string;
}

/** Why a node cannot be read at all. */
export function gapFromFault(fault: Fault): Gap {
  const reason = reasonOf(fault);
  if (fault.kind !== "error") return { problem: "unreachable", reason };
  if (/NOPERM/.test(reason)) return { problem: "forbidden", reason: `${reason}; grant the Redis user +@read` };
  if (/unknown command/i.test(reason)) {
    const step = "enable the command, which is required to list keys";
    return { problem: "disabled_command", reason: `${reason}; ${step}` };
  }
  return { problem: "unreachable", reason };
}

/** Why keys are missing although the scan is complete; null when none are. @param nodeIndex of the node in the table */
export function findTableGap(table: KeyTable, nodeIndex: number, leftOut: OmittedKeys): Gap | null {
  const { count, example } = table.forbiddenOf(nodeIndex);
  if (count > 0) {
    const keys = `${count} ${count === 1 ? "key" : "keys"}${describeExample(example)}`;
    const step = "grant the Redis user +@read and a ~PATTERN for them, or limit REDLOCK_KEY_PATTERNS to readable keys";
    return { problem: "forbidden", reason: `no permission to read ${keys}; ${step}` };
  }
  const reasons: string[] = [];
  if (leftOut.lacksMemory) {
    const step = "raise --max-old-space-size in NODE_OPTIONS, or narrow REDLOCK_KEY_PATTERNS";
    reasons.push(`the console has too little memory to list all ${leftOut.hasLocks ? "" : "possible "}locks; ${step}`);
  } else if (leftOut.hasLocks)
    reasons.push(`more than ${table.rowsMax} keys match; narrow REDLOCK_KEY_PATTERNS to see them all`);
  else if (leftOut.isAny) {
    const step = 'mark their names as "locks" or "not locks" in Discovery';
    reasons.push(
      `more than ${Math.ceil(table.rowsMax * POSSIBLE_ROOM)} keys are possible locks, and not all are listed; ${step}`,
    );
  }
  if (leftOut.longNames > 0) {
    const keys =
      leftOut.longNames === 1 ? "1 possible lock has a name" : `${leftOut.longNames} possible locks have names`;
    reasons.push(`${keys} of more than ${NAME_LENGTH_MAX} characters, which cannot be listed`);
  }
  return reasons.length === 0 ? null : { problem: "limit", reason: reasons.join("; ") };
}

/** The start of a name, up to its first separator. Every viewer sees the reasons, and the rest of a name may be a secret. */
export function describeExample(name: string): string {
  const [prefix] = /^[A-Za-z][a-z_-]{0,23}[:/.|]/.exec(name) ?? [];
  return prefix === undefined ? "" : `, such as ${prefix}…`;
}

/**
 * A string that changes when the scan state must be published again. It leaves out the age, and has the progress only
 * in steps of 10 %.
 */
export function scanSignature({ nodes, gaps, failure }: Scan): string {
  return JSON.stringify([
    gaps,
    failure,
    ...nodes.map(({ state, reason, mode, modeReason, narrowedReason, progress, discovery }) => [
      discovery === undefined,
      state,
      reason,
      mode,
      modeReason,
      narrowedReason,
      progress === null ? null : Math.round(progress * 10),
    ]),
  ]);
}

/** The delays before a refused command is tried again, after a lasting and after a temporary refusal. */
const LASTING_REFUSAL_RETRY_MS = 60_000;
const TEMPORARY_REFUSAL_RETRY_MS = 1000;

/** Error codes of a temporary refusal. */
const TEMPORARY_REFUSAL = /\b(?:LOADING|BUSY|MASTERDOWN|TRYAGAIN|OOM)\b/;

/** How long to wait before tracking is tried again, milliseconds. @param reason the server's error */
export function retryAfterMs(reason: string): number {
  return TEMPORARY_REFUSAL.test(reason) ? TEMPORARY_REFUSAL_RETRY_MS : LASTING_REFUSAL_RETRY_MS;
}

/** Why tracking is not possible, with the next step where there is one. */
export function refusalSentence(reason: string): string {
  if (reason.includes("NOPERM")) {
    return `${reason}. Grant +hello +client|tracking +subscribe +ping, and on Redis 6.2 or later &__redis__:invalidate`;
  }
  if (reason.includes("unknown") || reason.includes("Unknown"))
    return `${reason}. Requires Redis 6 or later, or Valkey`;
  return reason;
}

/** Why a node gave no answer, in a few words. */
export function reasonOf(fault: Fault): string {
  switch (fault.kind) {
    case "timeout":
      return "timeout";
    case "unreachable":
      return `unavailable: ${fault.reason}`;
    case "quarantined":
      return `quarantined: ${fault.reason}`;
    case "error":
      return fault.reason;
    default:
      return fault satisfies never;
  }
}
