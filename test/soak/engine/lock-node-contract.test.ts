// The same contract, with the other combinations of mode and way.
import "../../ci/engine/lock-node-contract.test";
