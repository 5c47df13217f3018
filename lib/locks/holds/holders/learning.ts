// What the releases in a trace show about their families. Times are monotonic milliseconds.

import { type HoldRecord, PURPOSES, type Purpose, selectConnection } from "@/lib/contract";
import { isNamedLikeData, type Layouts } from "@/lib/masters/layouts";
import type { Holds } from "../holds";
import type { LockRules } from "../../recognize/rules";
import { describeValue, looksUnique } from "./attribution";
import type { KeyEvent } from "../../observe/traces/traced-key";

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

/** Some scheduled tasks of one family run in the background and others do not, so each name is learned by itself. */
export function findLearningName(
  holds: Holds,
  { resource, purpose }: Pick<HoldRecord, "resource" | "purpose">,
): string {
  return purpose === "schedule" ? resource : holds.families.find(resource);
}

/** @returns whether the release has just confirmed its family */
export function learnFromRelease(release: Release, { holds, layouts, rules }: Learner): boolean {
  const { resource, node, address, at, acquirer, comparesToken } = release;
  const { traced } = holds;
  const learned = traced.find(holds.families.find(resource));
  const isLearned = learned?.isConfirmed && learned.keepsConnections && learned.comparesToken;
  // Recognizing a value is the costliest step of a trace, and such a release shows nothing new.
  if (isLearned && comparesToken && acquirer?.address === address) return false;
  const [value] = acquirer?.values ?? [];
  const content = value === undefined ? null : describeValue(resource, value, layouts);
  const hold = holds.listStates(resource).at(-1)?.record;
  const purpose: Purpose =
    rules?.match(resource)?.intent ?? content?.recognition?.usage?.purpose ?? hold?.purpose ?? "mutex";
  const name = findLearningName(holds, { resource, purpose });
  if (acquirer?.address === address) {
    if (at - acquirer.at >= (PURPOSES[purpose].age?.probeMs ?? 0)) traced.noteOwnRelease(name, node, comparesToken);
  } else if (purpose === "schedule") traced.forgetOwnReleases(name);
  else if (hold !== undefined && (acquirer === null || acquirer.at <= hold.firstSeenAt)) {
    const own = hold.connections.find((each) => each.node === node);
    // Where holders compare their token, a plain delete comes from someone who cleans up after them.
    const isByHolder = comparesToken || traced.find(name)?.comparesToken !== true;
    if (isByHolder && own?.address !== address && isOutlasted(hold)) traced.noteOutlasted(name, at);
  }
  if (!comparesToken || !acquirer?.wasOnlyIfAbsent || !content?.fingerprint || !looksUnique(content)) return false;
  return (
    !isNamedLikeData(resource, content.recognition?.id) &&
    traced.noteLockCycle(holds.families.find(resource), content.fingerprint)
  );
}

/** Whether the hold's connection has closed for a reason that could be taken for a crash the next time. */
export function isOutlasted({ connections }: HoldRecord): boolean {
  const { status, cause } = selectConnection(connections) ?? {};
  return status === "closed" && cause !== "server" && cause !== "console" && cause !== "timeout";
}
