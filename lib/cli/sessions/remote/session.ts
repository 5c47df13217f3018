import * as z from "zod";
import type { Call } from "@/lib/api/run-endpoint";
import { readSettings } from "@/lib/config";
import { API_REVISION, AppError, type LockDetail, meSchema, resourceIdOf, sendInBatches } from "@/lib/contract";
import { maskSessions } from "@/lib/locks";
import type { Arguments, Command } from "../../command";
import { plain } from "../../output/text";
import { containsText, quoteName } from "../../resource";
import type { Session } from "../../session";
import { formatNextCommand } from "../next-command";
import { isOnlyRead, selectCluster } from "../other-clusters";
import { ConsoleClient } from "./client";
import { CHECK_URL, ConsoleError } from "./failures";
import { followLocks } from "./follow";

const PARALLEL_READS = 8;
const CHOOSE_TARGET =
  "To use what the flag names, unset the variable. If you mean that console, for example because a tunnel or an alias leads to the same nodes, pass --url.";

/** An explicit --url would settle which target is meant. In doubt, suggestions get this, which is no valid URL. */
const URL_PLACEHOLDER = "<URL of the console that you mean>";

/** A newer console may send more fields. */
const identitySchema = z.tuple([meSchema.loose(), z.object({ clusters: z.array(z.object({ id: z.string() })) })]);

/** Opens a session that asks the console at `url`. @throws ConsoleError, UsageError */
export async function openRemoteSession(url: string, command: Command, given: Arguments): Promise<Session> {
  const { config } = readSettings();
  const targets = "url" in given.values ? null : await import("./named-target");
  const named = await targets?.findNamedTarget(url, given.values);
  const reportConflict = (conflict: string): void => {
    if (!isOnlyRead(command, given)) throw new ConsoleError("usage", `${conflict} Nothing was done. ${CHOOSE_TARGET}`);
    given.output.note(plain(`Warning: ${conflict} This command asks ${url}.`));
  };
  // Before the file's token is sent to another console.
  if (named?.kind === "conflict") reportConflict(named.text);
  const client = new ConsoleClient(url, config, given.signal);
  const [person, { clusters }] = await readIdentity(client, url);
  if ((person.apiRevision ?? 0) < API_REVISION)
    throw new ConsoleError(
      "usage",
      `The console at ${url} is older than this command. Upgrade it, or use the command of its version.`,
    );
  const id = selectCluster(clusters, given.values);
  const check: Session["check"] = async (name, locks) => {
    // Loaded late, since it brings all endpoints.
    const { checkNames, checkPermission, createCaller, findEndpoint } = await import("@/lib/api/run-endpoint");
    const caller = createCaller(person);
    const cluster = { config: { id, readOnly: config.readOnly } };
    checkPermission(findEndpoint(name), { console: cluster, cluster, caller });
    checkNames(findEndpoint(name), locks, caller);
  };
  const call: Call = async (name, sent) => {
    // The console checks everything else, but does not know this process's settings.
    if (config.readOnly) await check(name, []);
    return client.request(name, { ...sent, query: { ...sent.query, cluster: id } }) as ReturnType<Call>;
  };
  const conflict =
    targets && named?.kind === "nodes" ? await targets.compareNodes(named, url, await call("GET /cluster", {})) : null;
  if (conflict !== null) reportConflict(conflict);
  const suggestedUrl = named?.kind === "conflict" || conflict !== null ? URL_PLACEHOLDER : url;
  const readLock = async (resource: string): Promise<LockDetail> => {
    const lock = await call("GET /locks/{id}", { params: { id: resourceIdOf(resource) } });
    // Either side may have a session's name with its ID masked.
    if (maskSessions(lock.resource) === maskSessions(resource)) return lock;
    throw new ConsoleError("unknown", `${url} did not answer for this lock. A proxy may have changed the path.`);
  };
  const cluster = clusters.length > 1 || "cluster" in given.values ? id : null;
  return {
    direct: null,
    target: cluster === null ? url : `${url} (cluster ${cluster})`,
    rights: person,
    call,
    check,
    readCluster: () => call("GET /cluster", {}),
    readLock,
    readLocks: (resources) => sendInBatches(resources, PARALLEL_READS, (batch) => Promise.all(batch.map(readLock)), {}),
    async findRecordedNames(text, range) {
      const { holds, complete, notes } = await call("POST /holds/search", { body: { q: quoteName(text), ...range } });
      const names = holds.map(({ resource }) => resource).filter((name) => containsText(name, text));
      return { names: [...new Set(names)], notes: complete ? [] : notes };
    },
    follow: (search, listener, signal) =>
      followLocks(client, { ...search, sort: "resource", cluster: id }, listener, signal),
    formatCommand: (words, other) => formatNextCommand(words, { url: suggestedUrl, cluster: other ?? cluster }),
  };
}

/** These reads also show a wrong URL or token before any change is sent. */
async function readIdentity(client: ConsoleClient, url: string): Promise<z.infer<typeof identitySchema>> {
  try {
    return identitySchema.parse([await client.request("GET /me"), await client.request("GET /clusters")]);
  } catch (error) {
    const isOtherApi = error instanceof z.ZodError || (AppError.is(error) && error.status < 500);
    throw isOtherApi ? new ConsoleError("usage", `No console's API is at ${url}/api/v1. ${CHECK_URL}`) : error;
  }
}
