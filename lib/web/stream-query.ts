import { useEffect, useLayoutEffect } from "react";
import { listQuery } from "@/lib/contract";
import { keys } from "./keys";
import { Store } from "./store";

/** Rows of a list: `limit` of them from `offset` on. */
export interface ListWindow {
  readonly offset: number;
  readonly limit: number;
}

/** Rows of one list. */
export interface ListPlace extends ListWindow {
  /** Filter and order, as `listQuery` spells them. */
  readonly list: string;
}

/** Rows in one request. */
export const WINDOW_ROWS = 300;

/** Rows that pages without a list request, for the announcement of verdict changes and so that Locks opens at once. */
const FIRST_ROWS: ListPlace = {
  list: listQuery({ q: "", preset: "all", sort: "verdict" }),
  offset: 0,
  limit: WINDOW_ROWS,
};
/** Limit of the server for one stream. */
const WATCHED_MAX = 50;

/** What the page requests from the event stream: the rows on screen, and single locks. */
class StreamQuery extends Store<ListPlace> {
  /** Number of components that watch each lock. */
  readonly #watched = new Map<string, number>();

  get place(): ListPlace {
    return this.get();
  }

  get url(): string {
    const watch = [...this.#watched.keys()].slice(0, WATCHED_MAX).map(encodeURIComponent).join(",");
    return keys.eventsOf(`${queryOf(this.place)}${watch === "" ? "" : `&watch=${watch}`}`);
  }

  /** @param place null if no list is open */
  show(place: ListPlace | null): void {
    this.set(place ?? FIRST_ROWS);
  }

  /** @returns a function that ends it */
  watch(id: string): () => void {
    this.#watched.set(id, (this.#watched.get(id) ?? 0) + 1);
    this.set(this.place);
    return () => {
      const rest = (this.#watched.get(id) ?? 1) - 1;
      if (rest > 0) this.#watched.set(id, rest);
      else this.#watched.delete(id);
      this.set(this.place);
    };
  }
}

export const streamQuery = new StreamQuery(() => FIRST_ROWS);

/** Query parameters for `GET /locks` and `GET /events`. */
function queryOf({ list, offset, limit }: ListPlace): string {
  return `${list}&offset=${offset}&limit=${limit}`;
}

/** Reads the URL that `StreamQuery` has made. */
export function askedBy(url: string): { readonly place: ListPlace; readonly watched: readonly string[] } {
  const query = new URLSearchParams(url.slice(url.indexOf("?") + 1));
  const [offset, limit, watch] = ["offset", "limit", "watch"].map((name) => {
    const value = query.get(name) ?? "";
    query.delete(name);
    return value;
  });
  return {
    place: { list: query.toString(), offset: Number(offset), limit: Number(limit) },
    watched: watch ? watch.split(",") : [],
  };
}

/** Includes a lock in the stream while the component is mounted. */
export function useWatchedLock(id: string): void {
  useEffect(() => streamQuery.watch(id), [id]);
}

/** Includes these rows in the stream while the component is mounted. */
export function useShownPlace({ list, offset, limit }: ListPlace): void {
  // A layout effect, because SWR makes its first request in one too.
  useLayoutEffect(() => streamQuery.show({ list, offset, limit }), [list, offset, limit]);
  useLayoutEffect(() => () => streamQuery.show(null), []);
}
