// What a trace of one key has beyond a trace of all keys: the list of commands, and the mistakes that only it shows.

import { isInvalid, type KeyUse } from "../parse/key-uses";
import type { SentCall } from "../parse/sent-call";
import { inferEffect } from "./command-effect";
import { CommandRows } from "./command-rows";
import type { Change } from "./key-model";
import { LockCommands } from "./lock-commands";
import { MismatchedReleaseFinder } from "./mistakes/mismatched-releases";
import { UnconditionalWriteFinder } from "./mistakes/unconditional-writes";
import { ReleaseScripts } from "./release-scripts";

export class CommandLog {
  readonly rows = new CommandRows();
  readonly lockCommands = new LockCommands();
  readonly releaseScripts: ReleaseScripts;
  readonly writes = new UnconditionalWriteFinder();
  readonly releases = new MismatchedReleaseFinder();

  constructor(releaseScripts: ReleaseScripts = new ReleaseScripts()) {
    this.releaseScripts = releaseScripts;
  }

  /** @param change undefined for a script that did not run */
  add(use: KeyUse, sent: SentCall, change: Change | undefined): void {
    if (change === undefined || isInvalid(use)) {
      this.rows.add({ use, sent, effect: isInvalid(use) ? { kind: "invalid" } : null, value: undefined });
      return;
    }
    const isRelease =
      this.releaseScripts.has(use) ||
      use.effects.some(({ kind, only }) => kind === "delete" && typeof only === "string");
    const listed = Object.assign(change, { sent, isRelease });
    const command = Object.assign(listed, { effect: inferEffect(listed) });
    this.rows.add(command);
    this.lockCommands.add(command);
    this.writes.add(command);
    this.releases.add(command);
  }
}
