import { testPair } from "../../support/console/pair";
import { startRoundRobin } from "../../support/servers/round-robin";

testPair({ count: 1010, sorts: ["verdict", "resource"], isComplete: false, startBalancer: startRoundRobin });
