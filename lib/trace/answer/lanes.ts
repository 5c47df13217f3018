// Turns the join into a timeline with one lane for each client.

import type { TraceMark, TraceTimeline } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { TraceFacts } from "../find/finding";
import { hasFailed, isRefused, nameOwner } from "../find/tests/each-client";
import type { Join } from "../join/join";
import type { JoinedHold, JudgedRound } from "../join/outcomes";
import { findEnd, findUseAfter, isProof } from "../join/overlaps";
import { listDone } from "../join/rounds";
import { CLOCK_ERROR_MS } from "../join/timeline";
import { CLIENTS_MAX } from "./rows";

/** A lane has at most this many marks of one kind. Those that begin in the same part of the period become one. */
const MARKS_MAX = 100;
const HARMFUL: readonly TraceMark["kind"][] = ["lost_keys", "second_holder", "deleted_keys"];

type Mark = TraceMark & { readonly label: string };

/** @param toUnixTime converts the join's clock */
export function toTimeline(facts: TraceFacts, toUnixTime: (at: number) => number): TraceTimeline {
  const { join } = facts;
  const [from, until] = [toUnixTime(join.from), toUnixTime(Math.max(join.from, join.until))];
  const clip = (at: number): number => Math.min(until, Math.max(from, toUnixTime(at)));
  const findSlot = (at: number): number =>
    Math.min(MARKS_MAX - 1, Math.floor((MARKS_MAX * (clip(at) - from)) / (until - from || 1)));
  const visible = listMarks(facts).filter((mark) => mark.until >= join.from && mark.from <= join.until);
  const lanes = Array.from(
    Map.groupBy(visible, ({ label }) => label),
    ([label, own]) => ({
      label,
      marks: Array.from(Map.groupBy(own, (mark) => `${mark.kind} ${findSlot(mark.from)}`).values(), (alike) => ({
        kind: alike[0].kind,
        from: clip(alike[0].from),
        until: clip(alike.reduce((last, mark) => Math.max(last, mark.until), join.from)),
      })),
    }),
  );
  const countHarm = ({ marks }: (typeof lanes)[number]): number =>
    marks.filter(({ kind }) => HARMFUL.includes(kind)).length;
  lanes.sort((a, b) => countHarm(b) - countHarm(a) || b.marks.length - a.marks.length);
  const shown = lanes.slice(0, CLIENTS_MAX).sort((a, b) => a.label.localeCompare(b.label, "en", { numeric: true }));
  return { from, until, lanes: shown };
}

function listMarks(facts: TraceFacts): Mark[] {
  const { join } = facts;
  const overlaps = join.overlaps.filter(({ isProven }) => isProven);
  const deletions = join.deletions.filter(({ level }) => level !== "guess");
  const seconds = new Set(overlaps.map(({ second }) => second));
  const harmed = new Set([...overlaps.map(({ first }) => first), ...deletions.map(({ hold }) => hold)]);
  const deleting = new Set(deletions.map(({ round }) => round));
  const ofHolds = join.holds.flatMap((hold): Mark[] => {
    const label = nameOwner(hold.token, join) ?? "unknown client";
    const [end, keptUntil] = [findEnd(hold), Math.max(hold.from, findEndOfKeys(hold, join))];
    const kind = seconds.has(hold) ? "second_holder" : hold.outcome === "quorum" ? "held" : "may_have_held";
    const held: Mark = { label, kind, from: hold.from, until: Math.min(end, keptUntil) };
    const isLost = keptUntil + CLOCK_ERROR_MS < end && (harmed.has(hold) || isUsedAfter(hold, keptUntil, join));
    return isLost ? [held, { label, kind: "lost_keys", from: keptUntil, until: end }] : [held];
  });
  const ofRounds = join.clients.flatMap(({ label, rounds }) =>
    rounds.flatMap((round): Mark | [] => {
      const kind = deleting.has(round) ? "deleted_keys" : findFailure(round);
      return kind === null ? [] : { label, kind, from: round.at, until: round.at };
    }),
  );
  return [...ofHolds, ...ofRounds];
}

/** The time from which too few nodes had the hold's key. */
function findEndOfKeys({ keys }: JoinedHold, { nodes }: Join): number {
  const byNode = Map.groupBy(keys, ({ node }) => node);
  const ends = Array.from(byNode.values(), (own) => Math.max(...own.map(({ until }) => until))).sort((a, b) => b - a);
  const quorum = quorumOf(nodes.length);
  return ends[(ends.length >= quorum ? quorum : quorumOf(ends.length || 1)) - 1] ?? Number.NEGATIVE_INFINITY;
}

/** Whether the holder still counted on the lock. An untraced node may have its key. */
function isUsedAfter(hold: JoinedHold, time: number, { nodes }: Join): boolean {
  const isKnown = hold.outcome === "quorum" && nodes.every(({ isTracedThroughout }) => isTracedThroughout);
  return isKnown && isProof(findUseAfter(hold, time + CLOCK_ERROR_MS));
}

function findFailure(round: JudgedRound): TraceMark["kind"] | null {
  if (round.kind === "release") return listDone(round).length === 0 ? "found_no_key" : null;
  if (!hasFailed(round)) return null;
  return isRefused(round) ? "refused" : "failed";
}
