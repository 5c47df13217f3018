import { resourceIdOf, TRACE_COST, TRACE_MS_DEFAULT } from "@/lib/contract";
import { type Command, EXIT, UsageError } from "../command";
import { resourceOf } from "../resource";
import { durationOf, plain, table, time } from "../text";
import { isConfirmed } from "./take-away";

export const trace: Command = {
  takes: "NAME",
  summary: "Use MONITOR on one node to see which addresses renew a lock and which wait for it.",
  options: {
    duration: { type: "string", takes: "TIME", help: "how long to trace (default: 5s, at most 30s)" },
    yes: { type: "boolean", help: "skip the confirmation" },
  },
  async run({ words, values, output, signal }, session) {
    const resource = resourceOf(words[0]);
    const durationMs = durationOf("duration", values.duration, TRACE_MS_DEFAULT);
    session.check("POST /locks/{id}/trace", [resource]);
    output.note(TRACE_COST);
    if (values.yes !== true) {
      if (!output.isTerminal) throw new UsageError("Nothing was done. Without a terminal, add --yes.");
      if (!(await isConfirmed("Start the trace?", signal))) return EXIT.refused;
    }
    output.note(`Tracing for ${time(durationMs)}.`);
    const params = { id: resourceIdOf(resource) };
    const answer = await session.call("POST /locks/{id}/trace", { params, body: { durationMs }, signal });
    output.answer(answer, () => {
      const rows = answer.clients.map(({ address, name, role, commands }) => [
        address,
        name || "-",
        role,
        `${commands}`,
      ]);
      for (const line of table([["ADDRESS", "NAME", "ROLE", "COMMANDS"], ...rows])) output.print(line);
    });
    for (const note of answer.notes) output.note(plain(note));
    return answer.endedBy === "duration" ? EXIT.done : EXIT.unknown;
  },
};
