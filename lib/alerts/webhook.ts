import { createHash } from "node:crypto";
import type { AlertCause } from "@/lib/contract";
import type { FORMS } from "./forms";

/** One entry of `REDLOCK_ALERTS`. */
export interface Webhook {
  /** A secret. */
  readonly url: string;
  /** Secrets, by lower-case name. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Added to the labels of the form `alertmanager`. */
  readonly labels?: Readonly<Record<string, string>>;
  readonly form: keyof typeof FORMS;
  readonly causes: readonly AlertCause[];
  /** How long a problem must last, milliseconds. */
  readonly afterMs: number;
  /** As it may be shown. */
  readonly name: string;
}

/** Webhooks by ids that do not show their addresses, and are the same after a restart. One address can have several entries. */
export function webhooksById(webhooks: readonly Webhook[]): ReadonlyMap<string, Webhook> {
  const byId = new Map<string, Webhook>();
  for (const webhook of webhooks) {
    const id = createHash("sha256").update(webhook.url).digest("hex").slice(0, 12);
    const same = [...byId.values()].filter(({ url }) => url === webhook.url).length;
    byId.set(same === 0 ? id : `${id}-${same + 1}`, webhook);
  }
  return byId;
}
