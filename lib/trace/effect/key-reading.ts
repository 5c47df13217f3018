import type { Bytes } from "@/lib/masters/layouts";

/** What a trace needs of a key as `lib/masters` has read it. The value and the words are secret. */
export interface KeyReading {
  readonly resource: string;
  /** The Redis type; `none` without a key, and `unknown` if it may not be read. */
  readonly type: string;
  readonly value: Bytes | null;
  readonly elements: { readonly size: number; readonly words: readonly Bytes[] } | null;
  /** Null without a key or a TTL. */
  readonly remainingMs: number | null;
}
