// Whether a server limits what it buffers for a tracking connection that is not being read.

import type { Reply, Send } from "@/lib/engine/redis/node-api";

/** Whether each class of clients has a limit; null where the server does not tell. */
export interface BufferLimits {
  readonly normal: boolean | null;
  readonly pubsub: boolean | null;
}

export async function readBufferLimits(send: Send): Promise<BufferLimits> {
  const [classes, total] = await Promise.all([
    send("config", "GET", "client-output-buffer-limit"),
    send("config", "GET", "maxmemory-clients"),
  ]);
  const hasLimit = (name: keyof BufferLimits): boolean | null => {
    if (Number.parseInt(readSetting(total), 10) > 0) return true;
    const [, hard, soft] = new RegExp(`${name} (\\d+) (\\d+)`).exec(readSetting(classes)) ?? [];
    return hard === undefined ? null : Number(hard) > 0 || Number(soft) > 0;
  };
  return { normal: hasLimit("normal"), pubsub: hasLimit("pubsub") };
}

/** Extracts the value from a CONFIG GET reply, which is a list or a map; "" if there is none. */
function readSetting(reply: Reply): string {
  return reply.kind === "answer" ? String(Object.values(reply.value ?? []).at(-1) ?? "") : "";
}

/**
 * Returns a warning with the commands that fix the problem; null if the buffer is bounded. An unknown limit counts as
 * the default of Redis, where subscribers have a limit and normal clients have none.
 *
 * @param isSubscribed the tracking connection has subscribed to a channel, so the `pubsub` limit applies to it
 */
export function describeUnboundedBuffer({ normal, pubsub }: BufferLimits, isSubscribed: boolean): string | null {
  if (isSubscribed ? pubsub !== false : normal === true) return null;
  const steps = [
    ...(isSubscribed ? [] : ["ACL SETUSER USER +subscribe &__redis__:invalidate"]),
    ...(pubsub === false ? ['CONFIG SET client-output-buffer-limit "pubsub 32mb 8mb 60"'] : []),
  ];
  const verb = isSubscribed || normal === false ? "does not" : "by default does not";
  return `The server ${verb} limit the output buffer of this console's tracking connection, so a suspended console can fill its memory. To limit it, run: ${steps.join(" and ")}`;
}
