// The same faults, and those that are like one of them.
import "../integration/locks/mirror-faults.test";
