// Serves a built Next.js application as the console's own server does, and prints its URL. Argument: JSON of its folder.

import { createServer } from "node:http";
import next from "next";

const app = next({ dev: false, dir: JSON.parse(process.argv[2] ?? "") });
await app.prepare();
const server = createServer(app.getRequestHandler()).listen(0, "127.0.0.1", () => {
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  console.log(`http://127.0.0.1:${port}`);
});
