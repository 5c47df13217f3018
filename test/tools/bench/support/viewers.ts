// What open Overviews and polling scripts send. Replies are read and dropped, so that the benchmark leaves the processor to the console.

import { Agent, get } from "node:http";
import { sleep } from "./bench";

/** Paths below `/api/v1`, with their intervals in milliseconds. `{lock}` is the lock of the open issue. */
type Polls = Readonly<Record<string, number>>;

const RARE_POLLS: Polls = { incidents: 15_000, "../../readyz": 5000 };
export const OVERVIEW = {
  stream: "events?limit=0&figures=slow&with=alerts,causes,families,review&families=q%3D%26open%3D",
  polls: { ...RARE_POLLS, "locks/{lock}": 5000 },
};
/** A script that streams the list and polls the rest. */
export const STREAMING_SCRIPT = {
  stream: "events?sort=attention&offset=0&limit=300",
  polls: { alerts: 3000, causes: 2000, review: 3000, "locks/{lock}": 5000 },
};
const SCRIPT: Polls = { causes: 5000, "locks?q=is:problem&limit=100": 5000, cluster: 5000 };

export interface Viewers {
  stop(): Promise<void>;
}

/** @param lock the ID of a lock with an issue @throws Error from `stop`, if a request was refused */
export async function startViewers(
  url: string,
  pages: number,
  scripts: number,
  lock: string,
  viewer: { readonly stream: string; readonly polls: Polls } = OVERVIEW,
  keepAlive: boolean = true,
): Promise<Viewers> {
  const agent = new Agent({ keepAlive });
  const refused: string[] = [];
  let isStopped = false;
  /** Resolves at the end of a response, or at the snapshot of a stream. */
  const send = (path: string): Promise<void> =>
    new Promise((resolve) => {
      const to = Math.ceil(Date.now() / 30_000) * 30_000;
      const filled = path.replace("{lock}", lock).replace("{hour}", `from=${to - 3_600_000}&to=${to}`);
      get(new URL(filled, `${url}/api/v1/`), { agent }, (response) => {
        if (response.statusCode !== 200) refused.push(`${response.statusCode} for ${filled}`);
        response.on("data", function findSnapshot(bytes: Buffer) {
          if (!bytes.includes("event: snapshot")) return;
          response.off("data", findSnapshot);
          resolve();
        });
        response.resume().on("close", resolve);
      }).on("error", () => resolve());
    });
  const poll = (polls: Polls, share: number): void => {
    for (const [path, everyMs] of Object.entries(polls))
      void (async () => {
        for (await sleep(everyMs * share); !isStopped; await sleep(everyMs)) await send(path);
      })();
  };
  await Promise.all(Array.from({ length: pages }, () => send(viewer.stream)));
  for (let page = 0; page < pages; page += 1) poll(viewer.polls, page / pages);
  for (let script = 0; script < scripts; script += 1) poll(SCRIPT, script / scripts);
  return {
    async stop() {
      isStopped = true;
      agent.destroy();
      if (refused.length > 0) throw new Error(`A viewer got ${refused[0]}.`);
    },
  };
}
