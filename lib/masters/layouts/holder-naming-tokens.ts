import { type Layout, stringLayout } from "./layout";
import { isoTime } from "./times";

/** `MACHINE_pid_guid`: how DistributedLock names holders and waiters. */
export const MACHINE_ID = /^(.+)_(\d+)_[0-9a-f]{32}$/;

/**
 * Whether the first part of a `MACHINE_ID` looks like a host name. Session and API tokens such as `user_42_<MD5>` match
 * that pattern too, but start with a plain word, which few host names are.
 */
export function startsWithHostName(id: string): boolean {
  const name = MACHINE_ID.exec(id)?.[1] ?? "";
  return /^[A-Za-z0-9.-]+$/.test(name) && !/^[A-Z]?[a-z]+$/.test(name);
}

const DISTRIBUTED_LOCK = {
  id: "distributed-lock-net",
  label: "DistributedLock (.NET)",
  value: MACHINE_ID,
  holder: (match: RegExpExecArray) => `${match[1]}, pid ${match[2]}`,
};

/** Clients whose value names its holder: host, process or time. */
export const holderNamingTokens: readonly Layout[] = [
  stringLayout({
    id: "shedlock",
    locksOn: "one_server",
    label: "ShedLock",
    releasesByTtl: true,
    usage: { purpose: "schedule" },
    ignoresToken: true,
    confidence: "certain",
    value: /^ADDED:([0-9T:.Z+-]+)@([^:]+):[0-9a-f-]{36}$/,
    holder: (match) => `${match[2]}, since ${match[1]}`,
    holderProcess: (match) => match[2] ?? null,
  }),
  stringLayout({
    id: "distributed-lock-net-writer-waiting",
    label: "DistributedLock (.NET), waiting writer",
    confidence: "certain",
    value: /^(.+)_(\d+)_[0-9a-f]{32}_WRITERWAITING$/,
    holder: (match) => `${match[1]}, pid ${match[2]}, waiting for readers`,
  }),
  stringLayout({ ...DISTRIBUTED_LOCK, confidence: "certain", isLikely: ({ value }) => startsWithHostName(value) }),
  stringLayout({ ...DISTRIBUTED_LOCK, confidence: "possible" }),
  stringLayout({
    id: "redlock-universal-lean",
    locksOn: "one_server",
    label: "redlock-universal, lean lock",
    confidence: "probable",
    // The middle number is Math.random(), in version 0.8 in base 36.
    value: /^(\d{13})-(?:0?\.\d+(?:e-\d+)?|[0-9a-z]{1,14})-(\d+)$/,
    holder: (match) => `pid ${match[2]}, since ${isoTime(Number(match[1]))}`,
    holderProcess: (match) => `pid ${match[2]}`,
  }),
  stringLayout({
    id: "redlock-universal-metadata",
    label: "redlock-universal, value with metadata",
    confidence: "possible",
    value: /^([^:\s]+):(\d{13}):[0-9a-f]{16}$/,
    holder: (match) => `${match[1]}, since ${isoTime(Number(match[2]))}`,
    holderProcess: (match) => match[1] ?? null,
  }),
];
