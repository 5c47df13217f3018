// The keys that a force-expire or revoke leaves on the nodes, and the commands for them.

import type { ForceExpireAnswer, RevokeAnswer } from "@/lib/api/actions";
import { AppError, type CommandWord, describeRefusals, joinWithAnd, type LockDetail, lockWord } from "@/lib/contract";
import { type Output, UsageError, type Values } from "../command";
import { plain } from "../output/text";
import type { Session } from "../session";
import { findChangeRefusal } from "./command-refusal";

type Answer = ForceExpireAnswer | RevokeAnswer;

/** A command on one lock. */
interface Removal {
  readonly verb: "force-expire" | "revoke";
  readonly resource: string;
  readonly fingerprint: string;
  readonly values: Values;
}

/** For a key without a TTL, which a direct command can watch only while it asks. */
export const WITH_WATCH = "To spare a later holder, use --url, or run this in a terminal without --hold and --yes.";

const OTHER_TOKENS = {
  holder: "the current holder's token",
  force_expired: "the token of an earlier force-expire",
  other: "another token",
} as const;

/** The fields of the request that limit it to some keys. */
export function readScope({ "old-keys-only": isOld, "only-nodes": names }: Values): {
  readonly oldKeysOnly?: true;
  readonly nodes?: string[];
} {
  const nodes = typeof names === "string" ? names.split(",").map((name) => name.trim()) : undefined;
  if (nodes?.includes("")) throw new UsageError("--only-nodes takes node names with commas between them, such as b,c.");
  return { ...(isOld === true && { oldKeysOnly: true }), ...(nodes && { nodes }) };
}

function toWords({ resource, fingerprint }: Pick<Removal, "resource" | "fingerprint">): CommandWord[] {
  return ["force-expire", lockWord(resource), "--holder", fingerprint];
}

/** The command that previews a force-expire on some nodes. */
function formatNodesPreview(target: Parameters<typeof toWords>[0], nodes: readonly string[], session: Session): string {
  return session.formatCommand([...toWords(target), ["--only-nodes", nodes.join(",")], "--dry-run"]);
}

/** Names the old keys and each token that a preview leaves alone, with the command that previews their removal instead. */
export function noteOtherKeys(removal: Removal, { situation, nodes }: Answer, session: Session, output: Output): void {
  const { verb, resource, values } = removal;
  const { oldKeys = [], otherTokens = [] } = situation ?? {};
  const hasNewerKeys = nodes.some(({ node, result }) => result === "deleted" && !oldKeys.includes(node));
  if (oldKeys.length > 0 && hasNewerKeys) {
    const command = session.formatCommand([...toWords(removal), "--old-keys-only", "--dry-run"]);
    output.note(`An earlier force-expire missed only ${plain(joinWithAnd(oldKeys))}. To finish it instead: ${command}`);
  }
  for (const { fingerprint, nodes: places, role } of otherTokens) {
    output.note(plain(`This leaves ${OTHER_TOKENS[role]}, ${fingerprint}, on ${joinWithAnd(places)}.`));
    if (values["old-keys-only"] === true && role === "holder") continue;
    const words: CommandWord[] =
      role === "force_expired"
        ? [...toWords({ resource, fingerprint }), "--old-keys-only"]
        : [verb, lockWord(resource), "--holder", fingerprint];
    output.note(`To preview its removal instead: ${session.formatCommand([...words, "--dry-run"])}`);
  }
}

