import { screen } from "@testing-library/react";
import { afterEach, expect, test } from "vitest";
import { shortenFault } from "@/components/nodes/node-faults";
import { NodeText } from "@/components/nodes/node-text";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { clusterNode, clusterOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

test("a text names nodes by their short names, and keeps other addresses and lock names", async () => {
  const nodes = ["db:6379", "db:6380", "east"].map((id) => clusterNode(id));
  stubApi({ "GET /cluster": () => [clusterOf({ nodes })] });
  const { container } = show(<NodeText>db:6379, east (db:6380): lock:db:6379 and db:63790 on db:6379.</NodeText>);
  expect((await screen.findByTitle("db:6380")).textContent).toBe(":6380");
  expect(container.textContent).toBe(":6379, east (:6380): lock:db:6379 and db:63790 on :6379.");
});

test.each([
  ["Connection refused (ECONNREFUSED): correct its address, or start the server.", "Connection refused"],
  ["Stopped by an operator. A node keeps its locks only if it restarts with its data.", "Stopped by an operator"],
  ["Sentinel 10.0.0.1:26379: no response: check whether it is paused.", "Sentinel 10.0.0.1:26379: no response"],
])("the cause of a fault: %s", (fault, cause) => {
  expect(shortenFault(fault)).toBe(cause);
});
