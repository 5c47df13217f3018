import { tryClusterDatabase } from "./cluster-database";
import { bootstrap, MAIN_JOB, type Step } from "./main-job";
import { type Role, type ServerVersion, userOnPage } from "./operators-page";
import { tryRights } from "./rights";
import { onStage } from "./stage";

const ROLES: Readonly<Record<string, Role>> = { "reader's rights": "Reader", "operator's rights": "Operator" };

const CLUSTER_DATABASE = "database in cluster mode";

/** What is tried on every program, in this order. */
export const STEPS: readonly string[] = [...Object.keys(MAIN_JOB), ...Object.keys(ROLES), CLUSTER_DATABASE];

/**
 * Tries the console's main job on servers of one program, and the rights that the operator's page gives on it.
 *
 * @param tell gets the result of each step: null when it works, else what went wrong
 */
export async function tryProgram(
  program: string,
  version: ServerVersion,
  tell: (step: string, trouble: string | null) => void,
): Promise<void> {
  const attempt = async (step: string, work: Promise<void>): Promise<void> => {
    const trouble = await work.then(
      () => null,
      (error: unknown) => (error instanceof Error ? error.message : String(error)),
    );
    tell(step, trouble);
  };
  await onStage({ program }, async (stage) => {
    await bootstrap(stage);
    for (const [step, play] of Object.entries<Step>(MAIN_JOB)) await attempt(step, play(stage));
  });
  for (const [step, role] of Object.entries(ROLES)) {
    // In a function, so that a line missing on the page is a failure of this step.
    const tried = async () => tryRights(program, role, userOnPage(role, version));
    await attempt(step, tried());
  }
  await attempt(CLUSTER_DATABASE, tryClusterDatabase(program, version));
}
