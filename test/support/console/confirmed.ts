// Removals as an operator makes them: a preview, and then the action with each word that the preview asks for.

import { callApi } from "./api";

/** The fields with which a request confirms a dry run's answer. */
export function toConfirmation(preview?: {
  readonly holdId?: string;
  readonly activeHolder?: object;
  readonly mayBeData?: object;
}): { holdId?: string; expiry?: "any"; isLock?: true } {
  const { holdId, activeHolder, mayBeData } = preview ?? {};
  return { holdId, ...(activeHolder && { expiry: "any" }), ...(mayBeData && { isLock: true }) };
}

/** @param path of a force-expire or a revoke, below `/api/v1/` @returns the response to the action */
export async function confirmRemoval(path: string, body: object, headers?: Record<string, string>): Promise<Response> {
  const send = (more: object) => callApi(path, { method: "POST", headers, body: { ...body, ...more } });
  const { data } = await (await send({ dryRun: true })).json();
  return send(toConfirmation(data));
}

/** The same for locks that are selected by hand, whatever their status. */
export async function confirmBulkRemoval(
  verb: string,
  body: { readonly items: readonly object[]; readonly reason: string },
  headers?: Record<string, string>,
): Promise<Response> {
  const send = (more: object) =>
    callApi(`locks/bulk/${verb}`, { method: "POST", headers, body: { statuses: "any", ...body, ...more } });
  const { data } = await (await send({ dryRun: true })).json();
  const items = body.items.map((item, index) => ({ ...item, ...toConfirmation(data?.items[index].answer) }));
  return send({ items });
}
