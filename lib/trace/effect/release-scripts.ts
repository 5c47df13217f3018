// Learns which scripts release a lock. A release that does not match only reads the key, as a check of ownership does,
// so the script's text or its other runs must tell them apart.

import { setBounded } from "@/lib/engine/core";
import { type Call, copyText, unescapeBytes } from "../parse/calls";
import { hasEffect, hashScript, type KeyUse, shorten } from "../parse/key-uses";

const SCRIPTS_MAX = 1000;
const DELETES = /call\s{0,20}\(\s{0,20}["'](?:del|unlink)["']/i;
const STORES = /["'](?:[mp]?set(?:nx|ex)?|getset|hm?set(?:nx)?|[sz]add|h?incr(?:by)?)["']/i;

export class ReleaseScripts {
  /** By ID: whether the script deletes, and never stores a value. One that does both may be an acquire. */
  readonly #isRelease = new Map<string, boolean>();

  /** @param uses of this call, on any key */
  learn({ name, args: [first = "", second = ""] }: Call, uses: readonly KeyUse[]): void {
    if (name === "script" && first.toLowerCase() === "load") this.#readText(hashScript(second), second);
    const id = uses[0]?.script?.id;
    if (id === undefined) return;
    if (name === "eval") this.#readText(id, first);
    if (uses.some((use) => hasEffect(use, "create", "write", "join"))) this.#set(id, false);
    else if (!this.#isRelease.has(id) && uses.some((use) => hasEffect(use, "compare") && hasEffect(use, "delete")))
      this.#set(id, true);
  }

  has({ script }: KeyUse): boolean {
    return script !== null && this.#isRelease.get(script.id) === true;
  }

  #readText(id: string, printed: string): void {
    if (this.#isRelease.has(id)) return;
    const text = unescapeBytes(printed).replace(/--.*/g, "");
    this.#set(id, DELETES.test(text) && !STORES.test(text));
  }

  #set(id: string, isRelease: boolean): void {
    if (this.#isRelease.get(id) !== isRelease)
      setBounded(this.#isRelease, copyText(shorten(id)), isRelease, SCRIPTS_MAX);
  }
}
