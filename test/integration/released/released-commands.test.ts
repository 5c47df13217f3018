import { test } from "vitest";
import { RELEASES } from "../../support/released";
import { replayCommands } from "../../support/released-commands";

test.each(RELEASES)("acquire, extend and release of %s keep their exit codes and JSON fields", (release) =>
  replayCommands(release, 3),
);
