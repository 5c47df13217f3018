import { setTimeout as sleep } from "node:timers/promises";
import { type RestartCheck, readableKey } from "@/lib/contract";
import { type Command, EXIT, type Output, UsageError } from "../command";
import { durationOf, plain, printTable, time } from "../output/text";
import { readAllKeys } from "../sessions/observation";

const EXIT_CODES = { yes: EXIT.done, not_yet: EXIT.refused, unknown: EXIT.unknown } as const;
const REPEAT_MS = 500;
const PROGRESS_EVERY_MS = 10_000;

export const canRestart: Command = {
  isRead: true,
  takes: "NODE",
  summary: "Check that a node can restart now without losing a lock. Exits with 1 if not, and 3 if unknown.",
  options: {
    wait: { type: "string", takes: "TIME", help: "repeat the check until it passes, for at most this time" },
    "keeps-data": { type: "boolean", help: "the node keeps its data, or a replica takes over" },
  },
  async run({ words: [node = ""], values, output, signal }, session) {
    const deadline = performance.now() + durationOf("wait", values.wait, 0);
    const keepsData = values["keeps-data"] === true;
    const ids = (await session.readCluster()).nodes.map(({ id }) => id);
    if (!ids.includes(node)) throw new UsageError(plain(`Unknown node: ${node}. The nodes are: ${ids.join(", ")}.`));
    // The check reads the keys itself, and needs no past of a lock that has one token on three or more nodes.
    session.direct?.cluster.inventory.focusOn(
      (_client, { fingerprint }, _resource, states) =>
        states.length < 3 || states.some(({ key }) => key?.fingerprint !== fingerprint),
    );
    if (!keepsData) await readAllKeys(session, output, signal);
    const query = { node, keepsData: keepsData ? "true" : "false" } as const;
    for (let notedAt = Number.NEGATIVE_INFINITY; ; await sleep(REPEAT_MS)) {
      const { readAt, n, nodes } = await session.call("GET /cluster/can-restart", { query, signal });
      const [check] = nodes;
      // Exit code 0 lets a script restart the node, so an interrupted check never passes.
      if (check === undefined || signal.aborted) return EXIT.unknown;
      if (check.answer === "yes" || performance.now() >= deadline) {
        output.answer({ readAt, n, ...check }, () => printCheck(check, n, output));
        return EXIT_CODES[check.answer];
      }
      if (performance.now() - notedAt < PROGRESS_EVERY_MS) continue;
      notedAt = performance.now();
      const names = check.locks.slice(0, 3).map(({ resource }) => readableKey(resource));
      output.note(plain(`${check.summary} Waiting${names.length > 0 ? ` for ${names.join(", ")}` : ""}…`));
    }
  },
};

function printCheck({ node, summary, notes, locks, lockCount }: RestartCheck, n: number, output: Output): void {
  output.print(plain(locks.length > 0 ? summary.replace(/\.$/, ":") : summary));
  const rows = locks.map(({ resource, isPossible, nodes, keysLeft, remainingMs }) => [
    `${readableKey(resource)}${isPossible ? " (possible)" : ""}`,
    nodes.join(" "),
    keysLeft === 0 ? "none" : `${keysLeft} of ${n}`,
    remainingMs === null ? "no TTL" : time(remainingMs),
  ]);
  printTable(["LOCK", "KEYS", `WITHOUT ${node}`, "TTL LEFT"], rows, output);
  if (locks.length > 0 && lockCount > locks.length)
    output.print(`and ${(lockCount - locks.length).toLocaleString("en-US")} more`);
  for (const note of notes) output.note(plain(note));
}
