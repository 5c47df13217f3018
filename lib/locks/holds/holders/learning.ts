// What the releases in a trace show about their families. Times are monotonic milliseconds.

import { PURPOSES, type Purpose } from "@/lib/contract";
import type { Layouts } from "@/lib/masters/layouts";
import type { KeyEvent } from "../../observe/traces/traced-key";
import { mayProve, PROOFS } from "../../recognize/proofs";
import type { LockRules } from "../../recognize/rules";
import { isOutlasted } from "../apply-traces";
import type { Holds } from "../holds";
import { describeValue } from "./attribution";

interface Release extends Extract<KeyEvent, { kind: "released" }> {
  readonly resource: string;
  readonly node: string;
  readonly address: string;
  readonly at: number;
}

interface Learner {
  readonly holds: Holds;
  readonly layouts: Layouts;
  readonly rules?: LockRules | undefined;
}

/** @returns whether the release has just confirmed its family */
export function learnFromRelease(release: Release, { holds, layouts, rules }: Learner): boolean {
  const { resource, node, address, at, acquirer, comparesToken } = release;
  const records = holds.familyRecords;
  const wholeFamily = { resource, purpose: "mutex" } as const;
  // Recognizing a value is the costliest step of a trace, and such a release shows nothing new.
  if (records.findHabits(wholeFamily)?.isSettled && comparesToken && acquirer?.address === address) return false;
  const [value] = acquirer?.values ?? [];
  const content = value === undefined ? null : describeValue(resource, value, layouts);
  const hold = holds.listStates(resource).at(-1)?.record;
  const purpose: Purpose =
    rules?.match(resource)?.intent ?? content?.recognition?.usage?.purpose ?? hold?.purpose ?? "mutex";
  const lock = { resource, purpose };
  if (acquirer?.address === address) {
    if (at - acquirer.at >= (PURPOSES[purpose].age?.probeMs ?? 0))
      records.openHabits(lock).noteOwnRelease(node, comparesToken);
  } else if (purpose === "schedule") records.openHabits(lock).forgetOwnReleases();
  else if (hold !== undefined && (acquirer === null || acquirer.at <= hold.firstSeenAt)) {
    const own = hold.connections.find((each) => each.node === node);
    // Where holders compare their token, a plain delete comes from someone who cleans up after them.
    const isByHolder = comparesToken || records.findHabits(lock)?.comparesToken !== true;
    if (isByHolder && own?.address !== address && isOutlasted(hold)) records.openHabits(lock).noteOutlasted(at);
  }
  if (!comparesToken || !acquirer?.wasOnlyIfAbsent || !content?.fingerprint) return false;
  return (
    mayProve("releases", resource, content) &&
    records.openHabits(wholeFamily).noteComparedRelease(content.fingerprint, PROOFS.releases.behavior.timesMin)
  );
}
