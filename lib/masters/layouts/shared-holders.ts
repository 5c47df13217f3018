import { type Bytes, bytesOf } from "./bytes";
import { isSidekiqLock } from "./helper-keys";
import { MACHINE_ID, startsWithHostName } from "./holder-naming-tokens";
import {
  countOf,
  isComplete,
  jointOwner,
  type KeySample,
  type Layout,
  ownerOfMembers,
  pairsOf,
  sharedBy,
  stringLayout,
  type Usage,
} from "./layout";
import { NOBODY_HOLDS, refused, removeMembers, SEMAPHORE_REASON, TOO_MANY_HOLDERS } from "./release";
import { findUnexpiredHolders, livesUntil, type UnexpiredHolders } from "./times";

// Sorted sets, sets and hashes with one element per holder: several clients may hold at the same time.

const SYMFONY_TOKEN = /^[A-Za-z0-9+/]{43}=$/;
const SYMFONY_WRITE = "__write__";
/** Up to this many holders are listed by name. */
const NAMED_MAX = 3;
const NO_HOLDER = "no holder: the last one expired";
const NO_PERMIT = "no permit taken";

const symfony: Layout = {
  id: "symfony",
  label: "Symfony Lock",
  type: "zset",
  locksOn: "either",
  identify(sample) {
    const members = pairsOf(sample).map(([member]) => member);
    const isWrite = members.includes(SYMFONY_WRITE);
    const tokens = members.filter((member) => member !== SYMFONY_WRITE);
    if (tokens.length === 0 || !tokens.every((token) => SYMFONY_TOKEN.test(token))) return null;
    const { holders, heldUntil } = membersAlive(sample, tokens);
    const label = isWrite ? "held exclusively" : countOf(holders.length, "reader");
    return {
      confidence: isWrite ? "certain" : expiresWithLastMember(sample) ? "probable" : "possible",
      holderLabel: holders.length === 0 ? NO_HOLDER : label,
      ...(isWrite ? {} : sharedBy(sample, holders)),
      holderProcess: null,
      heldUntil,
      owner: ownerOfMembers(sample, holders),
      release() {
        if (!isComplete(sample)) return TOO_MANY_HOLDERS;
        const others = members.filter((member) => !holders.includes(member));
        return holders.length === 0 ? NOBODY_HOLDS : removeMembers(sample.key, holders, others);
      },
    };
  },
};

/** Covers the round trip and the error in the node's estimated time. */
const SCORE_TO_EXPIRY_TOLERANCE_MS = 5000;

/**
 * Whether the key expires at its highest score, as Symfony's do. An index of sessions or hashes has similar members,
 * but not this expiry.
 */
function expiresWithLastMember(sample: KeySample): boolean {
  const { at, remainingMs, hasExpiry } = sample;
  const lastMs = Math.max(...pairsOf(sample).map(([, score]) => livesUntil(score)));
  if (!hasExpiry || !Number.isFinite(lastMs)) return false;
  if (at === undefined || typeof remainingMs !== "number") return true;
  return isComplete(sample) ? Math.abs(at + remainingMs - lastMs) < SCORE_TO_EXPIRY_TOLERANCE_MS : lastMs > at;
}

const redisSemaphore: Layout = {
  id: "redis-semaphore-semaphore",
  label: "redis-semaphore semaphore",
  type: "zset",
  locksOn: "either",
  identify(sample) {
    const permits = pairsOf(sample);
    if (!sample.key.startsWith("semaphore:") || permits.length === 0) return null;
    const living = permitsAlive(permits, sample);
    return {
      confidence: permits.every(([member]) => /^[0-9a-f]{8}-[0-9a-f-]{27}/.test(member)) ? "probable" : "possible",
      holderLabel: permitsTaken(sample, living),
      holderProcess: null,
      ...sharedBy(sample, living),
      owner: ownerOfMembers(sample, living),
      release: () => refused(SEMAPHORE_REASON),
    };
  },
};

/**
 * Returns the permits that have not expired. A score is when the permit was taken or extended, and each of those resets
 * the key's TTL to a permit's lifetime. So a permit has expired if it is older than the latest one by more than the
 * key's remaining TTL.
 */
function permitsAlive(permits: readonly (readonly [Bytes, Bytes])[], { remainingMs }: KeySample): readonly Bytes[] {
  const latest = Math.max(...permits.map(([, score]) => Number(score)));
  const living = permits.filter(([, score]) => latest - Number(score) <= (remainingMs ?? Number.POSITIVE_INFINITY));
  return living.map(([member]) => member);
}

const distributedLockSemaphore: Layout = {
  id: "distributed-lock-net-semaphore",
  label: "DistributedLock (.NET) semaphore",
  type: "zset",
  locksOn: "one_server",
  identify(sample) {
    const members = pairsOf(sample).map(([member]) => member);
    if (!areMachines(members)) return null;
    const { holders, heldUntil } = membersAlive(sample, members);
    const size = isComplete(sample) ? holders.length : (sample.elements?.size ?? 0);
    return {
      confidence: members.some(startsWithHostName) ? "certain" : "possible",
      holderLabel: holders.length === 0 ? NO_PERMIT : machinesOf(holders, size),
      ...sharedBy(sample, holders, nameMachine),
      heldUntil,
      owner: ownerOfMembers(sample, holders),
      release: () => refused(SEMAPHORE_REASON),
    };
  },
};

