import { test } from "vitest";
import { RELEASES } from "../../support/released";
import { replayCommands } from "../../support/released-commands";

test.each(RELEASES.slice(0, -1))(
  "the commands of %s keep their flags, exit codes and JSON fields",
  (release) => replayCommands(release),
  120_000,
);
