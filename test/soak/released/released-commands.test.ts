import { test } from "vitest";
import { replayCommands } from "../../support/released-commands";

test("the last release's commands keep their flags, exit codes and JSON fields through a console without a proxy", () =>
  replayCommands("through a console"));
