import { CircleCheck, CircleDashed, CircleOff, KeyRound, ServerOff } from "lucide-react";
import { type DiscoveryAnswer, globMatcher } from "@/lib/contract";
import { useForbiddenReason, useReview } from "@/lib/web";
import { TimeAgo } from "../ui/clock-time";
import { ButtonLink } from "../ui/link";
import { Panel } from "../ui/panel";
import { EmptyState } from "../ui/states";
import { KeyGroups } from "./key-groups";
import { PatternsPanel } from "./patterns-panel";

type Props = { readonly answer: DiscoveryAnswer };

export function DiscoveryResult({ answer }: Props) {
  const { moreGroups } = answer;
  const reviewed = useReview().data?.groups.map(({ pattern }) => globMatcher(pattern));
  const groups = answer.groups.filter(
    ({ examples, certainty }) =>
      certainty !== "possible" || !examples.some((name) => reviewed?.some((matches) => matches(name))),
  );
  return (
    <>
      <Panel title="Nodes sampled" aside={<SampledAgo at={answer.readAt} />}>
        <SampledNodes nodes={answer.nodes} />
      </Panel>
      {answer.groups.length === 0 ? (
        <div className="rounded-xl border border-line bg-panel">
          <NoGroups answer={answer} />
        </div>
      ) : (
        <>
          <PatternsPanel answer={answer} />
          <Panel title="Key groups">
            <KeyGroups groups={groups} isEverythingRead={answer.current === null} />
            {groups.length < answer.groups.length && (
              <p className="mt-3 text-mute">The others are in the review above.</p>
            )}
            {moreGroups > 0 && (
              <p className="mt-3 text-mute">
                {moreGroups.toLocaleString("en-US")} lower-ranked {moreGroups === 1 ? "group" : "groups"} not shown
              </p>
            )}
          </Panel>
        </>
      )}
    </>
  );
}

function SampledAgo({ at }: { readonly at: number }) {
  return (
    <span className="text-[13px] text-mute">
      sampled <TimeAgo at={at} />
    </span>
  );
}

/** How many keys of each node were sampled. */
function SampledNodes({ nodes }: { readonly nodes: DiscoveryAnswer["nodes"] }) {
  return (
    <ul className="flex flex-wrap gap-x-6 gap-y-1">
      {nodes.map(({ node, sampled, of, complete, reason }) => {
        const Icon = complete ? CircleCheck : sampled === 0 ? CircleOff : CircleDashed;
        const all = of === null || complete ? "" : ` of ${of.toLocaleString("en-US")}`;
        const isUnread = sampled === 0 && reason !== null;
        const keys = sampled === 1 && all === "" ? "key" : "keys";
        return (
          <li key={node} className={`flex items-start gap-1.5 ${reason === null ? "" : "text-risk"}`}>
            <Icon aria-hidden className="mt-0.5 size-4 shrink-0" />
            <span>
              <b>{node}</b>: {isUnread ? "not sampled" : `${sampled.toLocaleString("en-US")}${all} ${keys}`}
              {complete && " (complete)"}
              {reason !== null && ` · ${isUnread ? "" : "incomplete: "}${reason}`}
            </span>
          </li>
        );
      })}
    </ul>
  );
}

function NoGroups({ answer: { nodes } }: Props) {
  const isLimited = useForbiddenReason("operator", null) !== null;
  const silent = nodes.filter(({ sampled, reason }) => sampled === 0 && reason !== null);
  if (silent.length === nodes.length) {
    return (
      <EmptyState
        icon={<ServerOff />}
        title="No node could be sampled"
        actions={<ButtonLink href="/nodes">View nodes</ButtonLink>}
      >
        Locks may exist: {silent[0]?.reason}. Restore access, then sample again.
      </EmptyState>
    );
  }
  return (
    <EmptyState icon={<KeyRound />} title={isLimited ? "No visible keys" : "No keys"}>
      No application keys{isLimited && " that you may see"}
      {silent.length > 0 && " on the nodes that responded"}. Locks are short-lived: sample again while clients are
      running.
    </EmptyState>
  );
}
