/** One word of a command. */
export type Argument = string | Buffer | number;

/**
 * The name under which ioredis is given a command. Older versions find the keys, to add the prefix and choose a Cluster's member, only if it is in
 * lower case. The reply to `hgetall` would become an object, which cannot hold binary fields.
 */
export function spellCommand(name: string): string {
  return name === "HGETALL" ? name : name.toLowerCase();
}
