import { parseAsString, parseAsStringLiteral, useQueryStates } from "nuqs";
import { HISTORY_KINDS } from "@/lib/contract";
import type { EventFilter } from "@/lib/web";

const PARAMETERS = {
  kind: parseAsStringLiteral(HISTORY_KINDS),
  q: parseAsString.withDefault(""),
  resource: parseAsString,
  person: parseAsString,
  action: parseAsString,
};

/** The filter of the events in the URL. */
export function useEventFilter() {
  const [{ person, ...rest }, setParameters] = useQueryStates(PARAMETERS);
  return {
    filter: { ...rest, actor: person },
    isFiltered: [person, ...Object.values(rest)].some(Boolean),
    setFilter: ({ actor, ...more }: Partial<EventFilter>) =>
      void setParameters({
        ...more,
        ...(more.q === "" ? { q: null } : {}),
        ...(actor === undefined ? {} : { person: actor }),
      }),
  };
}
