// The same comparison, with many more random steps.
import "../../ci/engine/differential.test";
