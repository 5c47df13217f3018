import type { Bytes, ReleaseRecipe } from "@/lib/masters/layouts";
import { hashSlot } from "./topology";

/**
 * The part of a recipe that one script can run on a cluster, where it reaches one hash slot; null if it could not
 * compare everything. The caller runs the steps in other slots afterward, with `finishRelease`.
 */
export function limitToSlot(recipe: ReleaseRecipe): ReleaseRecipe | null {
  const findSlot = (key: Bytes): number => hashSlot(Buffer.from(key, "latin1"));
  const slot = findSlot(recipe.key);
  if (recipe.expects.some(({ key }) => findSlot(key) !== slot)) return null;
  const steps = recipe.steps.filter(
    (step) => findSlot("key" in step ? step.key : "queue" in step ? step.queue : recipe.key) === slot,
  );
  return { ...recipe, steps };
}
