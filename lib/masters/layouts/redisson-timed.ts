import { type Bytes, bytesOf, isText } from "./bytes";
import { countOf, isComplete, type Layout, ownerOfMembers, pairsOf, sharedBy } from "./layout";
import { describeClient, HOLDER, nameOf, notify, WAITER_PROBE_DEFAULTS } from "./redisson";
import { NOBODY_HOLDS, recipe, refused, SEMAPHORE_REASON } from "./release";
import { findUnexpiredHolders, livesUntil } from "./times";

// Objects of Redisson that store in the key when each holder's time ends, by the clocks of the clients.

/** One lock of a FasterMultiLock. */
interface MultiLockEntry {
  /** The hash field that stores the owner. Its name is a digest of the locked value. */
  readonly name: Bytes;
  /** Client and thread. */
  readonly owner: Bytes;
  readonly expiryField: Bytes;
  readonly countField: Bytes;
}

/**
 * FasterMultiLock: many locks in one hash, with three fields each. The fields of a dead holder stay until another client takes its lock, or the whole
 * key expires, which every holder postpones.
 */
const multiLock: Layout = {
  id: "redisson-multi",
  label: "Redisson multi-lock",
  type: "hash",
  locksOn: "one_server",
  identify(sample) {
    const { key, elements, at } = sample;
    const fields = new Map(pairsOf(sample));
    const locked = listMultiLockEntries(fields);
    if (!locked.some(({ owner, expiryField }) => HOLDER.test(owner) || fields.has(expiryField))) return null;
    const own = bytesOf(key);
    const isWhole = isComplete(sample);
    // If the hash is too large to read whole, the sample has only one of its locks. Expiries are then ignored, since
    // the other locks may be held.
    const untilOf = ({ expiryField }: MultiLockEntry) => livesUntil(fields.get(expiryField));
    const { holders, heldUntil } = isWhole ? findUnexpiredHolders(locked, untilOf, at) : { holders: locked };
    const members = holders.map(({ name, owner }) => `${name} ${owner}`);
    return {
      confidence: "certain",
      ...sharedBy(sample, members, (member) => WAITER_PROBE_DEFAULTS.nameOf(member.slice(member.lastIndexOf(" ") + 1))),
      holderLabel: isWhole ? holdersOf(holders) : `${Math.floor((elements?.size ?? 0) / 3)} locks in one hash`,
      holderProcess: isWhole ? findSoleClient(holders) : undefined,
      heldUntil,
      owner: ownerOfMembers(sample, members),
      release() {
        if (!isWhole) return refused("The key has too many locks to compare.");
        if (holders.length === 0) return NOBODY_HOLDS;
        return recipe(
          key,
          holders.map(({ name, owner }) => ({ kind: "element", key: own, element: name, value: owner })),
          [
            ...holders
              .flatMap(({ name, expiryField, countField }) => [name, expiryField, countField])
              .map((element) => ({ kind: "remove" as const, key: own, element })),
            notify("redisson_lock__channel", key),
          ],
        );
      },
    };
  },
};

/**
 * Lists the locks in a FasterMultiLock hash. A lock's count field is named after lock and owner, or in older versions
 * after the lock only.
 */
function listMultiLockEntries(fields: ReadonlyMap<Bytes, Bytes>): readonly MultiLockEntry[] {
  return [...fields].flatMap(([name, owner]) => {
    const countField = [`${name}:${owner}:lock_count`, `${name}:lock_count`].find((field) => fields.has(field));
    return countField === undefined ? [] : [{ name, owner, expiryField: `${name}:${owner}:expire_time`, countField }];
  });
}

function holdersOf(locked: readonly MultiLockEntry[]): string {
  const owners = [...new Set(locked.map(({ owner }) => owner))];
  const [only] = owners;
  if (only === undefined) return "no holder: the last one expired";
  const match = HOLDER.exec(only);
  const who = owners.length > 1 ? `${owners.length} holders` : match === null ? only : nameOf(match);
  return locked.length === 1 ? who : `${who}, ${locked.length} locks in one hash`;
}

function findSoleClient(locked: readonly MultiLockEntry[]): string | undefined {
  const match = HOLDER.exec(locked[0]?.owner ?? "");
  return match !== null && locked.every(({ owner }) => owner === match.input) ? describeClient(match) : undefined;
}

/** PermitExpirableSemaphore: the permits in use, in a sorted set. Another key has the number of free ones. */
const permits: Layout = {
  id: "redisson-permits",
  label: "Redisson expirable permits",
  type: "zset",
  locksOn: "one_server",
  identify(sample) {
    const { key, elements, at } = sample;
    // Redisson always puts a hash tag in this name.
    if (!key.endsWith(":timeout") || !key.includes("{")) return null;
    const members = pairsOf(sample);
    if (members.length === 0 || !members.every(([member]) => isPermit(member))) return null;
    const isWhole = isComplete(sample);
    const untilOf = ([, end]: readonly [Bytes, Bytes]) => livesUntil(end);
    const { holders, heldUntil } = isWhole ? findUnexpiredHolders(members, untilOf, at) : { holders: members };
    const taken = holders.map(([member]) => member);
    const count = isWhole ? holders.length : (elements?.size ?? 0);
    return {
      confidence: "probable",
      ...sharedBy(sample, taken),
      holderProcess: null,
      holderLabel: count === 0 ? "no permit taken" : `${countOf(count, "permit")} taken`,
      heldUntil,
      owner: ownerOfMembers(sample, taken),
      release: () => refused(SEMAPHORE_REASON),
    };
  },
  waiters: (key) => ({
    ...WAITER_PROBE_DEFAULTS,
    sources: [{ kind: "subscribers", channel: `redisson_sc:${bytesOf(key).slice(0, -":timeout".length)}` }],
  }),
};

/** Whether a member is a permit ID: 16 random bytes, which older versions write as hexadecimal digits. */
function isPermit(member: Bytes): boolean {
  return /^[0-9a-f]{32}$/.test(member) || (member.length === 16 && !isText(member));
}

/** Objects of Redisson whose holders have an end time in the key. */
export const timedRedisson: readonly Layout[] = [multiLock, permits];
