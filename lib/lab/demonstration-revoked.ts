import * as z from "zod";
import type { AuditEntry } from "@/lib/contract";
import { asToken } from "@/lib/engine/core";
import { fingerprintOfBytes } from "@/lib/engine/redis";
import type { Master } from "@/lib/masters";

const revokeSchema = z.object({
  resource: z.string(),
  /** Of the token that was revoked. */
  fingerprint: z.string(),
  /** Fingerprint of the value that replaced it. */
  replacement: z.string(),
  client: z.object({ name: z.string(), pid: z.number() }).optional(),
});
type Revoke = z.infer<typeof revokeSchema>;

const detailsSchema = z.looseObject({ items: z.array(z.unknown()).optional() });

/** The revokes in audit entries of single and bulk actions. */
export function parseRevokes(entries: readonly AuditEntry[]): Revoke[] {
  return entries
    .flatMap(({ target, details }) => {
      const fields = detailsSchema.safeParse(details).data;
      return fields?.items ?? [{ ...fields, resource: target }];
    })
    .flatMap((item: unknown) => revokeSchema.safeParse(item).data ?? []);
}

/** Deletes the value that a revoke wrote, and no other. A node that is stopped gets the request when it returns. */
export async function removeRevoked(masters: readonly Master[], { resource, replacement }: Revoke): Promise<void> {
  const removeFound = async (reader: Master): Promise<void> => {
    const answer = await reader.read([resource]);
    const [key] = answer.kind === "readings" ? answer.readings : [];
    if (!key?.value || fingerprintOfBytes(key.value) !== replacement) return;
    const request = { resources: [resource], token: asToken(key.value), keepTryingForMs: key.remainingMs ?? 0 };
    await Promise.all(masters.map((master) => master.release(request)));
  };
  // Each node is read by itself, so that a paused one does not delay the others.
  await Promise.all(masters.map(removeFound));
}
