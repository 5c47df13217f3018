import { until } from "../until";
import type { TestSentinel } from "./sentinels";

/** Sends `SENTINEL FAILOVER` to the first Sentinel, which refuses it until it has heard from a replica. */
export async function requestFailover([sentinel]: readonly TestSentinel[], name: string): Promise<void> {
  await until(async () => {
    try {
      return (await sentinel?.client.call("SENTINEL", "FAILOVER", name)) === "OK";
    } catch (error) {
      if (String(error).includes("NOGOODSLAVE")) return false;
      throw error;
    }
  }, "a Sentinel to accept the failover");
}
