import type { Reply } from "./reply";

/** Error messages of Redis and Valkey for a missing permission, for a command, for a key, and within a script. */
const DENIED = /NOPERM|can't run this command|No permissions/i;

/** Whether an error message of the server means a missing permission. */
export function isDenied(message: string): boolean {
  return DENIED.test(message);
}

/** Whether a sharded server has refused a script, before running it, because its keys are in several hash slots. */
export function isCrossSlot(message: string): boolean {
  return /CROSSSLOT|same (hash )?slot/i.test(message);
}

/** Whether the user has the permissions for a vote, by the reply to the last one. */
export class Denial {
  #words: string | null = null;

  /** The error message of the server; null when the last vote had the permissions. */
  get words(): string | null {
    return this.#words;
  }

  /** @param reply to a vote */
  note(reply: Reply): void {
    if (reply.kind === "answer") this.#words = null;
    else if (reply.kind === "error" && isDenied(reply.reason)) this.#words = reply.reason;
  }
}
