// Keeps what each command did to the traced key on one node, for the join of all nodes. It takes the effects that the
// model has inferred. Times are milliseconds since the start of this node's trace.

import { hasEffect, isOwnAction, isWrite } from "../parse/key-uses";
import type { InferredCommand } from "./command-effect";
import type { CommandRow } from "./command-rows";
import type { ReplayedHold } from "./key-model";

/** Later commands are only counted. Each takes about 500 bytes. */
const COMMANDS_MAX = 10_000;
/** Only this many keep their arguments. */
const ROWS_MAX = 1000;

/** `unclear` is a script that compared the key and changed nothing: an attempt, an extension or a release. */
export type CommandRole = "attempt" | "extension" | "release" | "write" | "unclear";

export interface LockCommand {
  readonly at: number;
  readonly address: string;
  readonly role: CommandRole;
  /** The command's name, which is the label of a `write`. */
  readonly name: string;
  readonly isDone: boolean;
  /** The value that it wrote or found as its own, or else the arguments that may be its token. They are secret. */
  readonly values: readonly string[];
  readonly ttlMs: number | undefined;
  /** A script's ID and its first command on the key. One script of this engine has several roles. */
  readonly script: { readonly id: string; readonly hasTtl: boolean } | null;
  /** The key that it wrote, changed or was refused by. The model updates its end later. */
  readonly key: ReplayedHold | undefined;
  readonly row: Pick<CommandRow, "sent" | "effect"> | null;
}

export class LockCommands {
  readonly list: LockCommand[] = [];
  omitted = 0;
  /** The key before the first command, with its secret value. `expiresAt` is unknown if it may have gone before MONITOR started. */
  start: {
    readonly key: ReplayedHold;
    readonly value: string | undefined;
    readonly expiresAt: number | undefined;
  } | null = null;

  add(command: InferredCommand): void {
    const role = findRole(command);
    if (role === null) return;
    if (this.list.length >= COMMANDS_MAX) {
      this.omitted += 1;
      return;
    }
    const { use, sent, effect, steps, held, value } = command;
    const isDone = DONE.includes(effect?.kind) || (effect === null && role === "write");
    const written = use.effects.find((each) => ["create", "join", "write"].includes(each.kind) && each.value);
    const compared = use.effects.flatMap(({ only }) => (typeof only === "string" ? only : []));
    const isChecked = steps.some((step) => step.isChecked);
    const own = (role === "attempt" ? written?.value : undefined) ?? (isDone && isChecked ? value : undefined);
    this.list.push({
      at: use.at,
      address: use.address,
      role,
      name: isOwnAction(use) ? "removal" : sent.name,
      isDone,
      values: own === undefined ? [...compared, ...(use.script?.tokens ?? [])] : [own],
      ttlMs: use.effects.findLast(({ ttlMs }) => ttlMs !== undefined)?.ttlMs,
      script: use.script && { id: `${use.script.id} ${sent.inner[0]?.name}`, hasTtl: use.script.hasTtl },
      key: steps.findLast(({ kind }) => kind === "acquired" || kind === "refused")?.hold ?? held,
      row: this.list.length < ROWS_MAX ? { sent, effect } : null,
    });
  }
}

const DONE: readonly unknown[] = [
  "acquired",
  "renewed",
  "reentered",
  "deleted",
  "created",
  "overwrote",
  "set_ttl",
  "removed_ttl",
  "shortened_ttl",
];

/** Null for a read. */
function findRole({ use, effect, isRelease }: InferredCommand): CommandRole | null {
  const kind = effect?.kind;
  if (isOwnAction(use)) return "write";
  if (kind === "released_entry") return null;
  if (kind === "deleted" || isRelease || use.script?.isUnlock) return "release";
  if (kind === "acquired") return "attempt";
  if (kind === "renewed" || kind === "reentered" || (kind === "shortened_ttl" && use.script)) return "extension";
  if (use.effects.some((each) => each.kind === "update" && typeof each.only === "string")) return "extension";
  const writes = use.effects.some(isWrite);
  if (hasEffect(use, "create") || (use.script?.hasTtl && !writes && hasEffect(use, "probe"))) return "attempt";
  if (writes) return hasEffect(use, "delete") ? "release" : "write";
  return use.script !== null && hasEffect(use, "compare") ? "unclear" : null;
}
