// The faults that are like one of those in `npm test`.
import "../integration/locks/mirror-faults.test";
