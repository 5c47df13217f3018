import type { ClientFactory } from "./connection";
import { Subscriber } from "./subscriber";

/**
 * Calls back when a Sentinel announces a new primary for the master with this name. A planned failover leaves the old
 * primary writable for several seconds, and closes no connection to it.
 *
 * @param createClient connects to the Sentinel
 * @param onSwitch gets the new primary's host and port, as the Sentinel names them
 * @returns stops it
 */
export function watchSwitches(
  createClient: ClientFactory,
  name: string,
  onSwitch: (primary: string) => void,
): () => void {
  const subscriber = new Subscriber(createClient);
  const listen = (channel: string, nameAt: number, hostAt: number): (() => void) =>
    subscriber.subscribe(channel, (message) => {
      const words = message?.split(" ") ?? [];
      if (words[nameAt] === name) onSwitch(words.slice(hostAt, hostAt + 2).join(" "));
    });
  // The Sentinel that leads a failover names the new primary from the promotion on, but announces the switch last.
  const stops = [listen("+switch-master", 0, 3), listen("+promoted-slave", 5, 2)];
  return () => {
    for (const stop of stops) stop();
    void subscriber.closeIfUnused();
  };
}
