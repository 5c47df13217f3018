import { Redis } from "ioredis";
import { type NodeId, nodeId } from "@/lib/engine/core";
import { maskUrl, readNodeUrl } from "../../node-url";
import { addressOf, serverName } from "./address";
import { type FileOptions, fileConnector, PasswordFile } from "./file-connector";
import { type SentinelEndpoint, Sentinels } from "./sentinels";
import type { ClientFactory } from "./transport";

export { maskUrl };

/** Address and login of one master, from its URL. */
export interface NodeEndpoint {
  readonly id: NodeId;
  /** host:port, or the path of the socket; to show and to pass to redis-cli. For a master behind Sentinels, their name for it. */
  readonly address: string;
  /** Names the server in the restart guard, so it is the same in every client. */
  readonly place: string;
  readonly database: number;
  readonly connect: FileOptions;
  /** The Sentinels that know the address of the master. */
  readonly sentinels?: readonly SentinelEndpoint[];
}

/** `NodeEndpoint.place` of a master behind Sentinels begins with this. */
export const BEHIND_SENTINELS = "sentinel ";

/**
 * Reads the URL of one master: `redis://user:password@host:port/database#label`, `rediss://…?cacert=FILE&cert=FILE&key=FILE#label` for
 * TLS, `redis+unix://user:password@/path/to/socket?db=database#label`, or `sentinel://user:password@host:26379,host2:26379/name#label`. In place of a
 * password, each may have `?password_file=FILE`.
 *
 * @returns the endpoint; without a label the address is the name of the node
 * @throws RangeError with a message for the operator that repeats nothing of the text
 */
export function parseNodeUrl(text: string): NodeEndpoint {
  const read = readNodeUrl(text);
  if ("problem" in read) throw new RangeError(`Invalid node URL: ${read.problem}`);
  const { place, database, label, servername, fingerprint } = read;
  const files = { ...read.files, servername, fingerprint };
  const Connector = fileConnector(files);
  const identity = (servername ?? fingerprint) === undefined ? {} : { verifiesIdentity: true };
  const login = { ...loginOf(read, files.password_file), ...identity, db: database, Connector };
  if ("path" in place) {
    const { path } = place;
    return { id: nodeId(label || path), address: path, place: path, database, connect: { path, ...login } };
  }
  if ("sentinels" in place) {
    const ownLogin = loginOf(place, files.sentinel_password_file);
    const sentinels = place.sentinels.map(({ host, port }) => ({
      address: addressOf(host, port),
      connect: { host, port, ...ownLogin, ...tlsOf(place.isTls, host), Connector },
    }));
    const connect = { ...login, ...(place.isTls ? { tls: {} } : {}) };
    const group = `${BEHIND_SENTINELS}${place.name} of ${sentinels.map(({ address }) => address).sort()}`;
    return { id: nodeId(label || place.name), address: place.name, place: group, database, connect, sentinels };
  }
  const { host, port, isTls } = place;
  const address = addressOf(host, port);
  const connect = { host, port, ...login, ...tlsOf(isTls, host) };
  return { id: nodeId(label || address), address, place: address, database, connect };
}

function loginOf(
  { username, password }: { readonly username: string; readonly password: string },
  file: string | undefined,
): FileOptions {
  return {
    ...(username === "" ? {} : { username }),
    ...(password === "" ? {} : { password }),
    ...(file === undefined ? {} : { passwordFile: new PasswordFile(file) }),
  };
}

function tlsOf(isTls: boolean, host: string): FileOptions {
  return isTls ? { tls: serverName(host) } : {};
}

/** What a node needs of its URL. Connects to nothing yet. */
export function nodeOf({ connect, sentinels: endpoints, ...rest }: NodeEndpoint): Pick<
  NodeEndpoint,
  "id" | "address" | "database"
> & {
  readonly createClient: ClientFactory;
  readonly sentinels?: Sentinels;
} {
  if (endpoints === undefined) return { ...rest, createClient: (safe) => new Redis({ ...connect, ...safe }) };
  const sentinels = new Sentinels(rest.address, endpoints);
  const options: FileOptions = { ...connect, masterOf: sentinels };
  return { ...rest, sentinels, createClient: (safe) => new Redis({ ...options, ...safe }) };
}
