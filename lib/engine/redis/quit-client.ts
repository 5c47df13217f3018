import { withinLimit } from "./connection/time-limit";
import { withPromises } from "./follow/node-redis";
import { type IoredisClient, isIoredis, type NodeRedisClient } from "./given-clients";

/** How long to wait for the server's reply, milliseconds. */
const QUIT_WITHIN_MS = 1000;

interface ClosableClient extends NodeRedisClient {
  readonly isReady?: boolean;
  sendCommand(command: readonly string[]): Promise<unknown>;
  disconnect(): Promise<unknown>;
  unref?(): void;
}

/** Closes an application's client after its pending commands, or by force if the server does not reply. Never rejects. */
export async function quitClient(client: IoredisClient | NodeRedisClient): Promise<void> {
  if (!isIoredis(client)) await quitNodeRedis(client as ClosableClient).catch(() => {});
  else if (!(await succeedsInTime(client.quit()))) client.disconnect();
}

/** Once `quit` is called, node-redis 4 and 5 refuse to disconnect. So a PING first finds out whether the server replies. */
async function quitNodeRedis(client: ClosableClient): Promise<void> {
  if (!client.isOpen) return;
  const promised = withPromises(client);
  // An error is a reply too.
  const hasReplied = await succeedsInTime(promised.sendCommand(["PING"]).catch(() => {}));
  if (!client.isOpen) return;
  if (!hasReplied || client.isReady === false) await withinLimit(client.disconnect(), QUIT_WITHIN_MS);
  else if (!(await succeedsInTime(promised.quit()))) client.unref?.();
}

async function succeedsInTime(reply: Promise<unknown>): Promise<boolean> {
  const hasSucceeded = reply.then(
    () => true,
    () => false,
  );
  return (await withinLimit(hasSucceeded, QUIT_WITHIN_MS)) === true;
}
