import { type BatchOptions, sendInBatches } from "@/lib/contract";
import { asApiError, describeError } from "../requests/api-error";
import { call } from "../requests/request";
import { refresh } from "./actions";

const PARALLEL_MAX = 4;

export interface UndoItem {
  readonly id: string;
  readonly resource: string;
  readonly undoId: string;
}

export interface UndoResult {
  readonly resource: string;
  /** Null if the key was restored. */
  readonly problem: string | null;
}

/** Restores removed keys. Never throws. @returns one result for each item, in order */
export async function sendUndo(items: readonly UndoItem[], options: BatchOptions): Promise<readonly UndoResult[]> {
  const results = await sendInBatches(items, PARALLEL_MAX, (batch) => Promise.all(batch.map(restore)), options);
  refresh(items.map(({ id }) => id));
  const rest = items.slice(results.length).map(({ resource }) => ({ resource, problem: "Stopped before this key." }));
  return [...results, ...rest];
}

async function restore({ id, resource, undoId }: UndoItem): Promise<UndoResult> {
  try {
    await call("POST /locks/{id}/undo", { params: { id }, body: { undoId } });
    return { resource, problem: null };
  } catch (cause) {
    const { code, message } = asApiError(cause);
    // The usual next step of these codes is to retry, which cannot help here.
    return { resource, problem: code === "not_found" || code === "lock_changed" ? message : describeError(cause) };
  }
}
