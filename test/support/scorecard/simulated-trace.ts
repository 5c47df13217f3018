import type { CallListener, TracedServer } from "@/lib/masters";
import { ClientList } from "@/lib/masters/trace/client-list";
import type { Simulation } from "./simulation";

interface TracedClient {
  acquire(name: string, token: string, ttlMs: number): void;
  /** An attempt that is refused. */
  attempt(name: string, token: string): void;
  renew(name: string, token: string, ttlMs: number): void;
  release(name: string): void;
  close(): void;
}

/** Gives the masters MONITOR and CLIENT LIST, which show only the clients that the returned function connects. */
export function simulateTrace(simulation: Simulation): (address: string) => TracedClient {
  const { masters, clock, onNodes } = simulation;
  const listeners = new Set<CallListener>();
  const lines = new Set(["id=1 addr=10.0.0.1:1 age=9999 idle=0"]);
  let unit = 0;
  for (const master of masters) {
    const toServer = (): TracedServer => ({
      id: `${master.id} ${master.runId}`,
      isDown: !master.isUp,
      epoch: 0,
      watch(listener) {
        listeners.add(listener);
        listener.started();
        return new Promise(() => {});
      },
      listClients: async () => new ClientList([...lines].join("\n")),
      readTimeoutMs: async () => 0,
    });
    Object.assign(master, { listTracedServers: () => [toServer()] });
  }
  return (address) => {
    const line = `id=${lines.size + 1} addr=${address} age=9999 idle=0`;
    lines.add(line);
    const send = (name: string, ...args: string[]): void => {
      const at = clock.now();
      unit += 1;
      for (const listener of listeners)
        listener.called({ name, args, address, at, serverAt: at, unit, inner: [], isTruncated: false }, 0);
    };
    return {
      acquire(name, token, ttlMs) {
        send("set", name, token, "NX", "PX", String(ttlMs));
        onNodes("abcde", (master) => master.set(name, token, ttlMs));
      },
      attempt: (name, token) => send("set", name, token, "NX", "PX", "600000"),
      renew(name, token, ttlMs) {
        send("pexpire", name, String(ttlMs));
        onNodes("abcde", (master) => master.set(name, token, ttlMs));
      },
      release(name) {
        send("del", name);
        onNodes("abcde", (master) => master.delete(name));
      },
      close: () => void lines.delete(line),
    };
  };
}
