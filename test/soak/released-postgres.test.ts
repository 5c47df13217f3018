import { describe } from "vitest";
import { testReleasedData } from "../support/released-data";
import { postgresPrograms } from "../support/servers/postgres";

describe.skipIf(postgresPrograms() === null)("released data in PostgreSQL", () =>
  testReleasedData("1a11fd45", "postgres"),
);
