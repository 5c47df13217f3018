import { bytesOf } from "./bytes";
import type { Layout } from "./layout";
import { compareAndDelete, refused } from "./release";
import { isoTime, livesUntil } from "./times";

const PREFIX = "syncguard:";

/** The parts of a syncguard value that are used here. */
interface Content {
  readonly lockId: string;
  readonly acquiredAtMs: number | null;
  readonly expiresAtMs: number | null;
  readonly fence: string | null;
}

/**
 * syncguard stores a JSON value, and a second key that leads from the lock's ID to its key. A release by the console
 * deletes both, and leaves the library's fence counter unchanged.
 */
export const syncguard: Layout = {
  id: "syncguard",
  label: "syncguard",
  type: "string",
  locksOn: "one_server",
  identify({ key, value }) {
    if (!key.startsWith(PREFIX)) return null;
    const content = value === null ? null : contentOf(value);
    return {
      confidence: content === null ? "possible" : "certain",
      holderLabel: content === null ? null : labelOf(content),
      holderProcess: null,
      heldUntil: livesUntil(String(content?.expiresAtMs)),
      // An extension changes the value, but not the id.
      owner: content?.lockId ?? value,
      // Not revocable: syncguard's scripts parse the value as JSON, and would fail on a revoke's value.
      release() {
        if (value === null) return refused("Its value is too long to be compared.");
        const index = content === null ? [] : [`${PREFIX}id:${bytesOf(content.lockId)}`];
        return compareAndDelete(
          key,
          value,
          index.map((own) => ({ kind: "delete", key: own })),
        );
      },
    };
  },
};

function contentOf(value: string): Content | null {
  try {
    const parsed: unknown = JSON.parse(value);
    if (typeof parsed !== "object" || parsed === null || !("lockId" in parsed)) return null;
    const { lockId, acquiredAtMs, expiresAtMs, fence } = parsed as Readonly<Record<string, unknown>>;
    if (typeof lockId !== "string") return null;
    return {
      lockId,
      acquiredAtMs: typeof acquiredAtMs === "number" ? acquiredAtMs : null,
      expiresAtMs: typeof expiresAtMs === "number" ? expiresAtMs : null,
      fence: typeof fence === "string" || typeof fence === "number" ? String(fence) : null,
    };
  } catch {
    return null; // Not JSON: a value of another client with this prefix.
  }
}

function labelOf({ acquiredAtMs, fence }: Content): string | null {
  const parts = [
    ...(acquiredAtMs === null ? [] : [`since ${isoTime(acquiredAtMs)}`]),
    ...(fence === null ? [] : [`fence ${fence}`]),
  ];
  return parts.length === 0 ? null : parts.join(", ");
}
