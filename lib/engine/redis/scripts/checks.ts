// A holder's check as the input of `lua/check.lua` or `lua/reclaim.lua`, and their replies.

import { type CheckedLock, type ExtendVote, KEYS_PER_CHECK } from "@/lib/engine/core";
import type { Reply } from "../connection/connection";
import { keyArgument } from "../connection/key-bytes";
import { counterKey, FENCE_KEY, queueKeys } from "./keys";
import type { ScriptInput } from "./script";
import { tokenArgument, VERB } from "./verbs";
import type { Judgement } from "./votes";

/** Splits the locks into the calls of one check. A script has to stay on one shard, and to be short. */
export function splitCheck(
  locks: readonly CheckedLock[],
  isSingleServer: boolean,
): readonly (readonly CheckedLock[])[] {
  const calls: CheckedLock[][] = [];
  let keys = Number.POSITIVE_INFINITY;
  for (const lock of locks) {
    keys += lock.resources.length;
    if (keys > KEYS_PER_CHECK || !isSingleServer) {
      calls.push([]);
      keys = lock.resources.length;
    }
    calls.at(-1)?.push(lock);
  }
  return calls;
}

export function checkInput(locks: readonly CheckedLock[], guard: ScriptInput): ScriptInput {
  return {
    keys: [...locks.flatMap(({ resources }) => resources.map(keyArgument)), ...guard.keys],
    args: [3 + guard.args.length, 0, ...guard.args, ...locks.flatMap((lock) => [lock.token, lock.resources.length])],
  };
}

/** @param isUnnoticed see `NodeAutoGuard.mayHaveUnnoticedRestart` */
export function reclaimInput(locks: readonly CheckedLock[], guard: ScriptInput, isUnnoticed: boolean): ScriptInput {
  const keys = locks.flatMap(({ resources }) => [
    ...resources.map(keyArgument),
    ...resources.flatMap((resource) => queueKeys(resource).slice(1)),
    ...resources.map(counterKey),
  ]);
  const args = locks.flatMap(({ token, resources, reclaim }) => [
    tokenArgument({ token, replaces: reclaim?.replaced }),
    resources.length,
    reclaim?.ttlMs ?? 1,
    Number(reclaim?.mayWrite),
    reclaim?.fence ?? 0,
  ]);
  return {
    keys: [...keys, FENCE_KEY, ...guard.keys],
    args: [3 + guard.args.length, Number(isUnnoticed), ...guard.args, ...args],
  };
}

/** One answer per lock. A reply that is not a list of answers holds for all of them. */
export function readCheck(
  reply: Reply,
  locks: readonly CheckedLock[],
  judge: (reply: Reply, resources: readonly string[]) => Judgement,
): readonly ExtendVote[] {
  const answers: unknown = reply.kind === "answer" && Array.isArray(reply.value) ? reply.value[0] : null;
  if (!Array.isArray(answers)) return Array(locks.length).fill(VERB.extend.voteOf(judge(reply, [])));
  return locks.map(({ resources }, index) =>
    VERB.extend.voteOf(judge({ kind: "answer", value: answers[index] }, resources)),
  );
}
