import { screen } from "@testing-library/react";
import { afterEach, describe, expect, it } from "vitest";
import { Pips } from "@/components/locks/pips";
import { clearBrowser, show } from "../../support/browser/browser-rig";
import { lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

function kinds(container: HTMLElement) {
  return [...container.querySelectorAll("[data-pip], [data-quorum]")].map(
    (element) => element.getAttribute("data-pip") ?? "|",
  );
}

describe("the pips", () => {
  it("fill from the left, with the line after as many as a quorum needs", () => {
    const { nodes } = lockView("at_risk", [["8f3a91c2", 1000], "-", "?", "!", ["8f3a91c2", 1000]]);
    const { container } = show(<Pips readings={nodes} holder="8f3a91c2" />);
    expect(kinds(container)).toEqual(["token", "token", "unknown", "|", "foreign", "free"]);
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

  it("keep one node without a mark: there is no line inside of one", () => {
    const { nodes } = lockView("held", [["8f3a91c2", 1000]]);
    const { container } = show(<Pips readings={nodes} holder="8f3a91c2" />);
    expect(kinds(container)).toEqual(["token"]);
  });
});
