// How a trace recognizes the commands of consoles.

import { SCRIPT_HASHES } from "./hashes.generated";

const { COMPARE_AND_SWAP, READ, READ_EXPIRY, READ_IDLE, READ_TTLS, RELEASE_BY_RECIPE } = SCRIPT_HASHES;

export const CONNECTION_NAME = "redlock-console";
/** The SHA-1 of each script with which a console reads keys. */
export const READING_SCRIPTS: ReadonlySet<string> = new Set([READ, READ_TTLS, READ_IDLE, READ_EXPIRY]);
/** The SHA-1 of each script with which a console revokes or force-expires. */
export const REMOVAL_SCRIPTS: ReadonlySet<string> = new Set([COMPARE_AND_SWAP, RELEASE_BY_RECIPE]);
