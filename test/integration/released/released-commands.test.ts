import { test } from "vitest";
import { replayCommands } from "../../support/released-commands";

test("acquire, extend and release keep their exit codes and JSON fields", () => replayCommands(3));
