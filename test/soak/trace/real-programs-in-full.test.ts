// The same tests, with the cases that CI leaves out.
import "../../ci/trace/real-programs.test";
