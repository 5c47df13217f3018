import * as z from "zod";
import { SESSION_COOKIE, setCookie } from "@/lib/access";
import { type ConsoleContext, ENDPOINTS } from "@/lib/api/actions";
import {
  API_REVISION,
  AppError,
  credentialsSchema,
  endpoint,
  hasRole,
  loginWaysSchema,
  type Me,
  meSchema,
  neededRole,
  type Person,
} from "@/lib/contract";
import type { ClusterRuntime } from "../cluster";
import type { ConsoleRuntime } from "../console";
import { clientOf, cookiePlace } from "./client";
import { leaveProvider } from "./single-sign-on";

/** An HTTP request to the console as a whole. */
export interface SessionContext extends ConsoleContext {
  readonly console: ConsoleRuntime;
  readonly request: Request;
  /** Headers of the answer. */
  readonly reply: Headers;
}

/** An HTTP request to one cluster. */
export interface HttpContext extends SessionContext {
  readonly cluster: ClusterRuntime;
}

const logIn = endpoint("POST /session", {
  summary: "Log in and set the session cookie",
  isOfConsole: true,
  role: "anyone",
  errors: ["unauthenticated"],
  body: credentialsSchema,
  answer: meSchema,
  async run({ body }, { console: { access, accessLog, config }, request, reply }: SessionContext) {
    const { address } = clientOf(request);
    const via = "token" in body ? "token" : "password";
    const { person, cookie, seconds } = await access.logIn(body, address).catch((error: unknown) => {
      const reason = AppError.is(error) ? error.code : "internal";
      accessLog.log("login_failed", { name: "name" in body ? body.name : null, address, via, reason });
      throw error;
    });
    accessLog.log("login", { name: person.name, address, via });
    reply.append("set-cookie", setCookie(SESSION_COOKIE, cookie, seconds, cookiePlace(request, config)));
    return meOf(person);
  },
});

const logOut = endpoint("DELETE /session", {
  summary: "Log out",
  isOfConsole: true,
  // While the database is down, a session that this console cannot verify must be able to end too.
  role: "anyone",
  errors: ["unauthenticated"],
  answer: z
    .string()
    .nullable()
    .describe("URL to open to log out at the single sign-on provider too; null if there is none."),
  async run(_input, { console: { access, accessLog, config }, caller: { person }, request, reply }: SessionContext) {
    const idToken = access.readIdToken(request.headers);
    if (await access.logOut(request.headers))
      accessLog.log("logout", { name: person.name, address: clientOf(request).address });
    else if (access.hasLogin && person.name === null) throw new AppError("unauthenticated", "You are not logged in.");
    reply.append("set-cookie", setCookie(SESSION_COOKIE, "", 0, cookiePlace(request, config)));
    return leaveProvider(request, { access, accessLog, config }, idToken);
  },
});

const readWays = endpoint("GET /session", {
  summary: "List login methods",
  isOfConsole: true,
  role: "anyone",
  answer: loginWaysSchema,
  run: async (_, { console: { access } }: SessionContext) => access.ways,
});

const readMe = endpoint("GET /me", {
  summary: "Get the current user and permissions",
  isOfConsole: true,
  answer: meSchema,
  run: async (_, { caller: { person } }: SessionContext) => meOf(person),
});

export const SESSION_ENDPOINTS = { logIn, logOut, listLoginMethods: readWays, readMe };

function meOf(person: Person): Me {
  const { name, role, patterns, clusters } = person;
  const permitted = ENDPOINTS.filter((each) => {
    const needed = neededRole(each);
    return needed === "anyone" || hasRole(person, needed);
  });
  return { name, role, permissions: permitted.map((each) => each.name), patterns, clusters, apiRevision: API_REVISION };
}
