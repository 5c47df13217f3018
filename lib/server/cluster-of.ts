import { type Endpoint, mayUse, type Person, refusedField } from "@/lib/api/contract";
import type { Runtime } from "./compose";
import { getRuntime, getRuntimes } from "./runtime";

/**
 * The cluster that a request is about, from `?cluster=ID`. Without it, a read is about the first one that the person may use.
 *
 * @throws AppError not_found for an unknown id; invalid_request for a change without an id when there are several clusters
 */
export async function clusterOf(
  request: Request,
  { method, isOfConsole }: Pick<Endpoint, "method" | "isOfConsole">,
  person: Person,
): Promise<Runtime> {
  const runtimes = await getRuntimes();
  const [first] = runtimes;
  // Such a request needs no node, so it does not wait for any.
  if (isOfConsole === true && first !== undefined) return first;
  const [id, second] = new URL(request.url).searchParams.getAll("cluster").filter((each) => each !== "");
  if (second !== undefined) throw refusedField("query", "cluster", second, "given twice");
  if (id !== undefined) return getRuntime(id);
  const permitted = runtimes.map(({ config }) => config.id).filter((each) => mayUse(person, each));
  if (method !== "GET" && runtimes.length > 1) {
    const rule = `needed for a change, as this console has several: ${permitted.join(", ")}`;
    throw refusedField("query", "cluster", null, rule);
  }
  return getRuntime(permitted[0]);
}
