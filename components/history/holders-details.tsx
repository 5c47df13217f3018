import { type CSSProperties, Fragment } from "react";
import {
  type DoubleHolder,
  describeOverlapLength,
  explainIncident,
  isExpectedOverlap,
  isPossibleOverlap,
} from "@/lib/contract";
import { OverlapFacts } from "../locks/holds/overlap-answers";
import { tokenHues } from "../locks/token-hue";
import { NodeText } from "../nodes/node-text";
import { Badge } from "../ui/badge";
import { ClockTime } from "../ui/clock-time";
import { Link } from "../ui/link";
import { CAUSE_LOOKS, FATE_WORDS } from "./cause-words";
import { getIncidentLook } from "./event-looks";
import { getLockPathAt } from "./use-range";

/** Two clients that held a lock at the same time: for how long, why, and what to do. */
export function HoldersDetails({ incident }: { readonly incident: DoubleHolder }) {
  const { lock, cause } = incident;
  const { icon: Icon, word } = CAUSE_LOOKS[cause.kind];
  return (
    <>
      <p className="flex flex-wrap items-center gap-x-3 gap-y-1">
        <Badge tone={isExpectedOverlap(incident) ? "plain" : "bad"}>
          <Icon aria-hidden className="size-3.5" />
          {word}
        </Badge>
        <Link href={getLockPathAt(lock.id, incident.at)} prefetch={false} className="text-[13px] text-accent underline">
          View lock
        </Link>
      </p>
      <OverlapFacts answer={explainIncident(incident)} />
      <IncidentPicture incident={incident} />
      <WhatWasSeen incident={incident} />
    </>
  );
}

function WhatWasSeen({ incident }: { readonly incident: DoubleHolder }) {
  const { first, nodes, timeline } = incident;
  return (
    <details>
      <summary className="w-fit rounded text-accent underline-offset-4 hover:underline">Evidence</summary>
      {nodes.length > 0 && (
        <ul aria-label={`Token ${first.fingerprint} per node`} className="mt-2 flex flex-wrap gap-1.5">
          {nodes.map(({ node, fate }) => (
            <li key={node}>
              <Badge tone={fate === "kept" ? "ok" : "plain"} isSmall>
                <b>
                  <NodeText>{node}</NodeText>
                </b>{" "}
                {FATE_WORDS[fate]}
              </Badge>
            </li>
          ))}
        </ul>
      )}
      <ol className="mt-2 grid gap-1.5">
        {timeline.map(({ at, text }) => (
          <li key={`${at} ${text}`} className="grid gap-x-3 sm:grid-cols-[10rem_minmax(0,1fr)]">
            <span className="text-mute">
              <ClockTime at={at} />
            </span>
            <span className="min-w-0 break-words">{text}</span>
          </li>
        ))}
      </ol>
    </details>
  );
}

/** Largest share of the width for the time before the second token, so that the overlap stays visible. */
const BEFORE_SHARE = 0.4;
/** Shortest time the picture shows, milliseconds. */
const SPAN_MS_MIN = 1000;
/** Length at which an overlap without end is drawn, milliseconds. */
const ENDLESS_MS = 60_000;

/** One lane for each token. The overlap is hatched. */
function IncidentPicture({ incident }: { readonly incident: DoubleHolder }) {
  const { first, second, overlapMs } = incident;
  const length = describeOverlapLength(incident) ?? "unbounded";
  const hues = tokenHues([first.fingerprint, second.fingerprint]);
  const afterMs = Math.max(overlapMs ?? ENDLESS_MS, SPAN_MS_MIN);
  const beforeMs = Math.min(second.heldFrom - first.heldFrom, afterMs * (BEFORE_SHARE / (1 - BEFORE_SHARE)));
  const start = second.heldFrom - beforeMs;
  const spanMs = beforeMs + afterMs;
  const shareOf = (at: number) => Math.min(100, Math.max(0, ((at - start) / spanMs) * 100));
  const secondAt = shareOf(second.heldFrom);
  const firstEnd = shareOf(second.heldFrom + (overlapMs ?? ENDLESS_MS));
  const firstEdge = first.heldFrom < start ? "border-l-4 border-dotted" : "rounded-l";
  const bars = [
    { key: "first", fingerprint: first.fingerprint, from: 0, to: firstEnd, edge: firstEdge },
    { key: "second", fingerprint: second.fingerprint, from: secondAt, to: 100, edge: "rounded-l" },
  ];
  return (
    <div
      role="img"
      aria-label={`Overlap of ${first.fingerprint} and ${second.fingerprint}: ${length}`}
      className="grid grid-cols-[auto_minmax(0,1fr)] items-center gap-x-3 gap-y-1.5"
    >
      {bars.map(({ key, fingerprint, from, to, edge }) => (
        <Fragment key={key}>
          <code>{fingerprint}</code>
          <span className="relative block h-5 overflow-hidden rounded bg-track">
            <span
              style={{ ...between(from, to), "--token-hue": hues.get(fingerprint) ?? 0 } as CSSProperties}
              className={`token-fill absolute inset-y-0 ${edge}`}
            />
            <span style={between(secondAt, firstEnd)} className="absolute inset-y-0 border-bad border-x-2 bg-panel/45">
              <span className="hatch absolute inset-0" />
            </span>
          </span>
        </Fragment>
      ))}
      <span />
      <span className="relative h-5 text-[12.5px]">
        <span className={`absolute right-0 whitespace-nowrap font-semibold ${getIncidentLook(incident).color}`}>
          {isPossibleOverlap(incident) ? "Possible overlap" : "Overlap"}: {length}
        </span>
      </span>
    </div>
  );
}

/** @param from share of the width, per cent */
function between(from: number, to: number) {
  return { left: `${from}%`, width: `${Math.max(0, to - from)}%` };
}
