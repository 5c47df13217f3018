// The same comparison, with many more random steps.
import "../integration/engine/differential.test";
