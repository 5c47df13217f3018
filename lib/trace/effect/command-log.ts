// The commands on one key: for the join, and in a trace of that key alone also as rows.

import { isInvalid, type KeyUse } from "../parse/key-uses";
import type { SentCall } from "../parse/sent-call";
import { inferEffect } from "./command-effect";
import { CommandRows } from "./command-rows";
import type { Change } from "./key-model";
import { COMMAND_BYTES, LockCommands } from "./lock-commands";
import { MismatchedReleaseFinder } from "./mismatched-releases";
import type { ReleaseScripts } from "./release-scripts";

export class CommandLog {
  readonly rows = new CommandRows();
  readonly lockCommands = new LockCommands();
  readonly releaseScripts: ReleaseScripts;
  readonly releases = new MismatchedReleaseFinder();
  readonly #hasRows: boolean;

  /** @param hasRows false if the calls lack their arguments */
  constructor(releaseScripts: ReleaseScripts, hasRows = true) {
    this.releaseScripts = releaseScripts;
    this.#hasRows = hasRows;
  }

  /** An estimate of its memory. */
  get bytes(): number {
    return this.rows.bytes + COMMAND_BYTES * this.lockCommands.list.length;
  }

  /** @param change undefined for a script that did not run */
  add(use: KeyUse, sent: SentCall, change: Change | undefined): void {
    if (change === undefined || isInvalid(use)) {
      if (this.#hasRows)
        this.rows.add({ use, sent, effect: isInvalid(use) ? { kind: "invalid" } : null, value: undefined });
      return;
    }
    const isRelease =
      this.releaseScripts.has(use) ||
      use.effects.some(({ kind, only }) => kind === "delete" && typeof only === "string");
    const listed = Object.assign(change, { sent, isRelease });
    const command = Object.assign(listed, { effect: inferEffect(listed) });
    this.lockCommands.add(command);
    if (!this.#hasRows) return;
    this.rows.add(command);
    this.releases.add(command);
  }
}
