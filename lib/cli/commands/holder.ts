import { text } from "node:stream/consumers";
import { formatLockStatus, searchWords, summarizeHoldEnd } from "@/lib/contract";
import { type Command, EXIT, UsageError } from "../command";
import { formatMoment, plain, printTable } from "../output/text";
import { formatName } from "../resource";
import { readAllKeys } from "../sessions/observation";

export const holder: Command = {
  isRead: true,
  takes: "TOKEN",
  summary: "List the current and past holds of a full lock token or client ID. If TOKEN is -, read standard input.",
  async run({ words: [given = ""], output, signal }, session) {
    const token = (given === "-" ? await text(process.stdin) : given).trim();
    if (token === "") throw new UsageError("The token or client ID is empty.");
    const q = /\s/.test(token) ? `holder:"${token}"` : `holder:${token}`;
    if (session.direct !== null) {
      // Loaded late, since a session with a console does not need it.
      const { createHolderTest } = await import("@/lib/locks");
      session.direct.cluster.inventory.focusOn(createHolderTest(searchWords(q)[0]?.value ?? token));
    }
    await readAllKeys(session, output, signal);
    const found = await session.call("POST /holds/search", { body: { q } });
    const rows = [
      ...found.locks.map((lock) => [
        formatName(lock.resource),
        formatLockStatus(lock),
        lock.holder?.fingerprint ?? "-",
        "-",
        "-",
      ]),
      ...found.holds.map((hold) => [
        formatName(hold.resource),
        summarizeHoldEnd(hold),
        hold.fingerprint ?? "-",
        `${hold.isStartExact ? "" : "before "}${formatMoment(hold.startedAt)}`,
        hold.endedAt === null || hold.end === "unknown" ? "-" : formatMoment(hold.endedAt),
      ]),
    ];
    output.answer(found, () => printTable(["LOCK", "STATUS", "HOLDER", "STARTED", "ENDED"], rows, output));
    if (rows.length === 0)
      output.note(found.complete ? "No holds found." : "No holds found, but the search is incomplete.");
    for (const note of found.notes) output.note(plain(note));
    if (!found.complete) return EXIT.unknown;
    return rows.length === 0 ? EXIT.refused : EXIT.done;
  },
};
