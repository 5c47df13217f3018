import type { ReadableStream } from "node:stream/web";
import { createParser, type EventSourceMessage } from "eventsource-parser";
import * as z from "zod";
import type { Config } from "@/lib/config";
import {
  errorBodySchema,
  formatRequest,
  isLoopback,
  type NamedEvent,
  STREAM_PING_MS,
  type StreamEvents,
  setBounded,
} from "@/lib/contract";
import { linkSignals } from "@/lib/engine/core";
import { createOutboundFetch } from "@/lib/server";
import { ConsoleError, explainOtherResponse, explainRefusal, explainTransportError } from "./failures";

const READ_TIMEOUT_MS = 15_000;
const CHANGE_TIMEOUT_MS = 30_000;
const BULK_ITEM_MS = 200;
const SILENT_MS_MAX = 3 * STREAM_PING_MS;
const COOKIES_MAX = 20;
const READS_BY_POST = ["POST /holds/search", "POST /locks/{id}/value"];
const MAY_HAVE_CHANGED = "The change may have been made, and was not repeated. Check the result before you try again.";

const envelopeSchema = z.union([
  z.object({ data: z.looseObject({}) }),
  z.object({ error: errorBodySchema.shape.error.loose() }),
]);

interface Sent {
  readonly params?: unknown;
  readonly query?: object;
  readonly body?: unknown;
}

/** The fields of a body that say how long its request may take, and whether it changes anything. */
interface BodyFacts {
  readonly waitMs?: number;
  readonly durationMs?: number;
  readonly items?: readonly unknown[];
  readonly dryRun?: boolean;
}

/** Sends each request to a running console once, and follows no redirect. */
export class ConsoleClient {
  readonly #url: string;
  readonly #token: string | null;
  readonly #fetch: (url: string, init: RequestInit) => Promise<Response>;
  readonly #interrupt: AbortSignal;
  /** A load balancer's cookies, by name. They keep a command on one console. */
  readonly #cookies = new Map<string, string>();
  #hasChanged = false;

  constructor(url: string, config: Config, interrupt: AbortSignal) {
    // The error of `fetch` would repeat the token.
    if (/[^ -~]/.test(config.token ?? ""))
      throw new ConsoleError("usage", "REDLOCK_TOKEN has a line break or another invalid character. Copy it again.");
    this.#url = url;
    this.#token = config.token;
    this.#fetch = isLoopback(new URL(url).hostname) ? fetch : createOutboundFetch(config);
    this.#interrupt = interrupt;
  }

