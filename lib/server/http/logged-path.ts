import { hashKeyName } from "@/lib/api/actions";
import { resourceIdSchema } from "@/lib/contract";

const NAME_IN_VALUE_PATH = /(?<=\/api\/v1\/locks\/)[^/]+(?=\/value$)/;

/** The path of a request for the log. A value is read of any key, and the name of a session is a secret. */
export function formatLoggedPath(request: Request): string {
  const { pathname } = new URL(request.url);
  return pathname.replace(NAME_IN_VALUE_PATH, (id) => hashKeyName(resourceIdSchema.safeParse(id).data ?? id));
}
