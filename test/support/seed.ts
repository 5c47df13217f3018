import * as fc from "fast-check";

/** Of all random inputs. `npm run soak` chooses a new one and prints it; set TEST_SEED to repeat that run. */
export const SEED = Number(process.env.TEST_SEED ?? 20_260_131);

fc.configureGlobal({ seed: SEED });
