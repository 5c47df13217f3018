import { describe } from "vitest";
import { testReleasedData } from "../support/released-data";
import { postgresPrograms } from "../support/servers/postgres";

describe.skipIf(postgresPrograms() === null)("released data in PostgreSQL", () =>
  testReleasedData("0278cc02", "postgres"),
);
