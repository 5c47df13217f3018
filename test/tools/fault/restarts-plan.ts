import { SeededRandom } from "@/lib/engine/testing";

const REST_MIN_MS = 500;
const REST_MAX_MS = 14_000;
const DOWN_MAX_MS = 3000;

/** One node is killed, and starts again. */
export interface Crash {
  readonly node: number;
  readonly downMs: number;
  /** Otherwise it keeps every write that it had answered. */
  readonly isEmpty: boolean;
}

/** After a rest with all nodes up, some of them crash together. */
export interface Round {
  readonly restMs: number;
  readonly crashes: readonly Crash[];
}

/** The rounds that fit into a run. The same seed gives the same plan. */
export function planRestarts(request: { seed: number; nodes: number; spanMs: number }): readonly Round[] {
  const random = new SeededRandom(request.seed);
  const below = (limit: number): number => Math.floor(limit * random.fraction());
  const rounds: Round[] = [];
  for (let atMs = 0; ;) {
    const restMs = REST_MIN_MS + below(REST_MAX_MS - REST_MIN_MS);
    const up = Array.from({ length: request.nodes }, (_, node) => node);
    const victims = Array.from({ length: 1 + below(request.nodes) }).flatMap(() => up.splice(below(up.length), 1));
    // In a third of the rounds all keep their data, in a third none does, and in the others each decides by chance.
    const emptyShare = below(3) / 2;
    const crashes = victims.map((node) => ({
      node,
      downMs: below(DOWN_MAX_MS),
      isEmpty: random.fraction() < emptyShare,
    }));
    atMs += restMs + Math.max(...crashes.map(({ downMs }) => downMs));
    if (atMs > request.spanMs) return rounds;
    rounds.push({ restMs, crashes });
  }
}
