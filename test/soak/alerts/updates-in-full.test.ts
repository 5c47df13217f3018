import "../../ci/alerts/updates.test";
