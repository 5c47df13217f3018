// Replaces `AbortSignal.any`. Node.js keeps its result as long as it has a listener and a source can still abort, so a
// signal that lasts as long as the process would grow with each request.

export interface LinkedSignal {
  /** Aborts with the reason of the first source that aborts. */
  readonly signal: AbortSignal;
  /** Removes the link from its sources. An abort does so too. */
  unlink(): void;
}

/** The links of each source. They share one listener, since Node.js warns of a leak above ten. */
const links = new WeakMap<AbortSignal, Set<(reason: unknown) => void>>();

function abortLinks(this: AbortSignal): void {
  for (const abort of links.get(this) ?? []) abort(this.reason);
}

export function linkSignals(sources: readonly AbortSignal[]): LinkedSignal {
  const controller = new AbortController();
  const unlink = (): void => {
    for (const source of sources) {
      const own = links.get(source);
      if (own?.delete(abort) && own.size === 0) source.removeEventListener("abort", abortLinks);
    }
  };
  const abort = (reason: unknown): void => {
    unlink();
    controller.abort(reason);
  };
  for (const source of sources) {
    if (source.aborted) {
      abort(source.reason);
      break;
    }
    links.getOrInsert(source, new Set()).add(abort);
    source.addEventListener("abort", abortLinks);
  }
  return { signal: controller.signal, unlink };
}

/** Runs work with a signal that aborts when any source does, until the work has ended. */
export async function withLinkedSignal<Result>(
  sources: readonly AbortSignal[],
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { signal, unlink } = linkSignals(sources);
  try {
    return await work(signal);
  } finally {
    unlink();
  }
}
