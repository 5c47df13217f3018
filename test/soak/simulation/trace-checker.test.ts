// The whole run of the file in CI.
import "../../ci/simulation/trace-checker.test";
