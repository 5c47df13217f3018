// The same contract, with the other combinations of mode and way.
import "../integration/engine/lock-node-contract.test";