const distributedLockReaders: Layout = {
  id: "distributed-lock-net-readers",
  label: "DistributedLock (.NET) readers",
  type: "set",
  locksOn: "either",
  identify(sample) {
    const members = sample.elements?.words ?? [];
    // Of a large set no member is read. A large set without an expiry is more likely a list of people.
    const isLarge = members.length === 0 && sample.hasExpiry && sample.key.endsWith(".readers");
    if (!isLarge && !areMachines(members)) return null;
    const size = sample.elements?.size ?? 0;
    return {
      confidence: members.some(startsWithHostName) ? "certain" : "possible",
      holderLabel: isLarge ? countOf(size, "reader") : machinesOf(members, size),
      ...sharedBy(sample, members, nameMachine),
      owner: ownerOfMembers(sample, members),
      release: () => (isComplete(sample) ? removeMembers(sample.key, members) : TOO_MANY_HOLDERS),
    };
  },
};

const SIDEKIQ_JOB_ID = /^[0-9a-f]{24}$/;
const UNIQUE_JOB: Usage = {
  purpose: "unique",
  setsNoTtl: true,
  howToClear:
    "delete the lock on the Locks tab of Sidekiq's web UI, or call `SidekiqUniqueJobs::Digests.new.delete_by_digest` with the key without `:LOCKED`",
};
const WHILE_EXECUTING: Usage = { ...UNIQUE_JOB, purpose: "mutex" };

/** The digest in a lock's name, as a Ruby string. Every byte that Ruby or a terminal could interpret is escaped. */
function quoteDigest(key: string): string {
  const escapeByte = (byte: string): string => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`;
  return `"${bytesOf(key.slice(0, key.lastIndexOf(":"))).replace(/[^\w:.{}/-]/g, escapeByte)}"`;
}

/** `Digests` also deletes the keys of an expiring lock, and unlike `ExpiringDigests` it exists in every version. */
function explainSidekiqRefusal(key: string): string {
  const digest = quoteDigest(key);
  const call = key.endsWith(":EXISTS") ? `del(digest: ${digest})` : `new.delete_by_digest(${digest})`;
  const note = key.startsWith("uniquejobs:") ? "" : " Leave out a prefix that redis-namespace adds.";
  return `Several keys of sidekiq-unique-jobs must change together.${note} If the job is gone, run in the application's Ruby console: \`SidekiqUniqueJobs::Digests.${call}\``;
}

const sidekiq: Layout = {
  id: "sidekiq-unique-jobs",
  label: "sidekiq-unique-jobs",
  type: "hash",
  locksOn: "one_server",
  identify(sample) {
    if (!isSidekiqLock(sample.key, ":LOCKED")) return null;
    const jobs = pairsOf(sample).map(([job]) => job);
    // Under another prefix, the content must show that this is not an application's own hash.
    if (!sample.key.includes("uniquejobs:") && !jobs.some((job) => SIDEKIQ_JOB_ID.test(job))) return null;
    return {
      confidence: "certain",
      holderLabel: jobs.length === 1 ? `job ${jobs[0]}` : countOf(sample.elements?.size ?? 0, "job"),
      usage: sample.key.endsWith(":RUN:LOCKED") ? WHILE_EXECUTING : UNIQUE_JOB,
      owner: jobs.length === 0 ? bytesOf(sample.key) : jointOwner(jobs),
      release: () => refused(explainSidekiqRefusal(sample.key)),
    };
  },
};

function sidekiq6(purpose: "unique" | "mutex"): Layout {
  return stringLayout({
    id: "sidekiq-unique-jobs-6",
    label: "sidekiq-unique-jobs 6",
    confidence: "certain",
    locksOn: "one_server",
    key: { test: (key) => isSidekiqLock(key, ":EXISTS") && key.endsWith(":RUN:EXISTS") === (purpose === "mutex") },
    value: /^[ -~]{1,200}$/,
    isLikely: ({ key, value }) => key.includes("uniquejobs:") || SIDEKIQ_JOB_ID.test(value),
    holder: ([job]) => `job ${job}`,
    holderProcess: () => null,
    usage: {
      purpose,
      setsNoTtl: true,
      howToClear:
        "delete the lock on the Unique Digests tab of Sidekiq's web UI, or call `SidekiqUniqueJobs::Digests.del(digest: KEY)` with the key without `:EXISTS`",
    },
    refusal: explainSidekiqRefusal,
  });
}

export const sharedHolders: readonly Layout[] = [
  sidekiq,
  sidekiq6("unique"),
  sidekiq6("mutex"),
  symfony,
  redisSemaphore,
  distributedLockSemaphore,
  distributedLockReaders,
];

function areMachines(members: readonly Bytes[]): boolean {
  return members.length > 0 && members.every((member) => MACHINE_ID.test(member));
}

function nameMachine(member: Bytes): string {
  const [, machine, pid] = MACHINE_ID.exec(member) ?? [];
  return `${machine}, pid ${pid}`;
}

function machinesOf(members: readonly Bytes[], size: number): string {
  const names = members.slice(0, NAMED_MAX).map(nameMachine);
  return size > names.length ? `${names.join("; ")} and ${size - names.length} more` : names.join("; ");
}

/**
 * Returns the unexpired members of a sorted set whose scores are expiry times. In a large set only the members that
 * expire first are read, so all of them count as holders.
 */
function membersAlive(sample: KeySample, members: readonly Bytes[]): UnexpiredHolders<Bytes> {
  if (!isComplete(sample)) return { holders: members };
  const scores = new Map(pairsOf(sample));
  return findUnexpiredHolders(members, (member) => livesUntil(scores.get(member)), sample.at);
}

function permitsTaken(sample: KeySample, living: readonly Bytes[]): string {
  const count = isComplete(sample) ? living.length : (sample.elements?.size ?? 0);
  return count === 0 ? NO_PERMIT : `${countOf(count, "permit")} taken`;
}
