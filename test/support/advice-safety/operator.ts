import { hostname } from "node:os";
import type { LockDetail } from "@/lib/contract";
import { errorOf } from "../console/api";
import type { ApiConsole } from "../console/api-console";
import { hasEntered, isInside, type Job } from "./workers";

export type Adviser = (lock: LockDetail) => Pick<LockDetail["advice"], "action" | "check">;

const ROUTES = { request_release: "request-release", revoke: "revoke", force_expire: "force-expire" } as const;
type Action = keyof typeof ROUTES;

/** Follows all advice. It looks at the workers only when the advice has a check. */
export class Operator {
  /** Entries are `ACTION RESOURCE`. */
  readonly performed = new Set<string>();
  /** Advice whose check failed, in the same form. */
  readonly declined = new Set<string>();
  /** By resource, to explain a failure. */
  readonly lastSeen = new Map<string, string>();
  readonly #api: ApiConsole;
  readonly #advise: Adviser;

  constructor(api: ApiConsole, advise: Adviser = ({ advice }) => advice) {
    this.#api = api;
    this.#advise = advise;
  }

  /** @param jobs all jobs that use the resource */
  async visit(resource: string, jobs: readonly Job[]): Promise<void> {
    const lock = await this.#api.detail(resource);
    const { action, check } = this.#advise(lock);
    const evidence = lock.evidence.map(({ kind }) => kind);
    this.lastSeen.set(resource, `${resource}: ${lock.verdict} [${evidence}] ${action}. ${lock.advice.reason}`);
    if (action === "none" || action === "wait" || action === "investigate") return;
    const fingerprint = lock.holder?.fingerprint ?? lock.nodes.find(({ reading }) => reading === "token")?.fingerprint;
    if (fingerprint == null) return;
    if (check !== null && !passesCheck(action, lock, fingerprint, jobs)) {
      this.declined.add(`${action} ${resource}`);
      return;
    }
    const body = { fingerprint, reason: "advised" };
    const response = await (action === "request_release"
      ? this.#api.act(resource, ROUTES[action], { ...body, waitMs: 100 })
      : this.#api.remove(resource, ROUTES[action], body));
    if (response.ok) {
      this.performed.add(`${action} ${resource}`);
      return;
    }
    const { code, message } = await errorOf(response);
    if (code !== "lock_changed") throw new Error(`Advised ${action} of ${resource} failed: ${message}`);
  }
}

/** No worker uses a key that is not a lock, so every check passes for it: only the advice protects it. */
function passesCheck(action: Action, lock: LockDetail, fingerprint: string, jobs: readonly Job[]): boolean {
  const client = lock.holder?.client;
  if (action === "force_expire" && client != null && !lock.evidence.some(({ kind }) => kind === "minority")) {
    // Checks only the process that the console names, so a wrong name does harm.
    return (
      client.host === hostname() &&
      jobs.some(({ worker, intent }) => worker.pid === client.pid && worker.hasExited && intent !== "expire")
    );
  }
  const isKnown = jobs.some(({ section }) => section?.fingerprint === fingerprint);
  // The token may belong to an acquire in progress.
  if (!isKnown && !jobs.every(hasEntered)) return false;
  const inside = jobs.filter(isInside);
  return action === "force_expire" ? inside.length === 0 : inside.every(({ hangs }) => hangs);
}
