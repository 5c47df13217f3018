import { resourceIdSchema } from "@/lib/contract";
import { hashKeyName } from "@/lib/locks";

const SECRET_NAME = /(?<=\/api\/v1\/locks\/)(?!bulk\/)[^/]+/;

/** The path of a request for the log. A request can name any key, and the name of a session is a secret. */
export function formatLoggedPath(request: Request): string {
  const { pathname } = new URL(request.url);
  return pathname.replace(SECRET_NAME, (id) => hashKeyName(resourceIdSchema.safeParse(id).data ?? id));
}
