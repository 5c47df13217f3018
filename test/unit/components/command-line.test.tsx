import { execFileSync } from "node:child_process";
import { render, screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { CommandLine, lockWord } from "@/components/ui/command-line";
import { resourceOf } from "@/lib/cli/resource";

test.each(["orders:42", "it's $HOME; `ls`", 'a "b" \\ c', "--holder", "~tilde", "line\nbreak", "ünï"])(
  "a shell gives the command the lock %j that the dialog shows",
  (resource) => {
    const { container, unmount } = render(<CommandLine commands={[["show", lockWord(resource)]]} />);
    const [, , , ...words] = (container.querySelector("code")?.textContent ?? "").split(" ");
    const script = `set -- ${words.join(" ")}; printf '%s' "$2"`;
    expect(resourceOf(execFileSync("sh", ["-c", script], { encoding: "utf8" }))).toBe(resource);
    expect(words.slice(-2)).toEqual(["--url", location.origin]);
    unmount();
  },
);

test("many commands are copied together and counted", () => {
  const { unmount } = render(
    <CommandLine
      commands={[
        ["show", "a"],
        ["show", "b"],
        ["show", "c"],
      ]}
    />,
  );
  expect(screen.getByText(/… and 2 more/)).toBeDefined();
  unmount();
});
