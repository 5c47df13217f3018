import { resourceIdOf } from "@/lib/contract";
import { type Command, EXIT, UsageError } from "../command";
import { durationOf, plain, time } from "../output/text";
import { resourceOf } from "../resource";
import { reasonOf } from "./nodes";
import { holderOf, isConfirmed } from "./removal";

const WAIT_MS = 15_000;

export const requestRelease: Command = {
  takes: "NAME",
  summary: "Ask the holder to stop its work and release the lock.",
  options: {
    holder: { type: "string", takes: "ID", help: "holder ID printed by show; no other holder is asked" },
    reason: { type: "string", takes: "TEXT", help: "reason, for the holder and the audit log" },
    wait: { type: "string", takes: "TIME", help: "how long to wait for the release (default: 15s, at most 1m)" },
    yes: { type: "boolean", help: "skip the confirmation" },
  },
  async run({ words, values, output, signal }, session) {
    const resource = resourceOf(words[0]);
    const reason = reasonOf(values);
    const waitMs = durationOf("wait", values.wait, WAIT_MS);
    await session.check("POST /locks/{id}/request-release", [resource]);
    const fingerprint = await holderOf(values, { resource, output }, session);
    if (values.yes !== true) {
      if (!output.isTerminal) throw new UsageError("Nothing was done. Without a terminal, add --holder ID --yes.");
      if (!(await isConfirmed("Ask the holder to stop its work?", session.target, signal))) return EXIT.refused;
    }
    if (waitMs > 0) output.note(`Waiting up to ${time(waitMs)} for the release.`);
    const answer = await session.call("POST /locks/{id}/request-release", {
      params: { id: resourceIdOf(resource) },
      body: { fingerprint, reason, waitMs },
      signal,
    });
    output.answer(answer, () => output.print(`${plain(answer.message)}\nOutcome: ${answer.outcome.replace("_", " ")}`));
    return answer.outcome === "released" ? EXIT.done : EXIT.refused;
  },
};
