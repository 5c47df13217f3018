import { parseHoldId } from "@/lib/api/actions";
import {
  type AdviceButton,
  type CommandWord,
  DRY_RUN,
  hasSignOfRunning,
  type LockDetail,
  lockWord,
} from "@/lib/contract";
import type { Session } from "./session";

interface AdvisedCommand {
  /** What it is for, and when to run it. */
  readonly label: string;
  readonly command: string;
}

const NOT_IDENTIFIED = "This command does not identify the hold, so it can also remove a later one with the same value";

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
  const { command, buttons = [] } = lock.advice;
  if (command !== undefined) return { label: "To find the process, run this on its host", command };
  const mayBeRunning = lock.holderState === undefined || hasSignOfRunning(lock.holderState);
  const [button] = buttons;
  const row = button && COMMANDS[button];
  // The steps for a running holder begin with stopping it.
  if (row === undefined || (button === "force_expire" && lock.advice.action !== "force_expire" && mayBeRunning))
    return null;
  const holder = row.verb === "trace" || lock.holder === null ? [] : ["--holder", lock.holder.fingerprint];
  const hold = row.verb === "force-expire" ? await identifyHold(lock, session) : null;
  return {
    label: hold?.isIdentified === false ? `${row.label}. ${NOT_IDENTIFIED}` : row.label,
    command: session.formatCommand([
      row.verb,
      lockWord(lock.resource),
      ...holder,
      ...(hold?.words ?? []),
      ...row.options,
    ]),
  };
}

/** The option that spares a later hold with the same value, since the operator checks this one before pasting the command. */
async function identifyHold(
  { id, holder }: LockDetail,
  session: Session,
): Promise<{ readonly words: readonly CommandWord[]; readonly isIdentified: boolean }> {
  if (holder === null) return { words: [], isIdentified: false };
  const preview = await session
    .call("POST /locks/{id}/force-expire", { params: { id }, body: { fingerprint: holder.fingerprint, ...DRY_RUN } })
    // A viewer may not preview, and no failure may cost the diagnosis.
    .catch(() => null);
  if (preview?.holdId === undefined) return { words: [], isIdentified: false };
  const { holdId, mayRepeat } = preview;
  // A direct command's watch ends with it.
  const isWatched = session.direct === null && parseHoldId(holdId).isWatched;
  // Without a watch, only the expiry tells, or the engine's token, which never repeats.
  const isDistinct = mayRepeat ? !holdId.includes("never") : holder.client != null;
  return { words: ["--hold", holdId], isIdentified: isWatched || isDistinct };
}
