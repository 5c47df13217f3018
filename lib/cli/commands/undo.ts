import { resourceIdOf } from "@/lib/contract";
import { type Command, EXIT, UsageError } from "../command";
import { time } from "../output/text";
import { formatName, resourceOf } from "../resource";
import { isConfirmed } from "./removal";

export const undo: Command = {
  takes: "NAME",
  summary: "Restore a key that the console at --url has force-expired or revoked in the last hour.",
  options: {
    reason: { type: "string", takes: "TEXT", help: "reason, for the audit log" },
    yes: { type: "boolean", help: "skip the confirmation" },
  },
  async run({ words, values, output, signal }, session) {
    const resource = resourceOf(words[0]);
    if (session.direct !== null)
      throw new UsageError("Only the console that removed a key has a copy of it. Name that console with --url.");
    if (values.yes !== true) {
      if (!output.isTerminal) throw new UsageError("Nothing was done. Without a terminal, add --yes.");
      output.note("A restored lock blocks others again, and a restored session is valid again.");
      if (!(await isConfirmed("Restore this key?", session.target, signal))) return EXIT.refused;
    }
    const body = { reason: typeof values.reason === "string" ? values.reason : undefined };
    const answer = await session.call("POST /locks/{id}/undo", {
      params: { id: resourceIdOf(resource) },
      body,
      signal,
    });
    const ttl = answer.remainingMs === null ? "without a TTL" : `with a TTL of ${time(answer.remainingMs)}`;
    output.answer(answer, () => output.print(`Restored ${formatName(resource)}, ${ttl}.`));
    return EXIT.done;
  },
};
