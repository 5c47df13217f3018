import { waitFor } from "@testing-library/react";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { Alert } from "@/lib/contract";
import { followAlerts } from "@/lib/web";
import { clearBrowser, stubApi } from "../../support/browser/browser-rig";

const ALERT: Alert = {
  ...{
    id: "no_quorum",
    cause: "no_quorum",
    title: "No quorum",
    text: "",
    nextStep: "Start the nodes.",
    page: "/nodes",
  },
  ...{ since: 1000, endedAt: null, raisedAt: 1000 },
};

const shown: string[] = [];
let alerts: readonly Alert[] = [];
let end: (() => void)[] = [];

/** As in a browser: who asks for a lock waits until the one before has ended, or is aborted. */
function fakeLocks() {
  let last: Promise<unknown> = Promise.resolve();
  return {
    request: (_: string, { signal }: { readonly signal: AbortSignal }, work: () => Promise<void>) => {
      const done = last.then(() => (signal.aborted ? undefined : work()));
      last = done;
      return done;
    },
  };
}

beforeEach(() => {
  vi.useFakeTimers({ shouldAdvanceTime: true, toFake: ["setTimeout", "clearTimeout"] });
  localStorage.clear();
  shown.length = 0;
  alerts = [];
  vi.stubGlobal(
    "Notification",
    class {
      constructor(title: string) {
        shown.push(title);
      }
    },
  );
  Object.defineProperty(navigator, "locks", { value: fakeLocks(), configurable: true });
});
afterEach(() => {
  for (const each of end.splice(0)) each();
  Reflect.deleteProperty(navigator, "locks");
  clearBrowser();
});

function openTab(): () => void {
  const close = followAlerts();
  end = [...end, close];
  return close;
}

it("one of several tabs shows each alert once, also after that tab was closed", async () => {
  const seen = stubApi({ "GET /alerts": () => [{ alerts }] });
  alerts = [ALERT];
  const closeFirst = openTab();
  openTab();
  await waitFor(() => expect(shown).toEqual(["No quorum"]));
  closeFirst();
  await waitFor(() => expect(seen.length).toBeGreaterThan(1));
  alerts = [{ ...ALERT, endedAt: 2000, raisedAt: null }];
  await vi.advanceTimersByTimeAsync(10_000);
  await waitFor(() => expect(shown).toEqual(["No quorum", "Resolved: No quorum"]));
});

it("shows a storm of lock alerts as one notification, beside an outage", async () => {
  const locks = Array.from({ length: 55 }, (_, index): Alert => ({ ...ALERT, id: `stuck-${index}`, cause: "stuck" }));
  alerts = [...locks, ALERT];
  stubApi({ "GET /alerts": () => [{ alerts }] });
  openTab();
  await waitFor(() => expect(shown).toEqual(["No quorum", "55 lock alerts"]));
});
