import { describe } from "vitest";
import { testReleasedData } from "../../support/released-data";

describe("released data in PostgreSQL", () => testReleasedData("1a11fd45", "postgres"));
