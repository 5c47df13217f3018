import { expect, test } from "@playwright/test";
import { expectNoViolationsInBothThemes } from "../../support/browser/axe";
import { openPage } from "../../support/browser/open-page";
import { redisCli, startConsole } from "../../support/console/console";

test.use({ viewport: { width: 1280, height: 720 } });

test("on Nodes alone: a quorum survives two stopped nodes but not three, and a lock is force-expired", async ({
  page,
}) => {
  const running = await startConsole();
  try {
    const { nodes } = await running.cluster();
    const dialog = page.getByRole("dialog");
    const row = (name: string) => page.getByRole("row").filter({ has: page.getByRole("link", { name, exact: true }) });
    const close = () =>
      dialog
        .getByRole("button", { name: /^(Close|Done)$/ })
        .last()
        .click();
    const acquire = async (name: string, result: string) => {
      await page.getByRole("button", { name: "Acquire", exact: true }).click();
      await dialog.getByLabel("Lock names").fill(name);
      await dialog.getByLabel("TTL", { exact: true }).fill("30m");
      await dialog.getByRole("button", { name: "Acquire", exact: true }).click();
      await expect(dialog.getByRole("status")).toContainText(result);
      await close();
    };
    const press = (label: string, node: string) =>
      page.getByRole("button", { name: `${label} node ${node}`, exact: true }).click();
    const readVotes = (name: string) =>
      row(name)
        .locator("[data-pip]")
        .evaluateAll((marks) => marks.map((mark) => mark.getAttribute("data-pip")).join(" "));

    await openPage(page, `${running.url}/nodes`);
    await acquire("orders:42", "Acquired");
    await expect(row("orders:42").getByRole("timer")).toHaveCount(6);
    const ttl = row("orders:42").getByRole("timer").first();
    await expect(ttl).not.toHaveText((await ttl.textContent()) ?? "");

    const readWidths = () =>
      page.getByRole("columnheader").evaluateAll((heads) => heads.map((head) => head.clientWidth));
    const widths = await readWidths();
    for (const node of ["a", "b"]) await press("Stop", node);
    await expect(page.getByText("3 of 5 nodes voting, 3 needed")).toBeVisible();
    await expect.poll(() => readVotes("orders:42")).toBe("unknown unknown token token token");
    await expect(row("orders:42").getByText("down", { exact: true })).toHaveCount(2);
    await acquire("orders:43", "Acquired");
    await expect(row("orders:43")).toContainText("at risk");
    await expect(row("orders:43").getByRole("button", { name: /^Force-expire/ })).toBeInViewport({ ratio: 1 });
    await expectNoViolationsInBothThemes(page);

    expect(await readWidths()).toEqual(widths);
    await expect(page.getByText(/3 of 5 nodes scanned/)).not.toContainText("may be missing");

    await press("Stop", "c");
    await expect(page.getByText(/2 of 5 nodes scanned/)).toContainText("locks may be missing");
    await expect(page.getByText(/^No quorum/).first()).toBeVisible();
    await acquire("orders:44", "Acquire failed");
    await expect(row("orders:42")).toContainText("unknown");

    for (const node of ["a", "b", "c"]) await press("Start", node);
    await expect(page.getByText("5 of 5 nodes voting")).toBeVisible();
    await expect.poll(() => readVotes("orders:42")).toBe("token token token token token");
    await expect(row("orders:43").getByText("no key")).toHaveCount(2);

    await row("orders:42")
      .getByRole("button", { name: /^Force-expire/ })
      .click();
    await dialog.getByLabel("Reason").fill("demonstration");
    await dialog.getByRole("button", { name: /^Force-expire$/ }).click();
    await expect(dialog.getByRole("status")).toContainText("Force-expired");
    await close();
    await expect(row("orders:42").getByRole("timer")).toHaveCount(0);
    for (const { address } of nodes) expect(await redisCli(address, "EXISTS", "orders:42", "orders:44")).toBe("0");
    await expect(page).toHaveURL(/\/nodes$/);

    await page.getByRole("link", { name: "Present" }).click();
    await page.getByRole("link", { name: "Exit" }).click();
    await expect(page).toHaveURL(/\/nodes$/);
  } finally {
    await running.stop();
  }
});
