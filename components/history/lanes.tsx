import clsx from "clsx";
import { type ReactNode, useState } from "react";
import { countAffected, type History, type HistoryEvent, isExpectedOverlap, isServerEvent } from "@/lib/contract";
import { NodeText } from "../nodes/node-text";
import { Button } from "../ui/button";
import { Hint } from "../ui/tooltip";
import { useIsNarrow } from "../ui/use-media";
import { EventsLane } from "./events-lane";
import { Bar, LANES_LOOK, Lane, OVER_ALL_LANES } from "./lane";
import { LAYERS, LocksLane } from "./locks-lane";
import { Markers } from "./markers";
import { Periods } from "./periods";
import { type QuorumLook, quorumLook, spansOf } from "./spans";
import { TimeAxis, type TimeScale } from "./time-axis";
import { TimeCursor } from "./time-cursor";

const QUORUM_LOOKS: Readonly<Record<QuorumLook, string>> = {
  full: "inset-y-0.5 bg-bar",
  reduced: "inset-y-0 bg-risk",
  lost: "-inset-y-0.5 rounded bg-bad",
  unknown: "hidden",
};

const QUORUM_LEGEND = [
  { kind: "full", word: "all nodes available", look: "h-1.5 w-5 bg-bar" },
  { kind: "reduced", word: "some unavailable", look: "h-2.5 w-5 bg-risk" },
  { kind: "lost", word: "no quorum", look: "h-2.5 w-5 rounded bg-bad" },
  { kind: "unknown", word: "no data", look: "hatch size-2.5" },
] as const;

/** States of a node that may not vote because of a rule, not because of a failure. */
const RESTING = ["quarantined", "drained"];

const NODE_LOOKS = { "node degraded": "bg-risk", "node not voting": "bg-unk", "node failed": "bg-bad" } as const;

function nodeLook(state: string): string {
  if (state === "admitted" || state === "unknown") return "hidden";
  if (state === "degraded") return NODE_LOOKS["node degraded"];
  return NODE_LOOKS[RESTING.includes(state) ? "node not voting" : "node failed"];
}

/** Names only what is drawn. The quorum and the nodes have bars, since the squares of the locks have the same colors. */
function Legend({ history: { locks, nodes, quorum } }: Pick<Props, "history">): ReactNode {
  const drawn = new Set(nodes.flatMap(({ states }) => states.map(({ state }) => nodeLook(state))));
  const layers = LAYERS.filter(({ name }) => locks.some((counts) => counts[name] > 0)).toReversed();
  return [
    ...QUORUM_LEGEND.flatMap(({ kind, word, look }) => (quorum.map(quorumLook).includes(kind) ? [[word, look]] : [])),
    ...layers.map(({ look, fill }) => [look.word, `size-2 ${fill}`]),
    ...Object.entries(NODE_LOOKS).flatMap(([word, look]) => (drawn.has(look) ? [[word, `h-1.5 w-5 ${look}`]] : [])),
  ].map(([word, look]) => (
    <span key={word} aria-hidden className="flex items-center gap-1">
      <i className={look} />
      {word}
    </span>
  ));
}

/** A new holder after a force-expire is the purpose of that action, unless the old one was still active. */
function isIncident(event: HistoryEvent): boolean {
  return (
    event.kind === "outage" ||
    event.kind === "rerun" ||
    (event.kind === "double_holder" && !isExpectedOverlap(event.incident))
  );
}

type Props = { readonly history: History; readonly scale: TimeScale };

