import { fireEvent, screen } from "@testing-library/react";
import { afterEach, beforeEach, expect, it } from "vitest";
import { SoftLinks } from "@/components/layout/soft-links";
import { ResourceLink } from "@/components/locks/lock-cells";
import { clearBrowser, show } from "../../support/browser/browser-rig";
import { navigation } from "../../support/fakes/next-navigation";
import { HELD_SPECS, lockView } from "../../support/fakes/view-fixtures";

beforeEach(() => {
  show(
    <>
      <SoftLinks />
      <ResourceLink lock={lockView("held", HELD_SPECS, { resource: "orders:42" })} />
      <a href="/elsewhere">elsewhere</a>
    </>,
  );
});
afterEach(clearBrowser);

/** @returns whether the browser is left to follow it */
const click = (name: string, how: MouseEventInit = {}) => fireEvent.click(screen.getByRole("link", { name }), how);

it("follows a row's link without loading the site anew", () => {
  expect(click("orders:42")).toBe(false);
  expect(navigation.push).toHaveBeenCalledExactlyOnceWith("/locks/orders%3A42");
});

it("leaves a new tab, a new window and every other link to the browser", () => {
  for (const how of [{ ctrlKey: true }, { metaKey: true }, { shiftKey: true }, { button: 1 }]) {
    expect(click("orders:42", how)).toBe(true);
  }
  expect(click("elsewhere")).toBe(true);
  expect(navigation.push).not.toHaveBeenCalled();
});
