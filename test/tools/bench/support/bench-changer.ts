import { spawn } from "node:child_process";
import { ended } from "./bench";

/** Each lock of these is held for half a second, so that 500 of them change a thousand times a second. */
const NAMES = 500;

// Plain Node in a process of its own: making changes costs more than what is measured.
const CHANGER = `
const [ports, perMs, names] = JSON.parse(process.argv[1]);
const sockets = ports.map((port) => { const one = require("net").connect(port, "127.0.0.1"); one.setNoDelay(); one.resume(); return one; });
let n = 0; const startedAt = performance.now();
setInterval(() => {
  let text = "";
  for (const due = (performance.now() - startedAt) * perMs; n < due; n += 1) {
    const isTaken = n % 2 === 0;
    const name = "lock:d:" + ((n >> 1) + (isTaken ? 0 : names / 2)) % names;
    text += isTaken ? "SET " + name + " 0123456789abcdef" + String(n).padStart(16, "0") + " PX 30000\\r\\n" : "DEL " + name + "\\r\\n";
  }
  if (text) for (const socket of sockets) socket.write(text);
}, 1);
`;

/** Takes and gives back locks on all servers at a steady rate, past the console. @returns ends it */
export function startChanger(ports: readonly number[], perSecond: number): () => Promise<void> {
  const given = JSON.stringify([ports, perSecond / 1000, NAMES]);
  const child = spawn(process.execPath, ["-e", CHANGER, given], { stdio: ["ignore", "ignore", "inherit"] });
  return () => ended(child);
}
