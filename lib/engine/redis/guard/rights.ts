import type { Reply, Send } from "../connection/connection";
import { DRY_RUN } from "../lua/scripts.generated";
import { runScript } from "../scripts/script";
import type { Guard } from "./guard";

/** The rights are tried again with every 20th probe, since they can change while a connection is open. */
const PROBES_PER_CHECK = 20;

/** Whether a script can ask what its user may run, so that the check takes two commands instead of 25. */
export function canAskForRights(version: string | null): boolean {
  return version !== null && (version.startsWith("valkey") || Number.parseInt(version, 10) >= 7);
}

/** The permissions of the user on one node. */
export class Rights {
  #missing: string | null = null;
  #lacksScripts = false;
  #fairGrants: readonly string[] = [];
  #probes = 0;
  #unavailable: readonly string[] = [];
  readonly #guard: Pick<Guard, "isFull" | "isReadOnly">;

  constructor(guard: Pick<Guard, "isFull" | "isReadOnly">) {
    this.#guard = guard;
  }

  /** Commands that the lock scripts cannot run. */
  get unavailable(): readonly string[] {
    return this.#unavailable;
  }

  /** What is missing for a vote, with the next step for the operator; null when nothing is known to be missing. */
  get missing(): string | null {
    return this.#missing;
  }

  /** `missing`, if the user can run no script at all. */
  get missingForScripts(): string | null {
    return this.#lacksScripts ? this.#missing : null;
  }

  /** Why a script cannot run DEL, with the next step. A vote needs DEL only with the full guard. */
  get missingForDel(): string | null {
    return this.#unavailable.includes("del")
      ? "a script cannot run DEL: grant +del, or remove its rename-command"
      : null;
  }

  /** What is missing for a fair lock, a sentence with the next step; null when nothing is known to be missing. */
  get missingForFair(): string | null {
    if (this.#fairGrants.length === 0) return null;
    const isOnlyPublishing = this.#fairGrants.every((grant) => grant === "+publish" || grant.startsWith("&"));
    const what = isOnlyPublishing
      ? "Cannot publish fair lock handovers, so waiters are delayed"
      : "Fair lock queues are unavailable; other locks work";
    return `${what}: for fair locks grant its user ${this.#fairGrants.join(" ")}.`;
  }

  async check(send: Send): Promise<void> {
    if (this.#guard.isReadOnly) return;
    const { missing, fairGrants, unavailable } = await missingRights(send, this.#guard.isFull);
    // EVAL may be permitted where EVALSHA is not, and some removals need no more.
    this.#lacksScripts = missing !== null && !unavailable && (await send("EVAL", "return 1", 0)).kind === "error";
    this.#unavailable = unavailable ?? [];
    this.#missing = missing;
    this.#fairGrants = fairGrants;
  }

  /** @param isRoutine if not, a preview of a removal may be asking whether the rights have been granted since */
  async checkSometimes(send: Send, isRoutine: boolean): Promise<void> {
    this.#probes += 1;
    const isAsked = !isRoutine && (this.missingForScripts ?? this.missingForDel) !== null;
    if (isAsked || this.#probes % PROBES_PER_CHECK === 0) await this.check(send);
  }
}

interface Missing {
  /** Absent if the script did not run. */
  readonly unavailable?: readonly string[];
  readonly missing: string | null;
  readonly fairGrants: readonly string[];
}

/** Null where nothing is missing, or the check had no reply. */
async function missingRights(send: Send, isGuarded: boolean): Promise<Missing> {
  // By EVALSHA, as votes are, since it may be refused where EVAL is not. The script is loaded in the same write, which saves a round trip.
  void send("SCRIPT", "LOAD", DRY_RUN.source);
  const reply: Reply = await runScript(send, DRY_RUN, { keys: [], args: [] });
  if (reply.kind !== "answer")
    return { missing: reply.kind === "error" ? withoutScripts(reply.reason) : null, fairGrants: [] };
  const [denied = [], grants, unknown = []] = (Array.isArray(reply.value) ? reply.value : []).map(wordsOf);
  // Without the full guard, SET is enough to grant a lock.
  const isRequired = (name: string): boolean => isGuarded || name === "set";
  return {
    missing: unknownCommands(unknown.filter(isRequired)) ?? deniedCommands(denied.filter(isRequired)),
    unavailable: [...denied, ...unknown],
    fairGrants: [...new Set(grants)],
  };
}

function unknownCommands(names: readonly string[] = []): string | null {
  if (names.length === 0) return null;
  return `the server does not support ${names.join(", ")}: remove its rename-command, or use another master`;
}

function deniedCommands(names: readonly string[] = []): string | null {
  if (names.length === 0) return null;
  return `no permission to run ${names.join(", ")} in a script: grant ${names.map((name) => `+${name}`).join(" ")}`;
}

function withoutScripts(words: string): string | null {
  if (/NOPERM/.test(words)) return `no permission to run scripts (${words}): grant +eval +evalsha +script|load`;
  if (/script.* disabled/i.test(words))
    return `scripts are disabled (${words}), so locks can be read but not changed: enable them, in Garnet with --lua`;
  if (!/unknown command/.test(words)) return null;
  return `scripts are unavailable (${words}): use a Redis server without a proxy or a renamed EVAL`;
}

function wordsOf(list: unknown): readonly string[] {
  return Array.isArray(list) ? list.map(String) : [];
}
