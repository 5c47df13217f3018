import "../../ci/engine/default-guard-availability.test";