  /** @param name method and path, as `GET /locks/{id}` @returns the answer's `data` @throws AppError, ConsoleError */
  async request(name: string, sent: Sent = {}): Promise<unknown> {
    const { waitMs = 0, durationMs = 0, items = [], dryRun = false } = (sent.body ?? {}) as BodyFacts;
    const isChange = !name.startsWith("GET ") && !READS_BY_POST.includes(name) && !dryRun;
    const workMs = waitMs + durationMs + BULK_ITEM_MS * items.length;
    const deadline = startDeadline((isChange ? CHANGE_TIMEOUT_MS : READ_TIMEOUT_MS) + workMs, this.#interrupt);
    let isRefused = false;
    try {
      const response = await this.#send(name, sent, deadline.signal);
      isRefused = response.status >= 400 && response.status < 500;
      const envelope = await this.#readEnvelope(response);
      if ("error" in envelope) {
        isRefused = true;
        throw explainRefusal(envelope, this.#url, this.#token !== null);
      }
      this.#hasChanged ||= isChange;
      return envelope.data;
    } catch (error) {
      const { message } = error as Error;
      if (isChange && !isRefused) throw new ConsoleError("unknown", `${message} ${MAY_HAVE_CHANGED}`);
      if (this.#hasChanged) throw new ConsoleError("unknown", `${message} This command's earlier changes remain.`);
      throw error;
    } finally {
      deadline.end();
    }
  }

  /** The events of `GET /events`. The stream only ends with an error, also when the command is interrupted. */
  async *readEvents(query: object): AsyncGenerator<NamedEvent<StreamEvents>> {
    const deadline = startDeadline(SILENT_MS_MAX, this.#interrupt);
    try {
      yield* this.#readStream(query, deadline);
    } finally {
      deadline.end();
    }
  }

  async *#readStream(query: object, deadline: Deadline): AsyncGenerator<NamedEvent<StreamEvents>> {
    const response = await this.#send("GET /events", { query }, deadline.signal);
    if (!response.headers.get("content-type")?.startsWith("text/event-stream")) {
      const envelope = await this.#readEnvelope(response);
      throw "error" in envelope
        ? explainRefusal(envelope, this.#url, this.#token !== null)
        : explainOtherResponse(response, this.#url);
    }
    const received: EventSourceMessage[] = [];
    const parser = createParser({ onEvent: (message) => received.push(message) });
    const decoder = new TextDecoder();
    try {
      for await (const chunk of response.body as ReadableStream<Uint8Array>) {
        deadline.restart();
        parser.feed(decoder.decode(chunk, { stream: true }));
        for (const { event, data } of received.splice(0))
          yield { name: event, data: JSON.parse(data) } as NamedEvent<StreamEvents>;
      }
    } catch (error) {
      throw explainTransportError(error, this.#url);
    }
    throw new ConsoleError("unknown", `${this.#url} ended the stream.`);
  }

  /** Lets a load balancer choose another console. */
  clearCookies(): void {
    this.#cookies.clear();
  }

  async #send(name: string, { params, query, body }: Sent, signal: AbortSignal): Promise<Response> {
    const { method, path } = formatRequest(name, params ?? {}, query);
    const response = await this.#fetch(this.#url + path, {
      method,
      headers: {
        ...(this.#token !== null && { authorization: `Bearer ${this.#token}` }),
        ...(this.#cookies.size > 0 && { cookie: [...this.#cookies].map((pair) => pair.join("=")).join("; ") }),
        ...(body !== undefined && { "content-type": "application/json" }),
      },
      body: JSON.stringify(body),
      redirect: "manual",
      signal,
    }).catch((error: unknown) => Promise.reject(explainTransportError(error, this.#url)));
    for (const line of response.headers.getSetCookie()) {
      const [, cookie = "", value] = /^([^=;]+)=([^;]*)/.exec(line) ?? [];
      if (value && !/;\s*max-age=[0-]/i.test(line)) setBounded(this.#cookies, cookie, value, COOKIES_MAX);
      else this.#cookies.delete(cookie);
    }
    return response;
  }

  async #readEnvelope(response: Response): Promise<z.infer<typeof envelopeSchema>> {
    if (!response.headers.get("content-type")?.includes("json")) throw explainOtherResponse(response, this.#url);
    const json: unknown = await response.json().catch((error: unknown) => {
      if (!(error instanceof SyntaxError)) throw explainTransportError(error, this.#url);
    });
    const envelope = envelopeSchema.safeParse(json).data;
    if (envelope === undefined || "data" in envelope !== response.ok) throw explainOtherResponse(response, this.#url);
    return envelope;
  }
}

interface Deadline {
  /** Aborts when the time is over, or the command is interrupted. */
  readonly signal: AbortSignal;
  restart(): void;
  end(): void;
}

function startDeadline(ms: number, interrupt: AbortSignal): Deadline {
  const controller = new AbortController();
  const timer = setTimeout(() => controller.abort(new DOMException("Timed out", "TimeoutError")), ms).unref();
  const { signal, unlink } = linkSignals([controller.signal, interrupt]);
  return {
    signal,
    restart: () => void timer.refresh(),
    end() {
      clearTimeout(timer);
      unlink();
    },
  };
}
