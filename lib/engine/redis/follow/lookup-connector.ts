import { connect, type NetConnectOpts, type Socket } from "node:net";
import { AbstractConnector, type RedisOptions } from "ioredis";
import { SAFE_OPTIONS } from "../connection/client-options";

/** Connects with all the given socket options. Without TLS, ioredis passes on no `lookup` function, and the system's resolver may name another server. */
export function lookupConnector(
  options: Pick<RedisOptions, "host" | "port" | "path" | "family">,
): RedisOptions["Connector"] {
  return class extends AbstractConnector {
    constructor() {
      super(SAFE_OPTIONS.disconnectTimeout);
    }

    override async connect(): Promise<Socket> {
      this.stream = connect(options as NetConnectOpts).once("error", (error) => {
        this.firstError = error;
      });
      return this.stream;
    }
  };
}
