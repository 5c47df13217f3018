import {
  type AdviceButton,
  type CommandWord,
  DRY_RUN,
  findKeyReading,
  globMatcher,
  hasSignOfRunning,
  type LockDetail,
  lockWord,
  maySeeKey,
  offersRemoval,
  redisCliCommand,
} from "@/lib/contract";
import type { Session } from "../session";
import { findChangeRefusal, findPermissionRefusal } from "./command-refusal";

interface AdvisedCommand {
  /** What it is for, and when to run it. */
  readonly label: string;
  readonly verb: "force-expire" | "request-release" | "trace";
  /** The subcommand, if it differs from the endpoint's verb. */
  readonly command?: "why";
  readonly options: readonly CommandWord[];
}

const NOT_IDENTIFIED = "This command does not identify the hold, so it can also remove a later one with the same value";
const SHORT_TTL_MS = 60_000;
const TAKES_LOCK: readonly AdviceButton[] = ["request_release", "force_expire"];

/** The commands for the page's buttons. Each that changes a lock asks first. */
const COMMANDS: Partial<Record<AdviceButton, AdvisedCommand>> = {
  force_expire: {
    label: "Only after the check above, preview and confirm the force-expire",
    verb: "force-expire",
    options: [["--reason", "its work has ended"]],
  },
  request_release: {
    label: "To request a release",
    verb: "request-release",
    options: [["--reason", "its holder makes no progress"]],
  },
  find_holder: { label: "To find the holder", verb: "trace", options: ["--until-holder"] },
  trace: { label: "To trace the lock", verb: "trace", command: "why", options: ["--trace"] },
};

/**
 * The lines with the command for a lock's next step, or with why it would be refused.
 *
 * @param followsNextStep the line above is the next step, so a removal needs no label
 */
export async function describeAdvisedCommand(
  lock: LockDetail,
  session: Session,
  followsNextStep: boolean,
): Promise<string[]> {
  const { command, buttons = [] } = lock.advice;
  const [ownLock] = lock.looksLikeData ? (lock.related?.locks ?? []) : [];
  if (ownLock !== undefined) return [`  ${session.formatCommand(["why", lockWord(ownLock)])}`];
  if (lock.forceExpireUnfinished && offersRemoval(lock.advice)) return [];
  const removal = findRemovalButton(lock);
  if (removal === undefined && command !== undefined)
    return ["To find the process, run this on its host:", `  ${command}`];
  const button = removal ?? buttons.find((each) => !TAKES_LOCK.includes(each));
  const row = button && COMMANDS[button];
  if (row === undefined) return [];
  const refusal = await findChangeRefusal(session, `POST /locks/{id}/${row.verb}`, [lock.resource]);
  if (refusal !== null) return [`You cannot run ${row.verb} here. ${refusal}`];
  const holder = row.verb === "trace" || lock.holder === null ? [] : ["--holder", lock.holder.fingerprint];
  const hold = row.verb === "force-expire" ? await identifyHold(lock, session) : null;
  const label = [removal !== undefined && followsNextStep ? [] : row.label, hold?.caveat ?? []].flat();
  const words = [row.command ?? row.verb, lockWord(lock.resource), ...holder, ...(hold?.words ?? []), ...row.options];
  return [...(label.length > 0 ? [`${label.join(". ")}:`] : []), `  ${session.formatCommand(words)}`];
}

/**
 * The next step for a lock that one reading cannot judge, and that has a short TTL. A removal
 * would gain little, or hurt a working holder. Empty for any other lock.
 */
export async function describeTraceFirst(lock: LockDetail, session: Session): Promise<string[]> {
  const { verdict, severity, looksLikeData, freeFromMs, advice, holder, trace, resource } = lock;
  const isUnobserved = session.direct !== null && !holder?.client && !holder?.connection && !trace;
  const isQuiet = verdict === "held" && severity === null && !looksLikeData && offersRemoval(advice);
  if (!isUnobserved || !isQuiet || freeFromMs === null || freeFromMs > SHORT_TTL_MS) return [];
  if ((await findChangeRefusal(session, "POST /locks/{id}/trace", [resource])) !== null) return [];
  return [
    "Advice: One reading cannot tell whether its holder keeps renewing it. To see who holds it and who waits, trace it:",
    `  ${session.formatCommand(["why", lockWord(resource), "--trace"])}`,
  ];
}

/** The button of the next step, if that is a removal. */
function findRemovalButton({ advice: { action, buttons = [] }, holderState }: LockDetail): AdviceButton | undefined {
  if (action === "revoke") return undefined;
  const button = buttons.find((each) => each === action) ?? buttons.find((each) => TAKES_LOCK.includes(each));
  // A holder that shows signs of running is more likely still at work.
  const mayBeRunning = holderState === undefined || hasSignOfRunning(holderState);
  return button === "force_expire" && action !== "force_expire" && mayBeRunning ? undefined : button;
}

/** The line with the command that reads the value, if the advice asks for that: ours if it is allowed, or redis-cli. */
export async function describeValueCommand(lock: LockDetail, session: Session): Promise<string[]> {
  if (!lock.advice.needsValue) return [];
  const { resource } = lock;
  const cluster = await session.readCluster().catch(() => null);
  const isShown =
    session.direct === null
      ? cluster?.showsValues
      : session.direct.cluster.patternsRead.some((pattern) => globMatcher(pattern)(resource));
  const isPermitted =
    (await findPermissionRefusal(session, "POST /locks/{id}/value", [])) === null &&
    maySeeKey(session.rights, resource);
  if (isShown && isPermitted)
    return [`To read its value: ${session.formatCommand(["show", lockWord(resource), "--value"])}`];
  const reading = findKeyReading(lock);
  const node = cluster?.nodes.find(({ id }) => id === reading?.node);
  return reading && node ? [`To read its value: ${redisCliCommand(node, resource, reading)}`] : [];
}

/** The option that spares a later hold with the same value, since the operator checks this one before pasting the command. */
async function identifyHold(
  { id, holder }: LockDetail,
  session: Session,
): Promise<{ readonly words: readonly CommandWord[]; readonly caveat: string | null }> {
  if (holder === null) return { words: [], caveat: NOT_IDENTIFIED };
  const preview = await session
    .call("POST /locks/{id}/force-expire", { params: { id }, body: { fingerprint: holder.fingerprint, ...DRY_RUN } })
    // No failure may cost the diagnosis.
    .catch(() => null);
  if (preview?.holdId === undefined) return { words: [], caveat: NOT_IDENTIFIED };
  return { words: ["--hold", preview.holdId], caveat: null };
}
