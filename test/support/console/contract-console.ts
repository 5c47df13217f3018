import { Redis } from "ioredis";
import { beforeAll, expect } from "vitest";
import { until } from "../until";
import { callApi } from "./api";
import { startConsoleForFile } from "./api-console";

/** What `response.json()` gives: the contract is written down in the tests, not taken from the schemas of the project. */
export type Json = Awaited<ReturnType<Response["json"]>>;

/** One answer, its envelope checked. */
export interface ContractAnswer {
  readonly status: number;
  readonly data: Json;
  readonly error: Json;
  readonly headers: Headers;
}

/** A console with an embedded cluster of five for the tests of one file. */
export function contractConsole(): void {
  startConsoleForFile();
  beforeAll(() => until(isSettled, "every node to be up, known and read", 20_000));
}

/** A busy machine is slow to answer its first questions; the contract speaks of a console that has. */
async function isSettled(): Promise<boolean> {
  const { nodes, voting } = (await ask("GET /cluster")).data;
  const { scan } = (await ask("GET /locks")).data;
  const isKnown = (node: Json) => node.state === "up" && node.persistence !== null && node.faults.length === 0;
  return voting === 5 && scan.complete === 5 && nodes.every(isKnown);
}

/** @param request method and path below `/api/v1`, as the contract writes them */
export async function ask(
  request: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<ContractAnswer> {
  const [method = "", path = ""] = request.split(" ");
  const response = await callApi(path.slice(1), { method, body, headers });
  return checked(response);
}

/** An answer's parts. Fails where both or none of `data` and `error` are there, or the request has no id. */
export async function checked(response: Response): Promise<ContractAnswer> {
  const { status, headers } = response;
  const text = await response.text();
  // Times to the microsecond: what a clock shows beyond that is noise.
  expect(text).not.toMatch(/:-?\d+\.\d{4}/);
  const body: Json = JSON.parse(text);
  expect(Object.keys(body)).toEqual([status < 400 ? "data" : "error"]);
  expect(headers.get("x-request-id")).toMatch(/^[\w.-]+$/);
  if (status >= 400) {
    expect(body.error).toMatchObject({ code: expect.any(String), message: expect.any(String) });
    expect(body.error.requestId).toBe(headers.get("x-request-id"));
  }
  return { status, headers, data: body.data, error: body.error };
}

/** Takes a lock; for tests that are about something else. */
export async function taken(resource: string): Promise<{ readonly token: string; readonly fingerprint: string }> {
  const { data } = await ask("POST /locks", { resources: [resource], ttlMs: 30_000 });
  expect(data.outcome).toBe("acquired");
  return data.lock;
}

/** Writes a key like the lock of another client, directly to the server. */
export async function setOnOneNode(key: Buffer): Promise<void> {
  const { nodes } = (await ask("GET /cluster")).data;
  const client = new Redis(`redis://${nodes[0].address}`);
  await client.set(key, "0123456789abcdef0123456789abcdef", "PX", 30_000);
  client.disconnect();
}

export function fault(node: string, word: string): Promise<ContractAnswer> {
  return ask(`POST /cluster/nodes/${node}/faults`, { fault: word });
}

export function heal(node: string): Promise<ContractAnswer> {
  return ask(`DELETE /cluster/nodes/${node}/faults`);
}

export function allVote(): Promise<void> {
  return until(async () => (await ask("GET /cluster")).data.voting === 5, "all nodes to vote", 20_000);
}
