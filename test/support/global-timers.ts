// Replaces lib/engine/redis/timers.ts through `vi.mock`, in unit tests that drive the engine with fake timers.

export const setTimeout = (callback: () => void, ms: number) => globalThis.setTimeout(callback, ms);
export const clearTimeout = (timer: NodeJS.Timeout) => globalThis.clearTimeout(timer);
export const setImmediate = (callback: () => void) => globalThis.setImmediate(callback);
export const performance = { now: () => globalThis.performance.now() };
