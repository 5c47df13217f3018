import { isOtherPrimary } from "@/lib/contract";
import { fingerprintOfBytes } from "@/lib/engine/redis";
import { toKeySample } from "@/lib/masters";
import { shareRuns } from "../common/shared-work";
import { Rotation } from "../diagnose/rows/rotation";
import type { Parts } from "./wiring";

/** At most this many locks are read at a time, and each at most once in `READ_EVERY_MS`. */
const READ_MAX = 50;
const READ_EVERY_MS = 1000;

/** Finds the holders that a second primary has granted listed locks to. Its demotion removes their keys, but does not stop them. */
export class SecondPrimaries {
  readonly #parts: Parts;
  #rotation: Rotation | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Sends nothing unless a node has two primaries. */
  readonly read = shareRuns(async (): Promise<void> => {
    const { options, servers, store } = this.#parts;
    const { clock, masters, layouts } = options;
    if (options.isCliCommand || masters.every(({ id }) => servers.findTwoPrimaries(id) === undefined)) return;
    this.#rotation ??= new Rotation(store.rows, READ_MAX, READ_EVERY_MS);
    // A key on one of several independent nodes is not a hold.
    const [only, ...more] = servers.assess();
    if (only === undefined || more.length > 0 || masters.length > 1 || only.group.slots !== undefined) return;
    const { master, group } = only;
    const rows = this.#rotation.take(clock.now(), () => store.rows.groups.select((row) => row.confirmedBy != null));
    for (const { address } of group.servers.filter((each) => isOtherPrimary(each) && each.problem === undefined))
      for (const { resource } of rows) {
        const key = (await master.replication?.readKey(address, resource))?.key;
        if (key === undefined) break;
        const owner = layouts.identify(toKeySample(key, options.wallClock()))?.owner ?? key.value;
        if (owner == null) continue;
        const found = { node: master.id, fingerprint: fingerprintOfBytes(owner), remainingMs: key.remainingMs };
        store.holds.noteSecondPrimary(resource, found, clock.now());
      }
  });
}
