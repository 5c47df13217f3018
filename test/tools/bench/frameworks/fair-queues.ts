// A killed waiter blocks Redisson's fair lock for five minutes, so no job could take the next fault.

import type { Redis } from "ioredis";
import type { TestServer } from "../../../support/servers/redis-server";
import { sleep } from "../support/bench";
import type { Bench } from "./bench";

const POLL_MS = 1000;

export async function removeDeadWaitersDuring<Result>(bench: Bench, work: Promise<Result>): Promise<Result> {
  const { client } = bench.servers[0] as TestServer;
  let isDone = false;
  const remove = async (): Promise<void> => {
    for (; !isDone; await sleep(POLL_MS))
      await Promise.all([...bench.observer.listed.keys()].map((key) => removeDeadWaiters(client, key)));
  };
  const done = work.finally(() => {
    isDone = true;
  });
  return (await Promise.all([done, remove()]))[0];
}

async function removeDeadWaiters(client: Redis, key: string): Promise<void> {
  const [queue, channel] = [`redisson_lock_queue:{${key}}`, `redisson_lock__channel:{${key}}`];
  const isDead = async (waiter: string): Promise<boolean> =>
    (await client.pubsub("NUMSUB", `${channel}:${waiter}`))[1] === 0;
  for (const waiter of await client.lrange(queue, 0, -1)) {
    if (!(await isDead(waiter))) continue;
    // A living waiter subscribes a moment after it has joined the queue.
    await sleep(POLL_MS);
    if (!(await isDead(waiter))) continue;
    await client.lrem(queue, 0, waiter);
    await client.zrem(`redisson_lock_timeout:{${key}}`, waiter);
    if ((await client.exists(key)) === 0)
      for (const other of await client.lrange(queue, 0, -1)) await client.publish(`${channel}:${other}`, "0");
  }
}
