import { escapeGlob, type LockDetail, lockWord } from "@/lib/contract";
import type { Session } from "../session";
import { findChangeRefusal } from "./command-refusal";
import { formatRuleCommand } from "./rule-command";

const DOUBT = "The value is a number, so this key may be a counter.";
const CHECK = "If it is a lock and its work has ended";
const EFFECTS = "The rule stays, shows the key to viewers, and can raise alerts.";

/** The way to remove a lock whose value is a plain number, which needs a rule first. Empty for any other key. */
export async function describeNumberLock(lock: LockDetail, session: Session): Promise<string[]> {
  if (!lock.mayMarkAsLock) return [];
  const { resource, holder } = lock;
  const refusal =
    (await findChangeRefusal(session, "POST /rules", [])) ??
    (await findChangeRefusal(session, "POST /locks/{id}/force-expire", [resource]));
  if (refusal !== null) return [`${DOUBT} ${CHECK}, ask an admin to mark it as one and force-expire it. ${refusal}`];
  const addRule = formatRuleCommand(escapeGlob(resource), session, "--yes");
  if (addRule === null) return [`${DOUBT} ${CHECK}, select "Mark as a lock" on its page.`];
  const holderWords = holder === null ? [] : ["--holder", holder.fingerprint];
  return [
    `${DOUBT} ${CHECK}, mark it as one and force-expire it:`,
    `  ${addRule}`,
    `  ${session.formatCommand(["force-expire", lockWord(resource), ...holderWords, ["--reason", "its work has ended"]])}`,
    EFFECTS,
  ];
}
