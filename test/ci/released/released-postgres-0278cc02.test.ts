import { describe } from "vitest";
import { testReleasedData } from "../../support/released-data";

describe("released data in PostgreSQL", () => testReleasedData("0278cc02", "postgres"));
