import type { Call } from "./calls";
import type { KeyUse } from "./key-uses";

/** How often something happened, and between which monotonic times. */
export interface Span {
  readonly count: number;
  readonly from: number;
  readonly until: number;
}

export interface KeyUser {
  readonly address: string;
  readonly role: "holder" | "waiter" | "other";
  readonly commands: number;
  /** Its attempts that were refused, as far as that can be inferred. */
  readonly refused: Span;
}

interface Activity {
  commands: number;
  attempts: Span;
  /** The attempts at a time when the traffic shows that the key existed. */
  refusals: Span;
  hasTaken: boolean;
  hasSetTtl: boolean;
  /** The latest arguments that may be tokens, each with its use; an attempt is not overwritten. */
  readonly tokens: Map<string, KeyUse["kind"]>;
}

const CLIENTS_MAX = 1000;
const TOKENS_MAX = 32;
const ROLE_ORDER = ["holder", "waiter", "other"];
const NEVER: Span = { count: 0, from: Number.POSITIVE_INFINITY, until: Number.NEGATIVE_INFINITY };

export function joinSpans(spans: readonly Span[]): Span {
  return spans.reduce(
    (a, b) => ({ count: a.count + b.count, from: Math.min(a.from, b.from), until: Math.max(a.until, b.until) }),
    NEVER,
  );
}

function isAttempt(kind: KeyUse["kind"] | undefined): boolean {
  return kind === "try" || kind === "refusal";
}

/** Counts the uses of one key by connection, and infers each connection's role. Tokens are as MONITOR prints them. */
export class KeyTraffic {
  /** More connections used the key than are listed. */
  isTruncated = false;
  /** It is incremented, so it is no lock. */
  isCounter = false;
  attempts = 0;
  readonly #initialTokens: readonly string[] | null;
  readonly #clients = new Map<string, Activity>();
  #hasChangedHands = false;
  #heldUntil = Number.NEGATIVE_INFINITY;

  /** @param initialTokens those in the key when the trace starts; null if it was not read */
  constructor(initialTokens: readonly string[] | null = null) {
    this.#initialTokens = initialTokens;
  }

  add({ address, at }: Call, { kind, tokens, ttlMs }: KeyUse): void {
    const isRefused = kind === "refusal" || (kind === "try" && at < this.#heldUntil);
    this.isCounter ||= kind === "count";
    this.#hasChangedHands ||= kind === "deletion" || kind === "take";
    if (kind === "deletion") this.#heldUntil = at;
    else if (kind === "take" || kind === "renewal" || (kind === "try" && !isRefused)) this.#heldUntil = at + ttlMs;
    if (isAttempt(kind)) this.attempts += 1;
    // Half of the places are reserved, so that a crowd of waiters cannot hide the holder.
    const client = this.#findClient(address, kind === "renewal" ? 2 * CLIENTS_MAX : CLIENTS_MAX);
    if (client === undefined) return;
    const now = { count: 1, from: at, until: at };
    client.commands += 1;
    if (isAttempt(kind)) client.attempts = joinSpans([client.attempts, now]);
    if (isRefused) client.refusals = joinSpans([client.refusals, now]);
    client.hasTaken ||= kind === "take";
    client.hasSetTtl ||= kind === "renewal";
    for (const token of tokens) {
      // A try with the value that the key already has shows a constant value, not ownership.
      if (kind === "try" && this.#initialTokens?.includes(token)) continue;
      if (kind === "try" || !isAttempt(client.tokens.get(token))) client.tokens.set(token, kind);
      if (client.tokens.size <= TOKENS_MAX) continue;
      // The holder's token outlasts those of the waiters on its connection.
      const [oldest = ""] = [...client.tokens.keys()].filter((each) => each !== this.#initialTokens?.[0]);
      client.tokens.delete(oldest);
    }
  }

  /** Whether one holder had the key throughout. @param tokens those in the key when the trace ends; null if the key is gone */
  hasSameHolder(tokens: readonly string[] | null): boolean {
    if (tokens === null || this.#hasChangedHands) return false;
    if (this.#initialTokens !== null) return tokens.join() === this.#initialTokens.join();
    return ![...this.#clients.values()].some((client) => tokens.some((token) => client.tokens.get(token) === "try"));
  }

  /** Holders first, then waiters. @param tokens see `hasSameHolder` */
  list(tokens: readonly string[] | null): KeyUser[] {
    const isSameHolder = this.hasSameHolder(tokens);
    const users = [...this.#clients].map(([address, client]): KeyUser => {
      const hasToken = tokens?.some((token) => client.tokens.has(token)) === true;
      const hasTried = client.attempts.count > 0 || client.hasTaken;
      const role = hasToken ? "holder" : hasTried ? "waiter" : client.hasSetTtl && isSameHolder ? "holder" : "other";
      // Waiters can share the holder's connection. An attempt with its own token may have been a renewal or a reentry.
      const tried = [...client.tokens].filter(([, kind]) => isAttempt(kind));
      const mayBeOwn = hasToken && (tried.length === 0 || tried.some(([token]) => tokens?.includes(token)));
      // Without a token, a key that expired and was taken again looks unchanged.
      const refused = !isSameHolder || tokens?.length === 0 ? client.refusals : mayBeOwn ? NEVER : client.attempts;
      return { address, role, commands: client.commands, refused };
    });
    return users.sort((a, b) => ROLE_ORDER.indexOf(a.role) - ROLE_ORDER.indexOf(b.role) || b.commands - a.commands);
  }

  #findClient(address: string, max: number): Activity | undefined {
    if (!this.#clients.has(address) && this.#clients.size < max) {
      const client = { commands: 0, attempts: NEVER, refusals: NEVER, hasTaken: false, hasSetTtl: false };
      this.#clients.set(address, { ...client, tokens: new Map() });
    }
    this.isTruncated ||= !this.#clients.has(address);
    return this.#clients.get(address);
  }
}
