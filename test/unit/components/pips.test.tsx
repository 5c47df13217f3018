import { screen } from "@testing-library/react";
import { afterEach, describe, expect, it } from "vitest";
import { PipNames, Pips } from "@/components/locks/pips";
import { clearBrowser, show } from "../../support/browser/browser-rig";
import { lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

function kinds(container: HTMLElement) {
  return [...container.querySelectorAll("[data-pip]")].map((element) => element.getAttribute("data-pip"));
}

describe("the pips", () => {
  it("are in the order of the nodes, with the count beside them", () => {
    const { nodes } = lockView("at_risk", [["8f3a91c2", 1000], "-", "?", "!", ["8f3a91c2", 1000]]);
    const { container } = show(<Pips readings={nodes} holder="8f3a91c2" />);
    expect(kinds(container)).toEqual(["token", "free", "unknown", "foreign", "token"]);
    expect(screen.getByText("2/5")).toBeTruthy();
  });

  it("count neither other tokens nor the copy on a replica", () => {
    const { nodes } = lockView("split", [
      ["22", 1000],
      ["11", 1000],
      ["11", 1000],
    ]);
    show(
      <Pips
        readings={nodes.map((node) => (node.node === "c" ? { ...node, notCounted: "a replica" } : node))}
        holder="11"
      />,
    );
    expect(screen.getByText("1/3")).toBeTruthy();
  });

  it.each([
    ["a b c", "a, b, cabc"],
    ["redis-9:6379 redis-10:6379 redis-11:6379", "Nodes"],
  ])("of the nodes %s have a header in which no names run together", (names, header) => {
    const { container } = show(<PipNames nodes={names.split(" ")}>Nodes</PipNames>);
    expect(container.textContent).toBe(header);
  });

  it("say in words what they show", () => {
    const { nodes } = lockView("at_risk", [["8f3a91c2", 1000], "-", "?", "!", "-"]);
    show(<Pips readings={nodes.map((node) => ({ ...node, quarantined: node.node === "e" }))} holder="8f3a91c2" />);
    const text = "a holds 8f3a91c2; b free; c no answer in 50 ms; d has a foreign key; e free, quarantined";
    expect(screen.getByRole("img", { name: text })).toBeTruthy();
  });

  it("differ in colour only where nodes disagree", () => {
    const colors = (...tokens: string[]): string[] => {
      const { nodes } = lockView(
        "held",
        tokens.map((token) => [token, 1000] as const),
      );
      const { container } = show(<Pips readings={nodes} holder={tokens[0] ?? null} />);
      return [...container.querySelectorAll("[data-pip]")].map((pip) => pip.className + pip.getAttribute("style"));
    };
    expect(new Set([...colors("11", "11"), ...colors("22", "22")]).size).toBe(1);
    expect(new Set(colors("11", "11", "22", "33")).size).toBe(3);
  });

  it("have no count for one node", () => {
    const { nodes } = lockView("held", [["8f3a91c2", 1000]]);
    const { container } = show(<Pips readings={nodes} holder="8f3a91c2" />);
    expect(kinds(container)).toEqual(["token"]);
    expect(container.textContent).toBe("");
  });
});
