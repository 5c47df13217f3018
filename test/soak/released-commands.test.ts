import { test } from "vitest";
import { replayCommands } from "../support/released-commands";

test("released commands keep their exit codes and JSON fields", () => replayCommands(), 120_000);