/** The quorum, locks and issues over one time axis, and the other lanes on request. Hidden from screen readers: the tables have the same. */
export function Lanes({ history, scale }: Props): ReactNode {
  const [showsAll, setShowsAll] = useState(false);
  const nodes = showsAll ? history.nodes : [];
  const isNarrow = useIsNarrow();
  const quorum = spansOf(history.quorum, history.to);
  return (
    <div className={clsx("relative grid grid-cols-1", LANES_LOOK)}>
      <div aria-hidden className="relative grid px-4 pt-7">
        <div className="absolute inset-x-4 top-2 bottom-0">
          <div className={OVER_ALL_LANES}>
            <TimeAxis scale={scale} count={isNarrow ? 3 : 8} />
          </div>
        </div>
        <Lane
          label={<b className="font-semibold">{history.nodes.length > 1 ? "Quorum" : "Available"}</b>}
          className="h-2.5 overflow-x-clip"
        >
          {quorum.map((span) => (
            <Bar key={span.from} scale={scale} span={span} className={QUORUM_LOOKS[quorumLook(span)]} />
          ))}
        </Lane>
        <LocksLane history={history} scale={scale} />
        <IssuesLane history={history} scale={scale} />
        {showsAll && <OtherEventLanes history={history} scale={scale} />}
        {nodes.map(({ node, states }) => (
          <Lane
            key={node}
            label={
              // Cut at the start: node names usually differ at the end.
              <span title={node} dir="rtl" className="block truncate text-left text-mute">
                <bdi dir="ltr">
                  <NodeText>{node}</NodeText>
                </bdi>
              </span>
            }
            className="h-2 overflow-hidden bg-track"
          >
            {spansOf(states, history.to).map((span) => (
              <Bar key={span.from} scale={scale} span={span} className={`inset-y-0 ${nodeLook(span.state)}`} />
            ))}
          </Lane>
        ))}
      </div>
      <div className="absolute inset-x-4 top-7 bottom-0 row-start-1 row-end-2">
        <div className={OVER_ALL_LANES}>
          {quorum
            .filter(({ voting }) => voting === null)
            .map((span) => (
              <Bar key={span.from} scale={scale} span={span} className="hatch inset-y-0 bg-panel" />
            ))}
          <TimeCursor scale={scale} label="Snapshot time" />
        </div>
      </div>
      <div className="flex flex-wrap items-center gap-x-3 px-4 py-1 text-[12px] text-mute">
        <Button look="link" size="small" className="mr-auto" onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? "Hide actions and nodes" : "Show actions and nodes"}
        </Button>
        <Legend history={{ ...history, nodes }} />
        <Hint label="About the chart" text="Drag to zoom, or click for a snapshot." />
      </div>
    </div>
  );
}

function IssuesLane({ history: { events }, scale }: Props): ReactNode {
  const incidents = events.filter(isIncident);
  const periods = events.filter((event) => "evidence" in event);
  const stuck = periods.filter(({ kind }) => kind === "stuck").length;
  const totals = { incident: incidents.length, "stuck period": stuck, "TTL issue period": periods.length - stuck };
  return (
    <EventsLane label="Issues" totals={totals}>
      <Markers scale={scale} events={incidents} />
      <Periods scale={scale} periods={periods} />
    </EventsLane>
  );
}

function OtherEventLanes({ history: { events }, scale }: Props): ReactNode {
  const actions = events.filter(({ kind }) => kind === "action" || kind === "more");
  const actionCount = actions.reduce((sum, event) => sum + (event.kind === "more" ? event.count : 1), 0);
  const evictions = events.filter(isServerEvent).filter(({ kind }) => kind === "eviction");
  const serverEvents = events.filter(isServerEvent).filter(({ kind }) => kind !== "eviction");
  return (
    <>
      {evictions.length > 0 && (
        <Lane label={<b className="font-semibold">Evictions</b>} className="h-5 overflow-x-clip border-line border-b">
          {evictions.map((event) => (
            <Bar
              key={`${event.at} ${event.id}`}
              scale={scale}
              span={{ from: event.at, until: event.until }}
              className={clsx("top-1.5 h-1.5 rounded-sm", countAffected(event) > 0 ? "bg-risk" : "bg-node")}
            />
          ))}
        </Lane>
      )}
      {serverEvents.length > 0 && (
        <EventsLane label="Servers" totals={{ "server event": serverEvents.length }}>
          <Markers scale={scale} events={serverEvents} />
        </EventsLane>
      )}
      <EventsLane label="Actions" totals={{ action: actionCount }}>
        <Markers scale={scale} events={actions} />
      </EventsLane>
    </>
  );
}
