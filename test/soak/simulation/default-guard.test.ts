import "../../ci/simulation/default-guard.test";
