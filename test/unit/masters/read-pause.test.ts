import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ReadPause } from "@/lib/masters/reading/read-pause";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function createHandle() {
  const handle = {
    isReading: true,
    readStop: () => Object.assign(handle, { isReading: false }),
    readStart: () => Object.assign(handle, { isReading: true }),
  };
  return handle;
}

test("a socket rests for a moment after a small read, and is read again by itself or on demand", () => {
  const [pause, _handle] = [new ReadPause(), createHandle()];
  pause.begin({ bytesRead: 100, _handle });
  expect(_handle.isReading).toBe(false);
  vi.runAllTimers();
  expect(_handle.isReading).toBe(true);
  pause.begin({ bytesRead: 200, _handle });
  pause.end();
  expect(_handle.isReading).toBe(true);
});

test("a burst is read without pauses, also at its later messages", () => {
  const [pause, _handle] = [new ReadPause(), createHandle()];
  for (const bytesRead of [65_536, 65_536, 131_072]) pause.begin({ bytesRead, _handle });
  expect(_handle.isReading).toBe(true);
});
