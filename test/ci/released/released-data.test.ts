import { testReleasedData } from "../../support/released-data";

testReleasedData("1a11fd45", "sqlite");
