import "../../ci/engine/default-guard-losses.test";
