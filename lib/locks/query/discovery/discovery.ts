import type { DatabaseSample, DiscoveryAnswer, FamilyOf } from "@/lib/contract";
import { globMatcher } from "@/lib/masters/layouts";
import { findUncountedNodes } from "../../observe/context";
import { listConfirmingMatchers } from "../../observe/mirror/patterns";
import type { Sources } from "../../observe/sources";
import type { LockRules } from "../../recognize/rules";
import { sampleDatabases } from "./database-sample";
import { groupsOf, type NodeKeySample, patternsLine } from "./groups";
import { type NodeSample, readExisting, sampleNode } from "./node-sample";

/** Groups in one report. */
const GROUPS_MAX = 200;

export interface DiscoveryOptions extends Pick<Sources, "masters" | "clock" | "wallClock" | "layouts"> {
  readonly rules?: LockRules;
  /** The key patterns that the operator configured; null if there are none. */
  readonly patternsSet: readonly string[] | null;
  /** The console reads the keys that fit one of these. */
  readonly patternsRead: readonly string[];
}

interface Sampled {
  readonly nodes: readonly NodeSample[];
  readonly samples: readonly NodeKeySample[];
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
   * @param isVisible selects the keys that the caller may see. Only those are grouped, since a group's pattern can
   * reveal a whole name.
   */
  async run(isVisible: (key: string) => boolean, familyOf?: FamilyOf): Promise<DiscoveryAnswer> {
    this.#underWay ??= this.#sampleAll().finally(() => {
      this.#underWay = null;
    });
    const { nodes, samples } = await this.#underWay;
    return this.#report({ nodes, samples: samples.filter(({ keySample }) => isVisible(keySample.key)) }, familyOf);
  }

  /** As `run`, for the databases that the console does not read. Its rules and key patterns do not apply there. */
  async sampleOtherDatabases(
    isVisible: (key: string) => boolean,
  ): Promise<{ databases: DatabaseSample[]; problems: string[] }> {
    const { masters, clock, layouts } = this.#options;
    const servers = await Promise.all(masters.map((master) => sampleDatabases(master, clock)));
    const copies = findUncountedNodes(new Map(masters.map((master) => [master.id, master.status()])));
    const byNumber = Map.groupBy(
      servers.flatMap(({ databases }) => databases),
      ({ database }) => database,
    );
    const databases = Array.from(byNumber, ([database, parts]): DatabaseSample => {
      const samples = parts.flatMap((part) => part.samples);
      const visible = samples.filter(({ keySample }) => isVisible(keySample.key));
      // The console reads no key of these databases, hence `() => false`. A *copy* is a node that is not an independent
      // master, such as a replica.
      const groups = groupsOf(visible, layouts, () => false, { isCopy: (node) => copies.has(node) });
      return {
        database,
        keys: Math.max(...parts.map(({ keys }) => keys)),
        complete: parts.every(({ complete }) => complete) && visible.length === samples.length,
        groups: groups.filter(({ certainty }) => certainty !== null).slice(0, GROUPS_MAX),
      };
    });
    return { databases, problems: servers.flatMap(({ problems }) => problems) };
  }

  async #sampleAll(): Promise<Sampled> {
    const { masters, clock } = this.#options;
    const nodes = await Promise.all(masters.map((master) => sampleNode(master, clock)));
    return { nodes, samples: [...nodes.flatMap((node) => node.samples), ...(await this.#readMissingKeys(nodes))] };
  }

  #report({ nodes, samples }: Sampled, familyOf?: FamilyOf): DiscoveryAnswer {
    const { masters, wallClock, layouts, patternsSet, patternsRead, rules } = this.#options;
    const matchers = patternsRead.map(globMatcher);
    const copies = findUncountedNodes(new Map(masters.map((master) => [master.id, master.status()])));
    const configured = listConfirmingMatchers(patternsRead);
    const groups = groupsOf(samples, layouts, (key) => matchers.some((matches) => matches(key)), {
      rules,
      familyOf,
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

  /**
   * Looks up the possible locks from all samples on each node whose sample is incomplete and lacks them, so that their
   * values can be compared across nodes.
   */
  async #readMissingKeys(nodes: readonly NodeSample[]): Promise<readonly NodeKeySample[]> {
    const { clock, layouts } = this.#options;
    const wanted = new Set<string>();
    for (const { keySample } of nodes.flatMap(({ samples }) => samples)) {
      const mayAgree = keySample.value !== null && keySample.hasExpiry;
      if (mayAgree || layouts.identify(keySample) !== null) wanted.add(keySample.key);
    }
    const found = await Promise.all(
      nodes
        .filter(({ summary }) => !summary.complete && summary.reason === null)
        .map(({ master, samples }) => {
          const own = new Set(samples.map(({ keySample }) => keySample.key));
          const missing = [...wanted].filter((key) => !own.has(key));
          return readExisting(master, missing, clock);
        }),
    );
    return found.flat();
  }
}
