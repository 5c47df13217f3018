import { test } from "vitest";
import { replayCommands } from "../../support/released-commands";

// The route through nginx also leads through a console.
test.each(["directly", "through nginx with a base path"] as const)(
  "the last release's commands keep their flags, exit codes and JSON fields %s",
  (route) => replayCommands(route),
);
