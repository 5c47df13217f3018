import type { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { test } from "vitest";
import { Flow } from "@/lib/embedded/flow";
import { until } from "../../support/until";

const PIECES = 20;

test("a flow whose pieces are replaced by shorter ones is not held up by what no longer waits", async () => {
  const [from, to] = [new PassThrough(), new PassThrough()];
  let arrived = 0;
  to.on("data", (bytes: Buffer) => {
    arrived += bytes.length;
  });
  const valve = { isHeld: () => false, delayMs: () => 0, rewrite: (bytes: Buffer) => bytes.subarray(0, 1) };
  new Flow(from as unknown as Socket, to as unknown as Socket, valve).review();
  for (let piece = 0; piece < PIECES; piece += 1) from.write(Buffer.alloc(100_000));
  await until(() => arrived === PIECES, "every piece to arrive", 2000);
});
