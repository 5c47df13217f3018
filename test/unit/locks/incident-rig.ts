import { type AuditEntry, createHold, type DoubleHolder, type HoldRecord, incidentListSchema } from "@/lib/contract";
import { IncidentLog, type NodeFacts } from "@/lib/locks";
import { readAction } from "@/lib/locks/holds/operator-actions";
import type { NodeKeyState } from "@/lib/locks/mirror/key-state";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import { statesAt } from "./lock-store-rig";

const NODES = ["a", "b", "c", "d", "e"];
const QUIET = { flushes: 0, clockOffsetMs: 0, roundTripMs: 1 };
const EPOCH = 1_800_000_000_000;
/** What a revoke puts in place of a token. */
const REVOKED = { label: "revoked", confidence: "certain", holderLabel: null, locksOn: "majority" } as const;

/** All five nodes hold A until 40 s on the clock of a new rig, where it is 10 s. */
export const HELD = "A@40000 A@40000 A@40000 A@40000 A@40000";

/** A reading, a pause in milliseconds, or what else happens. */
export type Step = string | number | ((rig: IncidentRig) => void);

/** A reading that a second one confirms. */
export const twice =
  (text: string): Step =>
  (rig) =>
    rig.seeTwice(text);

/** How late the console learns of what happens to the nodes. */
export const given =
  (how: Partial<Pick<IncidentRig, "factsAgeMs" | "noticedAt">>): Step =>
  (rig) =>
    Object.assign(rig, how);

/** These nodes say something else of themselves from now on. */
export const says =
  (nodes: string, facts: Partial<NodeFacts>): Step =>
  (rig) =>
    rig.say(nodes, () => facts);

/** A watch for incidents over five nodes that say what the test wants, on a clock of the test's. */
export class IncidentRig {
  now = 10_000;
  /** Age of the nodes' data on restarts and flushes when the watch gets it, milliseconds. */
  factsAgeMs = 1000;
  /** When the console noticed a flush or a restart; null: when the nodes say of themselves that there was one. */
  noticedAt: number | null = null;
  /** When the nodes last reported a changed key before their last flush or restart. */
  readonly changes = new Map<string, number>();
  readonly facts: NodeFacts[] = NODES.map((node) => ({ ...QUIET, node, runId: `${node}1` }));
  readonly raised: DoubleHolder[] = [];
  readonly watch = new IncidentLog({ nodes: () => this.#told(), since: EPOCH });
  readonly #holds: HoldRecord[] = [];
  readonly #before = new Map<string, readonly NodeKeyState[]>();

  constructor() {
    this.watch.onIncident((incident) => this.raised.push(incident));
    this.tick();
  }

  /** Reads the resource. @param text see `statesAt`; `R` is what a revoke puts there */
  see(text: string, resource = "orders:42"): void {
    const states = statesAt(this.now, text).map((state) =>
      state.key?.fingerprint === "R"
        ? { ...state, key: { ...state.key, recognition: { ...REVOKED, id: REVOKED_LAYOUT_ID } } }
        : state,
    );
    const now = { now: this.now, readAt: EPOCH + this.now, states };
    const list = (name: string) => this.#holds.filter((hold) => hold.resource === name);
    this.watch.observe(resource, this.#before.get(resource) ?? [], now, { list });
    const token = states[0]?.key?.fingerprint;
    if (token && !list(resource).some(({ fingerprint }) => fingerprint === token))
      this.#holds.push({ ...createHold(resource, token, this.now), kind: token === "R" ? "marker" : "hold" });
    this.#before.set(resource, states);
  }

  play(steps: readonly Step[]): void {
    for (const step of steps) {
      if (typeof step === "string") this.see(step);
      else if (typeof step === "number") this.pass(step);
      else step(this);
    }
  }

  /** As `see`, and once more 100 ms later. */
  seeTwice(text: string): void {
    this.see(text);
    this.pass(100);
    this.see(text);
  }

  /** Lets time pass, looking at the nodes on the way as the console does. */
  pass(ms: number): void {
    for (const end = this.now + ms; this.now < end; ) {
      this.now = Math.min(end, this.now + 500);
      this.tick();
    }
  }

  tick(): void {
    this.watch.tick(this.now, EPOCH + this.now);
  }

  /** Another word of a node about itself. */
  say(nodes: string, change: (facts: NodeFacts) => Partial<NodeFacts>): void {
    for (const [index, facts] of this.facts.entries()) {
      if (!nodes.includes(facts.node)) continue;
      const changed = change(facts);
      const isLoss = changed.flushes !== undefined || changed.runId !== undefined;
      const noticed = isLoss ? { changesBeforeLoss: { at: this.noticedAt ?? this.now, keys: this.changes } } : {};
      this.facts[index] = { ...facts, ...noticed, ...changed };
    }
  }

  #told(): readonly NodeFacts[] {
    return this.facts.map((facts) => ({ ...facts, completeUntil: this.now - this.factsAgeMs }));
  }

  /** An operator takes `token` away on these nodes. */
  force(token: string, nodes: string, more: Partial<AuditEntry> = {}): void {
    const done = [...nodes].map((node) => ({ node, result: "deleted" }));
    const entry: AuditEntry = {
      id: "1",
      correlationId: "1",
      at: this.now,
      phase: "outcome",
      actor: "ann",
      action: "lock.force_expired",
      target: "orders:42",
      reason: "stuck",
      outcome: "expired",
      details: { fingerprint: token, nodes: done },
      ...more,
    };
    const action = readAction(entry);
    const hold = this.#holds.find((each) => each.resource === entry.target && each.fingerprint === action?.fingerprint);
    if (hold && action) hold.actions = [...hold.actions, action];
  }

  /** The list, checked as the API promises it. */
  list() {
    const incidents = this.watch.list();
    incidentListSchema.parse({ readAt: EPOCH + this.now, since: EPOCH, incidents });
    return incidents;
  }
}
