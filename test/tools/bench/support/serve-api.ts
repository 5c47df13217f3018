import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { api, getCluster } from "@/lib/server";
import { openInstance } from "@/lib/server/boot";
import type { Defer } from "../frameworks/rig";

/** Serves the reading endpoints of a console in this process, without Next.js, which would need a build. @returns its URL */
export async function serveApi(settings: Readonly<Record<string, string>>, defer: Defer): Promise<string> {
  Object.assign(process.env, settings, { REDLOCK_LOG_LEVEL: "error" });
  defer((await openInstance()).shutdown);
  await getCluster();
  const server = createServer(async ({ url, headers }, response) => {
    const answer = await api(new Request(`http://${headers.host}${url}`));
    response.writeHead(answer.status, Object.fromEntries(answer.headers)).end(await answer.text());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  defer(() => server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
