import { useCluster } from "@/lib/web";
import { isNodeDown } from "./node-looks";

/** IDs of the nodes that are down. A lock's readings do not tell: a node that is up may be unread, or refuse to be read. */
export function useDownNodes(): readonly string[] {
  return (
    useCluster()
      .data?.nodes.filter(isNodeDown)
      .map(({ id }) => id) ?? []
  );
}
