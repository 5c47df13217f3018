import type { ClientDetail, ClientList, ClientSummary } from "@/lib/contract";
import { type Command, EXIT, type Output } from "../command";
import { formatClient, formatHolding } from "../output/client-text";
import { reportGaps } from "../output/gaps";
import { plain, printTable, time } from "../output/text";
import { formatName } from "../resource";
import { readAllKeys } from "../sessions/observation";

export const clients: Command = {
  isRead: true,
  takes: "[ID]",
  summary: "List engine clients with their status, or show what one holds and waits for.",
  async run({ words: [id], output, signal }, session) {
    session.direct?.cluster.inventory.focusOn((client) => client !== null);
    await readAllKeys(session, output, signal);
    const answer =
      id === undefined
        ? await session.call("GET /clients", {})
        : await session.call("GET /clients/{id}", { params: { id: encodeURIComponent(id) } });
    output.answer(answer, () => ("clients" in answer ? printClients(answer, output) : printClient(answer, output)));
    for (const note of answer.notes) output.note(plain(note));
    return (await reportGaps(session, output)) || answer.notes.length > 0 ? EXIT.unknown : EXIT.done;
  },
};

function printClients({ clients }: ClientList, output: Output): void {
  const rows = clients.map((client) => {
    const { id, name, host, pid, status, holds, waits } = client;
    return [id, name, host, pid, status, holds, status === "responsive" ? waits : "unknown", formatNodes(client)].map(
      String,
    );
  });
  printTable(["ID", "NAME", "HOST", "PID", "STATUS", "HOLDS", "WAITS", "NODES"], rows, output);
  output.note(
    `${rows.length} identified ${rows.length === 1 ? "client" : "clients"}. Other libraries are not listed: use trace.`,
  );
}

function formatNodes({ nodeCounts, hasOtherNodes }: ClientSummary): string {
  return `${nodeCounts?.join(", ") ?? "unknown"}${hasOtherNodes ? " (list differs)" : ""}`;
}

function printClient(client: ClientDetail, output: Output): void {
  output.print(plain(formatClient(client)));
  if (client.statusReason !== null) output.print(plain(client.statusReason));
  output.print(`Nodes: ${formatNodes(client)}`);
  const held = client.held.map((lock) => [
    formatName(lock.resource),
    lock.fingerprint,
    formatHolding(lock, client, client.readAt),
  ]);
  printTable(["HOLDS", "HOLDER", ""], held, output);
  if (held.length < client.holds) output.note(`${held.length} of ${client.holds} locks`);
  const awaited = client.awaited.map((lock) => [formatName(lock.resource), time(lock.waitingMs), lock.label ?? ""]);
  printTable(["WAITS FOR", "WAITING", "LABEL"], awaited, output);
}
