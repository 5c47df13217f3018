// The same tests, with more seeds.
import "../../ci/simulation/random-failovers.test";
