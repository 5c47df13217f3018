// Counts the commands on all other keys during the trace of one key, to explain a trace that sees none on its own.

import { type Call, copyText, isScript } from "../parse/calls";
import { findRoles } from "../parse/command-syntax";
import { withoutGuard } from "../parse/guard-markers";

const NAMES_MAX = 200;
const NAME_LENGTH_MAX = 1000;

export class OtherKeys {
  /** The number of commands and scripts that named a key. */
  commands = 0;
  /** That number for each name that contains the traced one, in any letter case. Names are as MONITOR prints them. */
  readonly similar = new Map<string, number>();
  readonly #part: string;

  constructor(tracedKey: string) {
    this.#part = tracedKey.toLowerCase();
  }

  add(call: Call): void {
    const keys = new Set(listKeys(withoutGuard(call)));
    if (keys.size > 0) this.commands += 1;
    for (const key of keys) {
      if (key.length > NAME_LENGTH_MAX || !key.toLowerCase().includes(this.#part)) continue;
      const count = this.similar.get(key);
      if (count !== undefined) this.similar.set(key, count + 1);
      else if (this.similar.size < NAMES_MAX) this.similar.set(copyText(key), 1);
    }
  }
}

/** Only arguments that a known syntax identifies as keys. Any other may be a secret. */
function listKeys(call: Call): string[] {
  const [, keyCount, ...rest] = call.args;
  const declared = isScript(call) ? rest.slice(0, Math.max(0, Number(keyCount))) : [];
  const used = [call, ...call.inner].flatMap((command) => {
    const roles = findRoles(command);
    return command.args.filter((_, index) => roles?.[index] === "key");
  });
  return [...declared, ...used];
}
