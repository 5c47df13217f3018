// Keeps what each command did to the traced key on one node, for the join of all nodes. It takes the effects that the
// model has inferred. Times are milliseconds since the start of this node's trace.

import { setBounded } from "@/lib/engine/core";
import { hasEffect, isOwnAction, isWrite, mayBeToken } from "../parse/key-uses";
import type { InferredCommand } from "./command-effect";
import type { CommandRow } from "./command-rows";
import type { ReplayedHold } from "./key-model";
import { isReleasedByWorker } from "./library-releases";
import { toHost } from "./same-holder";

/** Later commands are only counted. */
const COMMANDS_MAX = 10_000;
export const COMMAND_BYTES = 500;
/** A release can follow from a read for this long. */
const READ_MS_MAX = 500;
const SENDERS_MAX = 1000;
/** Only this many keep their arguments. */
const ROWS_MAX = 1000;

/** `unclear` is a script that compared the key and changed nothing: an attempt, an extension or a release. */
export type CommandRole = "attempt" | "extension" | "release" | "write" | "unclear" | "read";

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
  readonly script: { readonly id: string; readonly hasTtl: boolean; readonly stores: boolean } | null;
  /** Its script read its own token in the key, and kept no count of entries. Only its reply tells what that meant. */
  findsOwnToken: boolean;
  /** The key that it wrote, changed or was refused by. The model updates its end later. */
  readonly key: ReplayedHold | undefined;
  /** It stores a value whatever the key has, as SET without NX does. `replaced` is the key that was there. */
  readonly isBlind: boolean;
  readonly replaced: ReplayedHold | undefined;
  /** Its connection had read the value. With `followsRead`, any connection of its host had. */
  readonly isChecked: boolean;
  readonly followsRead: boolean;
  /** It deletes the lock of a queued job, as any worker may. */
  readonly isByWorkers: boolean;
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

  /** By host: when it last read the key. */
  readonly #readAt = new Map<string, number>();
  /** The connections that watch the key, and so write it only if it is unchanged. */
  readonly #watchers = new Map<string, true>();
  /** By connection: the key that it last read, after a hold had expired. Other reads are not kept. */
  readonly #readKeys = new Map<string, ReplayedHold | undefined>();
  /** The scripts that compared a key whose value is unknown, as one from before the trace in another database is. */
  readonly #comparedUnknown: LockCommand[] = [];
  #hasExpired = false;

  add(command: InferredCommand): void {
    const { use, sent, effect, steps, held, after, value } = command;
    const { address, at } = use;
    this.#hasExpired ||= (this.list.at(-1)?.key ?? this.start?.key)?.isDeleted === false && held === undefined;
    if (sent.name === "WATCH") setBounded(this.#watchers, address, true, SENDERS_MAX);
    const write = use.script === null ? use.effects.find(({ kind, isSwap }) => kind === "write" && !isSwap) : undefined;
    const isWatched = use.effects.some(isWrite) && this.#watchers.delete(address);
    const isBlind = write !== undefined && !isWatched;
    const role = isBlind ? "write" : findRole(command);
    if (isBlind) this.#readAt.delete(toHost(address));
    if (role === "read") setBounded(this.#readAt, toHost(address), at, SENDERS_MAX);
    if (role === null || (role === "read" && (!this.#hasExpired || this.#readKeys.get(address) === after))) return;
    if (role === "read") setBounded(this.#readKeys, address, after, SENDERS_MAX);
    if (this.list.length >= COMMANDS_MAX) {
      this.omitted += 1;
      return;
    }
    const isDone = DONE.includes(effect?.kind) || (effect === null && role === "write");
    // A read/write lock stores its mode before its holder.
    const stored = use.effects.filter((each) => ["create", "join", "write"].includes(each.kind) && each.value);
    const written = stored.find((each) => mayBeToken(each.value ?? "")) ?? stored[0];
    const compared = use.effects.flatMap(({ only }) => (typeof only === "string" ? only : []));
    const isChecked = steps.some((step) => step.isChecked);
    // The value that a plain DEL found need not be its client's.
    const isPlainDelete = use.script === null && compared.length === 0 && hasEffect(use, "delete");
    // The model may be wrong about the value that a script with another token has found.
    const tokens = use.script?.tokens ?? [];
    const isOwn = tokens.length === 0 || tokens.some((each) => value?.includes(each) || each.includes(value ?? ""));
    const found = isDone && isChecked && !isPlainDelete && isOwn ? value : undefined;
    const own = (role === "attempt" || isBlind ? written?.value : undefined) ?? found;
    const isComparing = hasEffect(use, "compare") && !use.effects.some(({ entries }) => entries);
    const added: LockCommand = {
      at,
      address,
      role,
      name: isOwnAction(use) ? "removal" : sent.name,
      isDone,
      values: own === undefined ? [...compared, ...tokens] : [own],
      ttlMs: use.effects.findLast(({ ttlMs }) => ttlMs !== undefined)?.ttlMs,
      script: use.script && {
        id: `${use.script.id} ${sent.inner[0]?.name}`,
        hasTtl: use.script.hasTtl,
        stores: written !== undefined,
      },
      findsOwnToken: isComparing && tokens.includes(value ?? ""),
      key: isBlind ? after : (steps.findLast(({ kind }) => kind === "acquired" || kind === "refused")?.hold ?? held),
      isBlind,
      replaced: isBlind ? held : undefined,
      isChecked,
      followsRead: at - (this.#readAt.get(toHost(address)) ?? -READ_MS_MAX) < READ_MS_MAX,
      isByWorkers: isPlainDelete && isReleasedByWorker(use.key, value),
      row: this.list.length < ROWS_MAX ? { sent, effect } : null,
    };
    this.list.push(added);
    if (!isComparing || held?.values.size !== 0 || tokens.length !== 1) return;
    if (!isDone) this.#comparedUnknown.push(added);
    else if (isChecked) this.#learnValue(held, tokens[0] ?? "");
  }

  /** A release or renewal has shown the key's value, so earlier scripts with that token had found their own. */
  #learnValue(key: ReplayedHold, value: string): void {
    for (const earlier of this.#comparedUnknown.splice(0))
      if (earlier.key === key && earlier.values.includes(value)) earlier.findsOwnToken = true;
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

/** Null for a command that neither reads the holder nor changes the key. */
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
  if (!hasEffect(use, "compare")) return null;
  return use.script === null ? "read" : "unclear";
}
