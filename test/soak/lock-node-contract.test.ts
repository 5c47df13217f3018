// The same contract, with more combinations of mode and way.
import "../integration/engine/lock-node-contract.test";
