import { test } from "vitest";
import { doMainJob, farConsole } from "../../support/console/far-console";

const { cluster } = farConsole([{ ms: 0 }, { ms: 150 }, { ms: 0 }]);

test("one far master beside two near ones gives its vote as well", () => doMainJob(cluster));
