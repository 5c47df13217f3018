// Timers and clocks that the fake timers of Jest, Vitest and Sinon do not replace. The servers run in real time, so timeouts and renewals must too.

import timers from "node:timers";

export { performance } from "node:perf_hooks";

/** Fakes that were installed before this module was loaded keep the original on their clock. */
function original<Owner, Name extends keyof Owner & string>(owner: Owner, name: Name): Owner[Name] {
  const { clock } = owner[name] as { readonly clock?: Readonly<Record<string, Owner[Name]>> };
  return clock?.[`_${name}`] ?? owner[name];
}

export const setTimeout = original(timers, "setTimeout");
export const clearTimeout = original(timers, "clearTimeout");
export const setInterval = original(timers, "setInterval");
export const clearInterval = original(timers, "clearInterval");
export const setImmediate = original(timers, "setImmediate");
export const nextTick = original(process, "nextTick");

const RealDate = original(globalThis, "Date");

/** Unix time in milliseconds. */
export function wallNow(): number {
  return RealDate.now();
}
