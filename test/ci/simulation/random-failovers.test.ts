import { expect, test } from "vitest";
import { scoreFailovers } from "@/test/support/scorecard/random-failovers";
import { runs } from "../../support/soak";

/** A lost renewal, and an expiry just after the stop, are rare. */
const RARE = [79, 123];
const SEEDS = [...new Set([...Array.from({ length: runs(20, 200) }, (_, index) => index + 1), ...RARE])];

test.for([
  { nodes: 1, library: "engine" },
  { nodes: 1, library: "unidentified" },
  { nodes: 5, library: "engine" },
  { nodes: 5, library: "unidentified" },
] as const)(
  "a failover's record is true and lists every open hold: $nodes nodes, $library",
  async ({ nodes, library }) => {
    const { errors, counts } = await scoreFailovers(nodes, library, SEEDS);
    expect(errors).toEqual([]);
    expect(Math.min(counts.kept, counts.gone, counts.back, counts.followed)).toBeGreaterThan(0);
    // Only an engine client can show that it relied on a lock.
    expect(counts.lost > 0).toBe(library === "engine");
  },
);
