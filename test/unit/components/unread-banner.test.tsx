import { screen } from "@testing-library/react";
import { afterEach, expect, it } from "vitest";
import { DatabaseBanner, UnreadBanner } from "@/components/layout/banners";
import type { Cluster } from "@/lib/contract";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { navigation } from "../../support/fakes/next-navigation";
import { clusterOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

function open(kind: Cluster["reading"]["problems"][number]["kind"]): void {
  navigation.path = "/locks";
  const problems = [{ node: "a", kind, message: "Its user may not read the key x; grant it." }];
  stubApi({ "GET /cluster": () => [clusterOf({ gaps: ["unread_keys"], reading: { complete: false, problems } })] });
  show(<UnreadBanner />);
}

it("a page of locks says that some may be missing, and where the reason stands", async () => {
  open("forbidden");
  const link = await screen.findByRole("link", { name: "View details" });
  expect(link.getAttribute("href")).toBe("/");
  expect(screen.getByRole("status").textContent).toContain("Locks may be missing: no permission to read some keys.");
});

it("a database outage is shown with its cause and the missing rules", async () => {
  stubApi({ "GET /cluster": () => [clusterOf({ databaseOutage: { message: "No response.", rulesLoaded: false } })] });
  show(<DatabaseBanner />);
  expect((await screen.findByRole("status")).textContent).toMatch(
    /Database unavailable.*Rules are not loaded.*No response/,
  );
});

it("the first page says when the audit log has outgrown the default size limit", async () => {
  stubApi({ "GET /cluster": () => [clusterOf({ largeAuditLog: { message: "It takes 600 MB." } })] });
  show(<DatabaseBanner />);
  expect((await screen.findByRole("status")).textContent).toBe("Large audit log. It takes 600 MB.");
});
