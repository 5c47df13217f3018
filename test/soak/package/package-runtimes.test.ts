// Also the program that webpack bundles.
import "../../ci/package/package-runtimes.test";
