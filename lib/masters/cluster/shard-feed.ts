import type { ChangeFeed, ChangeListener } from "../master";
import { Tracking } from "../reading/tracking";
import type { Member } from "./member";
import type { Members } from "./members";

interface Tracked {
  readonly feed: ChangeFeed;
  isArmed: boolean;
  bufferWarning?: string | null;
}

/** The changes on all readable shards. Whenever a shard joins them, the listener is armed again and so rescans. */
export class ShardFeed implements ChangeFeed {
  readonly #members: Members;
  readonly #prefixes: readonly string[];
  readonly #listener: ChangeListener;
  readonly #shards = new Map<Member, Tracked>();
  readonly #unsubscribe: () => void;
  #isArmed = false;
  #gaps = "";

  constructor(members: Members, prefixes: readonly string[], listener: ChangeListener) {
    this.#members = members;
    this.#prefixes = prefixes;
    this.#listener = listener;
    this.#unsubscribe = members.onUpdate(() => this.#update());
    this.#update();
  }

  async fence(): Promise<boolean> {
    const fences = await Promise.all([...this.#shards.values()].map(({ feed }) => feed.fence()));
    return this.#isArmed && fences.every(Boolean);
  }

  async close(): Promise<void> {
    this.#unsubscribe();
    this.#isArmed = false;
    await Promise.all([...this.#shards.values()].map(({ feed }) => feed.close()));
  }

  #update(): void {
    const { readable } = this.#members;
    for (const [member, { feed }] of this.#shards) {
      if (readable.includes(member)) continue;
      this.#shards.delete(member);
      void feed.close();
      if (this.#isArmed) this.#listener.lost("a shard cannot be read", false);
      this.#isArmed = false;
    }
    for (const member of readable) if (!this.#shards.has(member)) this.#track(member);
    const gaps = this.#members
      .listGaps()
      .map(({ id }) => id)
      .join();
    const wasArmed = this.#isArmed;
    const isRescanDue = !wasArmed || gaps !== this.#gaps;
    this.#gaps = gaps;
    this.#isArmed = readable.length > 0 && [...this.#shards.values()].every(({ isArmed }) => isArmed);
    if (this.#isArmed && isRescanDue) this.#listener.armed();
    else if (wasArmed && !this.#isArmed) this.#listener.lost("a shard is reconnecting", false);
  }

  #track(member: Member): void {
    const listener: ChangeListener = {
      armed: () => {
        tracked.isArmed = true;
        this.#update();
      },
      changed: (resources) => this.#listener.changed(resources),
      dropped: (keys) => this.#listener.dropped?.(keys),
      bufferChecked: (warning) => {
        tracked.bufferWarning = warning;
        const unbounded = [...this.#shards.values()].find(({ bufferWarning }) => bufferWarning);
        this.#listener.bufferChecked?.(unbounded?.bufferWarning ?? null);
      },
      lost: (reason, isRefused) => {
        tracked.isArmed = false;
        if (!isRefused) return this.#update();
        void this.close();
        this.#listener.lost(reason, true);
      },
    };
    const { createClient, limits, server } = member;
    const tracked: Tracked = {
      feed: new Tracking({ createClient, limits, server, prefixes: this.#prefixes, listener }),
      isArmed: false,
    };
    this.#shards.set(member, tracked);
  }
}
