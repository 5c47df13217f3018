// An application that takes locks at a steady rate on all masters, each under a new name, and releases them a little later.
// It writes to plain sockets, so that it leaves the processor to what is measured. Argument: JSON of [ports, locks per second, hold in ms].

import { createHash, randomBytes } from "node:crypto";
import { connect } from "node:net";

const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";
const SHA = createHash("sha1").update(RELEASE).digest("hex");

/** @type {[number[], number, number]} */
const [ports, perSecond, holdMs] = JSON.parse(process.argv[2] ?? "");
const sockets = ports.map((port) => connect(port, "127.0.0.1").setNoDelay().resume());
/** @type {{ at: number, words: string }[]} */
const held = [];
const startedAt = performance.now();
let taken = 0;

/** @param {number} takenAt @returns the commands that release the locks taken by then */
function releaseUntil(takenAt) {
  let text = "";
  while (held[0] !== undefined && held[0].at <= takenAt) text += `EVALSHA ${SHA} 1 ${held.shift()?.words}\r\n`;
  return text;
}

for (const socket of sockets) socket.write(`SCRIPT LOAD "${RELEASE}"\r\n`);
const timer = setInterval(() => {
  const now = performance.now();
  let text = releaseUntil(now - holdMs);
  for (; taken < ((now - startedAt) * perSecond) / 1000; taken += 1) {
    const words = `lock:orders:${process.pid}:${taken} ${randomBytes(16).toString("hex")}`;
    text += `SET ${words} NX PX 10000\r\n`;
    held.push({ at: now, words });
  }
  if (text !== "") for (const socket of sockets) socket.write(text);
}, 5);
process.once("SIGTERM", () => {
  clearInterval(timer);
  const text = releaseUntil(performance.now());
  for (const socket of sockets) socket.end(text);
});
