import { buildRunDiagram } from "@/components/lab/diagram/run-diagram";
import { headingAt } from "@/components/lab/playback/heading";
import { gateOf, restsOf } from "@/components/lab/playback/run-at";
import { type LabQuestion, type LabRun, labClientName } from "@/lib/contract";

/** What a heading can say after a client's name, and the statuses of its card that agree. */
const STATEMENTS = [
  { says: "(now |still )?(acquires|holds)", status: /holds the lock/i },
  { says: "is refused", status: /^Refused$/ },
  { says: "releases", status: /^No lock$/ },
];

/** Where the heading, the cards and the nodes disagree: at each sentence, at each question, and at the end. */
export function findDisagreements(run: LabRun, questions: readonly LabQuestion[]): readonly string[] {
  const gates = questions.flatMap((question) => gateOf(run.events, [question], () => false) ?? []);
  const pauses = [...restsOf(run), ...gates, { atMs: run.tookMs }];
  const names = run.events.flatMap((event) => (event.kind === "client" ? event.client : []));
  return pauses.flatMap(({ atMs }) => {
    const heading = headingAt(run, atMs) ?? "";
    const { clients, nodes, quorum } = buildRunDiagram(run, atMs);
    return names.flatMap((id) => {
      const status = clients.find((client) => client.id === id)?.status.text ?? "no card";
      const keys = nodes.filter(({ key }) => key?.client === id).length;
      const isContradicted = STATEMENTS.some(
        (each) => new RegExp(`${labClientName(id)} ${each.says}`).test(heading) && !each.status.test(status),
      );
      const hasQuorum = keys >= (quorum ?? 1);
      // The releases of a crowd are recorded without votes, so its keys stay until the nodes are read.
      const isKeyWrong = status === "Holds the lock" ? !hasQuorum : status === "No lock" && hasQuorum && !run.crowd;
      return isContradicted || isKeyWrong ? `"${heading}" beside ${labClientName(id)}: ${status}, ${keys} keys` : [];
    });
  });
}
