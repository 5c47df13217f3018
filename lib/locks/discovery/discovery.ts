import type { DiscoveryAnswer } from "@/lib/contract";
import { globMatcher } from "@/lib/masters/layouts";
import { notCountedOf } from "../context";
import type { InventoryOptions } from "../inventory-options";
import { listConfirmingMatchers } from "../mirror/patterns";
import { groupsOf, patternsLine, type Sample } from "./groups";
import { type NodeSample, readExisting, sampleNode } from "./node-sample";

/** Groups in one report. */
const GROUPS_MAX = 200;

export interface DiscoveryOptions
  extends Pick<InventoryOptions, "masters" | "clock" | "wallClock" | "layouts" | "rules"> {
  /** As the operator set them; null when not set. */
  readonly patternsSet: readonly string[] | null;
  /** The console reads the keys that fit one of these. */
  readonly patternsRead: readonly string[];
}

interface Sampled {
  readonly nodes: readonly NodeSample[];
  readonly samples: readonly Sample[];
}

/** Finds locks: samples the keys of every node, groups them by name, and decides which groups look like locks. Only reads. */
export class Discovery {
  readonly #options: DiscoveryOptions;
  #underWay: Promise<Sampled> | null = null;

  constructor(options: DiscoveryOptions) {
    this.#options = options;
  }

  /**
   * Samples now, within a few seconds. Calls at the same time share one sample. Never rejects because of a node.
   *
   * @param isVisible other keys are in no group, since a group's pattern can spell out a whole name
   */
  async run(isVisible: (key: string) => boolean): Promise<DiscoveryAnswer> {
    this.#underWay ??= this.#sampleAll().finally(() => {
      this.#underWay = null;
    });
    const { nodes, samples } = await this.#underWay;
    return this.#report({ nodes, samples: samples.filter(({ sighting }) => isVisible(sighting.key)) });
  }

  async #sampleAll(): Promise<Sampled> {
    const { masters, clock } = this.#options;
    const nodes = await Promise.all(masters.map((master) => sampleNode(master, clock)));
    return { nodes, samples: [...nodes.flatMap((node) => node.samples), ...(await this.#compare(nodes))] };
  }

  #report({ nodes, samples }: Sampled): DiscoveryAnswer {
    const { masters, wallClock, layouts, patternsSet, patternsRead, rules } = this.#options;
    const matchers = patternsRead.map(globMatcher);
    const copies = notCountedOf(new Map(masters.map((master) => [master.id, master.status()])));
    const configured = listConfirmingMatchers(patternsRead);
    const groups = groupsOf(samples, layouts, (key) => matchers.some((matches) => matches(key)), {
      rules,
      isCopy: (node) => copies.has(node),
      isConfigured: (key) => configured.some((matches) => matches(key)),
    });
    const shown = groups.slice(0, GROUPS_MAX);
    return {
      readAt: Math.round(wallClock()),
      nodes: nodes.map(({ summary }) => summary),
      groups: shown,
      moreGroups: groups.length - shown.length,
      patterns: patternsLine(shown, patternsSet),
      current: patternsSet === null ? null : [...patternsSet],
    };
  }

  /** Reads keys that are or may be locks on one node from the others that were not read completely. */
  async #compare(nodes: readonly NodeSample[]): Promise<readonly Sample[]> {
    const { clock, layouts } = this.#options;
    const wanted = new Set<string>();
    for (const { sighting } of nodes.flatMap(({ samples }) => samples)) {
      const mayAgree = sighting.value !== null && sighting.hasExpiry;
      if (mayAgree || layouts.identify(sighting) !== null) wanted.add(sighting.key);
    }
    const found = await Promise.all(
      nodes
        .filter(({ summary }) => !summary.complete && summary.reason === null)
        .map(({ master, samples }) => {
          const own = new Set(samples.map(({ sighting }) => sighting.key));
          const missing = [...wanted].filter((key) => !own.has(key));
          return readExisting(master, missing, clock);
        }),
    );
    return found.flat();
  }
}
