// lib/embedded: real redis-server processes that belong to this console, and faults applied to them. The only module that starts processes.
// Every fault is real: a signal to the process, its connection held, its clock or disk changed from within. A node keeps its port and, unless started
// empty, its data. Everything that was started ends with the console, however that ends. Servers that this console did not start are never touched.

export type { ClientListeners, ClientProcess } from "./client-process";
export type { EmbeddedNode } from "./cluster-node";
export { closeLinks, Link, openLinks } from "./link";
export { acceptsConnections, avoidPorts } from "./ports";
export { programFile } from "./program-file";
export type { ProcessView } from "./server-process";
export { buildServerShim, type ServerShim, type ShimBuild } from "./server-shim";
export { type EmbeddedCluster, embeddedNodesIn, startEmbeddedCluster } from "./start";
