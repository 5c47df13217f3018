// All of them: `SOAK` makes the test choose every mutant.
import "../integration/engine/script-mutants.test";
