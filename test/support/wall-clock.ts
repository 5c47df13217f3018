/** The wall clock of this process. Timers and `performance.now` are not affected, as in a real step. */
export interface WallClock {
  step(ms: number): void;
  restore(): void;
}

/** Call it before a console starts: some of its parts keep a reference to `Date.now`. */
export function takeOverWallClock(): WallClock {
  const { now } = Date;
  let offsetMs = 0;
  Date.now = (): number => now() + offsetMs;
  return {
    step(ms) {
      offsetMs += ms;
    },
    restore() {
      offsetMs = 0;
      Date.now = now;
    },
  };
}
