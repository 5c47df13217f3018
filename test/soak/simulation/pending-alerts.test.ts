// The same test, with more seeds.
import "../../ci/simulation/pending-alerts.test";
