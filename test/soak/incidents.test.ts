// The same faults, and one that takes longer.
import "../integration/locks/incidents.test";
