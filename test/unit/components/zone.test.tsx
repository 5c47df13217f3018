import { act, screen, waitFor } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it, vi } from "vitest";
import { SettingsMenu } from "@/components/layout/settings-menu";
import { ZoneInUrl } from "@/components/layout/zone-in-url";
import { ClockTime, TimeAgo } from "@/components/ui/clock-time";
import { formatMoment, zoneChoice } from "@/lib/web";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf } from "../../support/fakes/view-fixtures";

afterEach(async () => {
  clearBrowser();
  localStorage.clear();
  zoneChoice.reset();
});

const NOW = clusterOf().readAt;
const AT = NOW - 180_500;

async function open(searchParams = "") {
  history.replaceState(null, "", `/${searchParams}`);
  stubApi({ "GET /cluster": () => [clusterOf()] });
  show(
    <>
      <ZoneInUrl />
      <SettingsMenu />
      <ClockTime at={AT} />
      <TimeAgo at={AT} />
    </>,
  );
  await screen.findByText("3m ago");
  return { tz: () => new URLSearchParams(location.search).get("tz") };
}

async function choose(zone: string | RegExp) {
  await userEvent.click(screen.getByRole("button", { name: /^Settings/ }));
  await userEvent.click(await screen.findByRole("menuitemradio", { name: zone }));
}

const IN_UTC = formatMoment(AT, "utc", NOW);
const isInUtc = () => screen.queryByText(IN_UTC) !== null;

describe("the time zone", () => {
  it("is switched for every absolute time, stands in the URL and is remembered", async () => {
    const { tz } = await open();
    await choose("UTC");
    expect(screen.getByText(/UTC/)).toBe(screen.getByRole("button", { name: /^Settings/ }));
    expect(isInUtc()).toBe(true);
    await waitFor(() => expect(tz()).toBe("utc"));
    zoneChoice.reset(); // as after a reload
    expect(zoneChoice.get()).toBe("utc");
  });

  it("goes out of the URL with local time, which means another time elsewhere", async () => {
    const { tz } = await open("?tz=utc");
    await choose(/^Local time/);
    await waitFor(() => expect(tz()).toBeNull());
    expect(zoneChoice.get()).toBe("local");
  });

  it("is taken from a link, without changing what the reader is used to", async () => {
    await open("?tz=utc");
    expect(isInUtc()).toBe(true);
    zoneChoice.reset();
    expect(zoneChoice.get()).toBe("local");
  });

  it("is put into the URL of a page that was reached without it", async () => {
    zoneChoice.choose("utc");
    const { tz } = await open();
    await waitFor(() => expect(tz()).toBe("utc"));
  });

  it("survives a browser that forbids storage", async () => {
    const deny = vi.fn(() => {
      throw new DOMException("denied", "SecurityError");
    });
    vi.stubGlobal("localStorage", { getItem: deny, setItem: deny });
    await open();
    act(() => zoneChoice.choose("utc"));
    expect(isInUtc()).toBe(true);
    expect(deny).toHaveBeenCalledWith("redlock-console:zone", "utc");
  });
});
