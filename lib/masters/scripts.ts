import type { ScriptInput } from "@/lib/engine/redis/node-api";
import type { Bytes, ReleaseRecipe } from "./layouts";

/** TIME and PTTL are rounded separately, so two readings of one expiry can differ by this much. */
export const EXPIRY_TOLERANCE_MS = 1;

export function toBuffer(bytes: Bytes): Buffer {
  return Buffer.from(bytes, "latin1");
}

/**
 * Encodes a recipe for `lua/release-by-recipe.lua`: the accepted expiry times or `any`, and then each expectation and
 * step as pairs of a name and a value.
 */
export function recipeInput(recipe: ReleaseRecipe): ScriptInput {
  const pairs = (["expects", "steps"] as const).flatMap((list) =>
    recipe[list].flatMap(({ kind, ...fields }) => [[list, kind], ...Object.entries(fields)]),
  );
  const words = [recipe.expiresAt?.join() ?? "any", ...pairs.filter(([, value]) => value !== undefined).flat()];
  return { keys: [toBuffer(recipe.key)], args: words.map((word) => toBuffer(String(word))) };
}
