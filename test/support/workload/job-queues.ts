// The job queues of an ordinary application: a list and a sorted set, each with 30 jobs of 10 KB to 1 MB.

import { SeededRandom } from "@/lib/engine/testing";
import type { TestServer } from "../servers/redis-server";

export const QUEUE_CLIENT_NAME = "job-queues";
const JOBS = 30;
const WRITE_EVERY_MS = 250;

/** Fills the queues, and then replaces one job of each four times a second. All servers get the same commands. */
export async function startJobQueues(servers: readonly TestServer[], seed: number): Promise<{ stop(): Promise<void> }> {
  const random = new SeededRandom(seed);
  const clients = servers.map(({ client }) => client.duplicate({ connectionName: QUEUE_CLIENT_NAME }));
  let id = 0;
  const write = async (): Promise<void> => {
    id += 1;
    const job = `{"id":${id},"args":"`.padEnd(10_000 * 100 ** random.fraction(), "x");
    const pipelines = clients.map((client) => {
      const pipeline = client.pipeline().lpush("celery", job).zadd("schedule", id, job);
      return (id > JOBS ? pipeline.rpop("celery").zpopmin("schedule") : pipeline).exec();
    });
    await Promise.all(pipelines);
  };
  await Promise.all(clients.map((client) => client.del("celery", "schedule")));
  while (id < JOBS) await write();
  let written = Promise.resolve();
  const timer = setInterval(() => {
    written = write();
  }, WRITE_EVERY_MS);
  return {
    async stop() {
      clearInterval(timer);
      await written;
      for (const client of clients) client.disconnect();
    },
  };
}
