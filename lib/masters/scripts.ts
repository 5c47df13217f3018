import type { ScriptInput } from "@/lib/engine/redis/node-api";
import type { ReleaseRecipe } from "./layouts";

/** TIME and PTTL are rounded separately, so two readings of one expiry can differ by this much. */
export const EXPIRY_TOLERANCE_MS = 1;

/** Input of `lua/release-by-recipe.lua`. */
export function recipeInput(recipe: ReleaseRecipe): ScriptInput {
  return { keys: [Buffer.from(recipe.key, "latin1")], args: [Buffer.from(JSON.stringify(recipe), "latin1")] };
}
