// A hold ID carries what a preview recorded, so that any console or command can check it:
//
//     FINGERPRINT-CLOCK.c.NODE….NODE-AT-TIME…-TIME-a
//
// A NODE is a node's name and then `s` for spared, `u` for unread, or for shown `p` and the index of its
// TIME, if that was read. The last part is there if the holder was alive. Other letters in these places mean nothing.

import * as z from "zod";
import { fingerprintOf } from "@/lib/engine/redis";
import { type KeyRecord, NO_TTL } from "@/lib/locks";
import type { Master } from "@/lib/masters";

/** What a preview recorded. Nodes are named by `nameNode`. */
export interface PreviewedHold {
  readonly fingerprint: string;
  /** The node whose clock dates the preview. */
  readonly clock: string;
  /** Unix time in milliseconds on that node's clock, since the clocks of two consoles may differ. */
  readonly at: number;
  /** The expiry times of the shown keys; undefined if none was read. */
  readonly expiry: readonly number[] | undefined;
  /** The preview said that the holder is alive. */
  readonly isAlive: boolean;
  readonly nodes: ReadonlyMap<string, KeyRecord>;
}

const NAME_LENGTH = 8;
export const HOLD_ID_LENGTH_MAX = 600;

export const holdIdSchema = z
  .string()
  .max(HOLD_ID_LENGTH_MAX)
  .regex(
    /^[0-9a-f]{8}-[0-9a-f]{8}\.[cd](\.[0-9a-f]{8}([su]|[wp]\d{0,2}))+-\d{1,16}(-(never|\d{1,16}))*(-[aw])?$/,
    "the holdId that a dry run returned",
  )
  .optional()
  .describe(
    "The `holdId` of a dry run. Without it or `expiry`, only a token of this engine is removed. " +
      "If the key was written since the dry run, the error is `lock_changed`.",
  );

export function nameNode({ id }: Master): string {
  return fingerprintOf(id);
}

export function formatHoldId({ fingerprint, clock, at, expiry = [], ...hold }: PreviewedHold): string {
  const nodes = Array.from(hold.nodes, ([name, node]) => {
    if (node.kind !== "shown") return name + (node.kind === "spared" ? "s" : "u");
    return `${name}p${node.expiries.map((time) => expiry.indexOf(time)).join("")}`;
  });
  const records = [clock, "c", ...nodes].join(".");
  return [fingerprint, records, at, ...expiry.map(formatTime), ...(hold.isAlive ? ["a"] : [])].join("-");
}

export function parseHoldId(holdId: string): PreviewedHold {
  const [fingerprint = "", records = "", at, ...rest] = holdId.split("-");
  const [clock = "", , ...named] = records.split(".");
  const times = rest.filter((part) => /^(never|\d+)$/.test(part)).map(parseTime);
  const nodes = named.map((part): [string, KeyRecord] => {
    const [name, mark, index] = [part.slice(0, NAME_LENGTH), part[NAME_LENGTH], part.slice(NAME_LENGTH + 1)];
    if (mark === "s" || mark === "u") return [name, { kind: mark === "s" ? "spared" : "unread" }];
    return [name, { kind: "shown", expiries: times.filter((_, each) => `${each}` === index) }];
  });
  return {
    fingerprint,
    clock,
    at: Number(at),
    expiry: times.length === 0 ? undefined : times,
    isAlive: rest.includes("a"),
    nodes: new Map(nodes),
  };
}

/** A node that the ID does not name, such as one that has another name here, may have any of its expiry times. */
export function findRecord({ nodes, expiry = [] }: PreviewedHold, master: Master): KeyRecord {
  return nodes.get(nameNode(master)) ?? { kind: "shown", expiries: expiry };
}

/** The `expiry` of a dry run's answer. */
export function formatExpiry(times: readonly number[] | undefined): string | undefined {
  return times?.map(formatTime).join(",");
}

/** The `expiry` of a request; undefined for "any". */
export function parseExpiry(expiry: string | undefined): readonly number[] | undefined {
  return expiry === "any" ? undefined : expiry?.split(",").map(parseTime);
}

function formatTime(time: number): string {
  return time === NO_TTL ? "never" : String(time);
}

function parseTime(text: string): number {
  return text === "never" ? NO_TTL : Number(text);
}
