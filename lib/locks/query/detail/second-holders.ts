import { formatDuration, isOtherPrimary, type LockState, type ServerFinding, type ServerGroup } from "@/lib/contract";
import { RecentMap } from "../../common/recent-map";
import { measureRecentMs } from "../../observe/servers/replacement";

const LOCKS_MAX = 1000;

/** Remembers the keys that were read on a second primary. Its demotion removes them, but does not stop their holders. */
export class SecondHolders {
  /** `until` is the key's expiry, in Unix milliseconds. */
  readonly #byResource = new RecentMap<{ readonly address: string; readonly until: number }>(LOCKS_MAX);

  /** Notes what this reading shows of the lock, and returns the finding about a key that was demoted away since. */
  recall(
    { resource, readAt }: Pick<LockState, "resource" | "readAt">,
    groups: readonly ServerGroup[],
  ): ServerFinding[] {
    const others = groups.flatMap(({ servers }) => servers.filter(isOtherPrimary));
    for (const { address, key } of others) {
      if (key?.value === "other")
        this.#byResource.set(resource, { address, until: readAt + (key.remainingMs ?? measureRecentMs(0)) });
      // The key went while that server was a primary, so it was released or has expired.
      else if (key !== undefined && this.#byResource.get(resource)?.address === address)
        this.#byResource.delete(resource);
    }
    const known = this.#byResource.get(resource);
    if (known === undefined || known.until <= readAt || others.some(({ address }) => address === known.address))
      return [];
    return [
      {
        kind: "two_primaries",
        severity: "critical",
        headline: `${known.address} had granted this lock to another holder while it was a second primary`,
        effect: `That holder may rely on it for another ${formatDuration(known.until - readAt)}, although the primary lacks its key.`,
        nextStep: `Check whether the holder that used ${known.address} is still working, and stop it if the work must not run twice.`,
      },
    ];
  }
}
