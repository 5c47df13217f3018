import { AsyncResource } from "node:async_hooks";

const scope = new AsyncResource("redlock");

/**
 * Starts work that outlives its caller, such as a connection or a timer, in the async context in which this module was loaded. Tracing would
 * otherwise add its commands to whichever request happened to start it.
 */
export function inBackground<Result>(start: () => Result): Result {
  return scope.runInAsyncScope(start);
}
