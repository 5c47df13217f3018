// An *unseen loss* is a hold that began during a planned failover, and that only the former master had. No reading saw
// it, so the console learns of it when its client reports a late release. Its record is lost from its start (`endedAt`
// equals `startedAt`), while its holder relied on it until `releasedAt`. Times are monotonic milliseconds.

import { createHold, type HoldRecord } from "@/lib/contract";
import type { HoldReport } from "../../observe/clients/directory";
import { createState, type HoldState } from "../state";

/**
 * @param report the client's report of the late release
 * @param event the ID of the failover
 */
export function createUnseenLoss(resource: string, fingerprint: string, report: HoldReport, event: string): HoldState {
  const [startedAt, at] = [Math.round(report.startedAt), Math.round(report.at)];
  const record: HoldRecord = {
    ...createHold(resource, fingerprint, startedAt),
    ...{ client: report.client, end: "lost", lostBy: "failover", endedAt: startedAt, releasedAt: at, expiresAt: at },
    ...{ provenFrom: startedAt, provenUntil: at, loss: { cause: "failover", event, nodes: [], earlyMs: null } },
  };
  return { ...createState(record), isConfirmed: true, isCounted: true, finishedAt: at };
}

export function isUnseenLoss({ loss, startedAt, endedAt }: HoldRecord): boolean {
  return loss?.cause === "failover" && loss.nodes.length === 0 && endedAt === startedAt;
}

/** A key that was read on a node's second primary. */
export interface SecondPrimaryKey {
  readonly node: string;
  readonly fingerprint: string;
  readonly remainingMs: number | null;
}

/** The hold of such a key. It is lost from when it was read, because the primary never had it. */
export function createSecondPrimaryLoss(resource: string, key: SecondPrimaryKey, now: number): HoldState {
  const at = Math.round(now);
  const record: HoldRecord = {
    ...createHold(resource, key.fingerprint, at),
    ...{ isStartExact: false, end: "lost", lostBy: "failover", endedAt: at },
    expiresAt: key.remainingMs === null ? null : at + Math.round(key.remainingMs),
    loss: { cause: "failover", event: null, nodes: [{ node: key.node, fate: "failover", at }], earlyMs: null },
  };
  return { ...createState(record), isConfirmed: true, isCounted: true };
}
