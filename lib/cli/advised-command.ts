import {
  type AdviceButton,
  AppError,
  type CommandWord,
  DRY_RUN,
  type LockDetail,
  lockWord,
  noteRenewing,
} from "@/lib/contract";
import type { Session } from "./session";

interface AdvisedCommand {
  /** What it is for, and when to run it. */
  readonly label: string;
  readonly command: string;
}

/** The commands for the page's buttons. Each asks before it acts. */
const COMMANDS: Partial<Record<AdviceButton, { label: string; verb: string; options: readonly CommandWord[] }>> = {
  force_expire: {
    label: "Only after the check above, preview and confirm the force-expire",
    verb: "force-expire",
    options: [["--reason", "its holder has stopped"]],
  },
  request_release: {
    label: "To request a release",
    verb: "request-release",
    options: [["--reason", "its holder makes no progress"]],
  },
  find_holder: { label: "To find the holder", verb: "trace", options: ["--until-holder"] },
  trace: { label: "To trace the lock", verb: "trace", options: [] },
};

/** The command for the first step of a lock's advice that has one. */
export async function findAdvisedCommand(lock: LockDetail, session: Session): Promise<AdvisedCommand | null> {
  const { command, buttons: [button] = [] } = lock.advice;
  if (command !== undefined) return { label: "To find the process, run this on its host", command };
  const row = button && COMMANDS[button];
  // The steps for a running holder begin with stopping it.
  if (row === undefined || (button === "force_expire" && lock.advice.action !== "force_expire" && seemsRunning(lock)))
    return null;
  const hold = row.verb === "trace" ? [] : await identifyHold(lock, row.verb, session);
  return {
    label: row.label,
    command: session.formatCommand([row.verb, lockWord(lock.resource), ...hold, ...row.options]),
  };
}

function seemsRunning(lock: LockDetail): boolean {
  const status = lock.holder?.client?.status ?? lock.holder?.connection?.status;
  return status === "open" || status === "responsive" || status === "unresponsive" || noteRenewing(lock) !== null;
}

/** The options that spare a later holder, since the operator checks this one before pasting the command. */
async function identifyHold({ id, holder }: LockDetail, verb: string, session: Session): Promise<CommandWord[]> {
  if (holder === null) return [];
  const { fingerprint } = holder;
  if (verb !== "force-expire") return ["--holder", fingerprint];
  const preview = await session
    .call(`POST /locks/{id}/${verb}`, { params: { id }, body: { fingerprint, ...DRY_RUN } })
    // The pasted command reports the same refusal.
    .catch((error: unknown) => (AppError.is(error) ? null : Promise.reject(error)));
  return ["--holder", fingerprint, ...(preview?.mayRepeat && preview.holdId ? ["--hold", preview.holdId] : [])];
}