/** What follows a partial result. It is never the same command again, since a waiter may have the lock by then. */
export function explainPartial(removal: Removal, { nodes }: Answer, session: Session): string[] {
  const { verb, values } = removal;
  const missed = nodes.flatMap(({ node, result, isKept, isSpared }) =>
    result === "unreachable" && !isKept && !isSpared ? node : [],
  );
  const kept = nodes.flatMap(({ node, isKept }) => (isKept ? node : []));
  const lines = describeRefusals(nodes).map(plain);
  if (verb === "revoke" || missed.length + kept.length === 0)
    return [...lines, "The lock was not changed on every node. Check it with show."];
  if (missed.length > 0) {
    const unattended = values.yes === true ? ["--yes"] : [];
    const words: CommandWord[] = [
      ...toWords(removal),
      "--old-keys-only",
      ["--reason", String(values.reason)],
      ...unattended,
    ];
    const when = missed.length === 1 ? "that node accepts" : "those nodes accept";
    lines.push(
      plain(`The lock may remain on ${missed.join(", ")}. When ${when} changes again, finish the force-expire:`),
      `  ${session.formatCommand(words)}`,
    );
  }
  if (kept.length > 0) lines.push(describeUnclearKeys(kept), `  ${formatNodesPreview(removal, kept, session)}`);
  return lines;
}

function describeUnclearKeys(nodes: readonly string[]): string {
  return plain(`The key on ${nodes.join(", ")} has the same value, but may be a new holder's. To preview its removal:`);
}

/** Adds a command to the refusal of `--old-keys-only`, if a missed node has the value. Other errors stay as they are. */
export function suggestUnclearKeys(removal: Removal, error: unknown, session: Session): unknown {
  if (!AppError.is(error)) return error;
  const { unclearNodes = [] } = (error.details ?? {}) as { readonly unclearNodes?: readonly string[] };
  if (unclearNodes.length === 0) return error;
  const message = `${error.message} To preview its removal: ${formatNodesPreview(removal, unclearNodes, session)}`;
  return new AppError(error.code, message, { details: error.details });
}

/** What a refused request lacks, such as `active_holder`; undefined for other errors. */
export function findDoubt(error: unknown): string | undefined {
  return AppError.is(error) ? Object(error.details).doubt : undefined;
}

/** Adds the next command to the refusal of an unattended removal. Without a preview, that is the dry run. */
export function suggestNextCommand(removal: Removal, error: unknown, session: Session): unknown {
  const { verb, resource, fingerprint, values } = removal;
  const doubt = findDoubt(error);
  if (!AppError.is(error) || (doubt !== "no_preview" && doubt !== "active_holder")) return error;
  const change: Values = doubt === "no_preview" ? { "dry-run": true, yes: false, reason: false } : { expiry: "any" };
  const names = ["hold", "only-nodes", "expiry", "is-lock", "reason", "exact", "emergency", "yes", "dry-run"];
  const words = names.flatMap((name): CommandWord[] => {
    const value = change[name] ?? values[name];
    return typeof value === "string" ? [[`--${name}`, value]] : value ? [`--${name}`] : [];
  });
  const command = session.formatCommand([verb, lockWord(resource), "--holder", fingerprint, ...words]);
  const isUnseen = Object(error.details).activeHolder?.reason === "unseen" && session.direct !== null;
  const otherwise = isUnseen ? `${WITH_WATCH} Otherwise, if` : "If";
  const lead = doubt === "no_preview" ? "Run" : `${otherwise} the holder's work has stopped, run`;
  return new AppError(error.code, `${error.message} ${lead}: ${command}`, { details: error.details });
}

/** The lines of `why` with the commands for the keys on nodes that a force-expire missed. */
export async function describeFinishCommands(lock: LockDetail, session: Session): Promise<string[]> {
  const { resource, missedKeys, unclearKeys } = lock;
  if ((missedKeys ?? unclearKeys) === undefined) return [];
  if ((await findChangeRefusal(session, "POST /locks/{id}/force-expire", [resource])) !== null) return [];
  const lines: string[] = [];
  if (missedKeys !== undefined) {
    const words = [...toWords({ resource, ...missedKeys }), "--old-keys-only"];
    lines.push(
      "To delete only the keys that a force-expire missed:",
      `  ${session.formatCommand([...words, ["--reason", "finishing a force-expire"]])}`,
    );
  }
  if (unclearKeys !== undefined) {
    const command = formatNodesPreview({ resource, ...unclearKeys }, unclearKeys.nodes, session);
    lines.push(describeUnclearKeys(unclearKeys.nodes), `  ${command}`);
  }
  return lines;
}
