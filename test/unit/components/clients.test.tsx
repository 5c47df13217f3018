import { fireEvent, screen } from "@testing-library/react";
import { afterEach, expect, it } from "vitest";
import { ClientsSection } from "@/components/clients/clients-section";
import type { ClientSummary } from "@/lib/contract";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const NOW = 1_800_000_000_000;

it("shows one page of 1,000 clients, a disconnected holder first, and searches all of them", async () => {
  const clients = Array.from(
    { length: 1000 },
    (_, index): ClientSummary => ({
      id: index.toString(16).padStart(12, "0"),
      name: `worker-${index}`,
      host: `host-${index}`,
      pid: 7,
      status: index === 900 ? "disconnected" : "responsive",
      statusSince: NOW,
      statusReason: null,
      startedAt: NOW,
      version: "1.0.0",
      holds: 1,
      waits: 0,
    }),
  );
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /clients": () => [{ readAt: NOW, clients, notes: ["Grant +publish."] }],
  });
  const { container } = show(<ClientsSection />);
  const names = () => [...container.querySelectorAll("tbody a")].map((link) => link.textContent);
  await screen.findByText("Grant +publish.");
  expect(names()).toHaveLength(50);
  expect(names().slice(0, 3)).toEqual(["worker-900", "worker-0", "worker-1"]);
  fireEvent.click(screen.getByText("Next"));
  expect(names()[0]).toBe("worker-49");
  fireEvent.change(screen.getByLabelText("Search clients"), { target: { value: "HOST-777" } });
  await screen.findByText("worker-777");
  expect(names()).toEqual(["worker-777"]);
});
