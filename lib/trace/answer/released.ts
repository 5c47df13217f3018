// Derives the released fields of a trace from its findings: `joined.findings`, `conclusions` and `notes`.

import { CONCLUSION_LABELS, type Conclusion, type JoinedTrace, type TraceAnswer } from "@/lib/contract";
import { concealFinding, wordFinding } from "../find/find";
import type { Finding } from "../find/finding";

const FINDINGS_MAX = 3;
const JOINED_KINDS: Readonly<Record<string, JoinedTrace["findings"][number]["kind"]>> = {
  shared_token: "overlap",
  deleted_by_other: "overlap",
  overwritten_by_other: "overlap",
  separate_nodes: "overlap",
  outlasts_ttl: "overlap",
  lost_keys: "overlap",
  databases: "databases",
  databases_as_nodes: "databases",
  nodes_missed: "nodes_missed",
  grants_missed: "nodes_missed",
  too_late: "too_late",
  own_keys: "no_quorum",
  leftover_keys: "no_quorum",
  split_vote: "no_quorum",
  keys_left: "keys_left",
  ttls: "ttls",
};

/** These two are an overlap only with a second holder, which their count shows. */
function findJoinedKind({ kind, count }: Finding): JoinedTrace["findings"][number]["kind"] | undefined {
  return (kind === "deleted_by_other" || kind === "outlasts_ttl") && count === 0 ? undefined : JOINED_KINDS[kind];
}

export function listJoinedFindings(found: readonly Finding[]): JoinedTrace["findings"] {
  return found
    .flatMap((finding) => {
      const [kind, worded] = [findJoinedKind(finding), wordFinding(finding)];
      return kind === undefined || worded === null ? [] : { kind, text: worded.text };
    })
    .slice(0, FINDINGS_MAX);
}

/** Viewers read conclusions, so they name no client. */
export function listConclusions(found: readonly Finding[]): Pick<Conclusion, "kind" | "text">[] {
  return found.flatMap((finding) => {
    const worded = isConclusion(finding.kind) ? wordFinding(concealFinding(finding)) : null;
    return worded === null ? [] : { kind: worded.kind as Conclusion["kind"], text: `${worded.text} ${worded.fix}` };
  });
}

/** A released command prints the notes, so they have every finding that is no conclusion. */
export function listNotes({ findings, warnings, details }: TraceAnswer): string[] {
  const others = findings.filter(({ kind }) => !isConclusion(kind));
  return [...warnings, ...details, ...others.map(({ text, fix }) => `${text} ${fix}`.trim())];
}

function isConclusion(kind: string): boolean {
  return Object.hasOwn(CONCLUSION_LABELS, kind);
}
