import { testReleasedData } from "../../support/released-data";

testReleasedData("sqlite");
