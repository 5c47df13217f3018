// The latest advice of a running console, for commands that read the masters only once. One row per cluster.

import * as z from "zod";
import { type Advice, adviceSchema, type LockState } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { MAX_AGE_MS } from "./current-problems";

const rowSchema = z.object({
  at: z.number(),
  locks: z.array(z.object({ state: z.string(), advice: adviceSchema })),
});

/** Replaces the cluster's stored advice. @throws WriteFailure */
export async function writeCurrentAdvice(
  store: Store,
  at: number,
  advised: readonly { readonly lock: LockState; readonly advice: Advice }[],
): Promise<void> {
  const value = JSON.stringify({
    at,
    locks: advised.map(({ lock, advice }) => ({ state: encodeState(lock), advice })),
  });
  await store.write(async (transaction) => {
    await transaction
      .insertInto("store_values")
      .values({ name: rowName(store), value })
      .onConflict((conflict) => conflict.column("name").doUpdateSet({ value }))
      .execute();
  });
}

/** @returns null unless the advice is recent and was given for the lock in this state */
export async function readCurrentAdvice(store: Store, lock: LockState, now: number): Promise<Advice | null> {
  const row = await store.database
    .selectFrom("store_values")
    .select("value")
    .where("name", "=", rowName(store))
    .executeTakeFirst();
  if (row === undefined) return null;
  const { at, locks } = rowSchema.parse(JSON.parse(row.value));
  if (Math.abs(now - at) > MAX_AGE_MS) return null;
  const state = encodeState(lock);
  return locks.find((stored) => stored.state === state)?.advice ?? null;
}

function rowName({ owner }: Store): string {
  return `advice ${owner.cluster}`;
}

/** The facts behind advice that one reading can confirm. */
function encodeState({ resource, holder, verdict, revoked, noExpiry }: LockState): string {
  return JSON.stringify([
    resource,
    holder?.fingerprint,
    holder?.client?.id,
    holder?.client?.status,
    verdict,
    revoked,
    noExpiry,
  ]);
}
