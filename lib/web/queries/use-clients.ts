import type { ClientDetail, ClientList } from "@/lib/contract";
import { keys } from "../requests/keys";
import { call } from "../requests/request";
import { type Timed, timed } from "../time/ticker";
import { type Loadable, usePolled } from "./use-data";

/** All known clients. Nothing is requested unless `isEnabled`. */
export function useClients(isEnabled = true): Loadable<ClientList> {
  return usePolled(isEnabled ? keys.clients : null, () => call("GET /clients", {}));
}

/** One client with the locks that it holds and waits for. */
export function useClient(id: string): Loadable<Timed<ClientDetail>> {
  const params = { id: encodeURIComponent(id) };
  return usePolled(`${keys.clients}/${params.id}`, async () => timed(await call("GET /clients/{id}", { params })));
}
