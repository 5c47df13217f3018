import { describeClient, type HistoryMoment, resourceIdOf } from "@/lib/contract";
import { useMoment } from "@/lib/web";
import { EVIDENCE_WORDS } from "../locks/detail/evidence-words";
import { getLockLook } from "../locks/verdicts";
import { NodeText } from "../nodes/node-text";
import { ClockTime } from "../ui/clock-time";
import { Link } from "../ui/link";
import { PanelWaiting } from "../ui/panel";
import { ResourceName } from "../ui/resource-name";
import { Duration } from "../ui/time-left";
import { Unknown } from "../ui/tooltip";
import { getIncidentLook, STATE_WORDS } from "./event-looks";
import { getLockPathAt } from "./use-range";

const GROUPS_MAX = 12;

/** Nodes and problem locks as they were at a moment. @param at epoch milliseconds */
export function MomentPanel({ at }: { readonly at: number }) {
  const state = useMoment(at);
  return (
    <section
      aria-label="Snapshot"
      className="grid gap-x-8 gap-y-4 border-line border-t px-4 py-3.5 md:grid-cols-[1fr_1.6fr]"
    >
      {state.kind === "ready" ? <Moment moment={state.data} /> : <PanelWaiting state={state} what="snapshot" />}
    </section>
  );
}

function Moment({ moment }: { readonly moment: HistoryMoment }) {
  const { at, voting, n, nodes, problems } = moment;
  if (voting === null) {
    return (
      <p>
        No data at <ClockTime at={at} />
      </p>
    );
  }
  return (
    <>
      <div>
        <h2 className="font-semibold">
          Nodes at <ClockTime at={at} />{" "}
          {n > 1 && (
            <span className="font-normal text-mute">
              {voting} of {n} available
            </span>
          )}
        </h2>
        <ul className="mt-1.5 grid gap-1">
          {nodes.map(({ node, state, since }) => (
            <li key={node}>
              <b className="font-mono font-semibold">
                <NodeText>{node}</NodeText>
              </b>{" "}
              <span className={state === "admitted" ? "text-mute" : "font-semibold text-bad"}>
                {state === "admitted" ? "up" : (STATE_WORDS[state] ?? state.replaceAll("_", " "))}
              </span>
              {since !== null && (
                <span className="text-mute">
                  {" "}
                  for <Duration ms={at - since} isLowerBound />
                </span>
              )}
            </li>
          ))}
        </ul>
      </div>
      <div className="min-w-0">
        <h2 className="font-semibold">
          Locks with issues {problems?.toLocaleString("en-US") ?? <Unknown reason="Not recorded" />}
        </h2>
        <ProblemLocks moment={moment} />
      </div>
    </>
  );
}

function ProblemLocks({ moment: { at, problems, locks, doubleHolders } }: { readonly moment: HistoryMoment }) {
  const groups = [...Map.groupBy(locks, describeKind)];
  if (groups.length + doubleHolders.length === 0) {
    return <p className="mt-1.5 text-mute">{problems === 0 ? "None" : "Not recorded"}</p>;
  }
  return (
    <ul className="mt-1.5 grid gap-1.5">
      {doubleHolders.map((incident) => (
        <li key={incident.id} className="break-words">
          <b className={getIncidentLook(incident).color}>{getIncidentLook(incident).word}</b>{" "}
          <ResourceName name={incident.lock.resource} /> <span className="text-mute">{incident.cause.text}</span>
        </li>
      ))}
      {groups.slice(0, GROUPS_MAX).map(([key, group]) => {
        const [lock] = group;

        const { word, text, icon: Icon } = getLockLook(lock);
        const signs = lock.evidence
          .filter((sign) => sign !== lock.status)
          .map((sign) => EVIDENCE_WORDS[sign])
          .join(", ");
        return (
          <li key={key} className="break-words">
            <Icon aria-hidden className={`mr-1.5 inline size-4 ${text}`} />
            <b className={text}>{word}</b> {group.length > 1 && `${group.length} × `}
            <Link
              href={getLockPathAt(resourceIdOf(lock.resource), at)}
              prefetch={false}
              className="font-mono underline-offset-4 hover:underline"
            >
              <ResourceName name={group.length > 1 ? (lock.family ?? lock.resource) : lock.resource} />
            </Link>{" "}
            <span className="text-mute">
              {lock.client && group.every(({ client }) => client?.id === lock.client?.id) && (
                <>
                  held by <bdi>{describeClient(lock.client)}</bdi>,{" "}
                </>
              )}
              {signs !== "" && `${signs}, `}for <Duration ms={at - lock.since} isLowerBound />
            </span>
          </li>
        );
      })}
      {groups.length > GROUPS_MAX && <li className="text-mute">and {groups.length - GROUPS_MAX} more</li>}
    </ul>
  );
}

/** Locks with the same family and the same issue share a line. */
function describeKind({ resource, family, status, severity, evidence }: HistoryMoment["locks"][number]): string {
  return [family ?? resource, status, severity, ...evidence].join(" ");
}
