import { LOCK_SORTS, MATCHES_MAX } from "@/lib/contract";
import { testPair } from "../../support/console/pair";
import { startHaproxyBalancer } from "../../support/servers/haproxy";

testPair({ count: MATCHES_MAX, sorts: LOCK_SORTS, isComplete: true, startBalancer: startHaproxyBalancer });
