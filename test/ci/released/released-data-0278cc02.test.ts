import { testReleasedData } from "../../support/released-data";

testReleasedData("0278cc02", "sqlite");
