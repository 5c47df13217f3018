import type { WriteErrorCode } from "@/lib/contract";
import type { Master } from "@/lib/masters";
import type { ServerError } from "../../diagnose/assess/facts";

const LOG_IN = "Correct the user and password of the client that cannot log in.";

const REMEDIES: Readonly<Record<WriteErrorCode, string>> = {
  NOSCRIPT: "Make the client load its script again after a NOSCRIPT error, or restart the client.",
  WRONGPASS: LOG_IN,
  NOAUTH: LOG_IN,
  NOPERM: "Run ACL LOG to see which command or key is denied, and allow it for that user.",
  READONLY: "Point the client that writes to a replica at the primary.",
  OOM: "Free memory on the server, or raise maxmemory.",
  MISCONF: "Repair the server's saving to disk.",
  NOREPLICAS: "Restore the server's replicas.",
  CROSSSLOT: "Give the keys of one command the same hash tag.",
  CLUSTERDOWN: "Restore the Redis Cluster.",
};

/** The errors that keep occurring on the nodes, and can keep a client from writing a lock. */
export function listServerErrors(masters: readonly Master[]): ServerError[] {
  const rising = masters.flatMap((master) => master.listRising?.().map((each) => ({ node: master.id, ...each })) ?? []);
  return Object.entries(REMEDIES).flatMap(([code, remedy]) => {
    const found = rising.filter(({ counter }) => counter === `errorstat_${code}`);
    const mayBeHarmless = found.every((each) => each.mayBeHarmless);
    return found.length === 0 ? [] : { code, remedy, nodes: found.map(({ node }) => node), mayBeHarmless };
  });
}
