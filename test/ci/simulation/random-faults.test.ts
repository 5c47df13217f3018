// The same, with many more schedules.
import "../../unit/engine/core/random-faults.test";
