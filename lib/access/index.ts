// lib/access: who sends a request: users with passwords, tokens, single sign-on, and the sessions of people who have logged in. What each role may do is in
// lib/server/http/authenticate.ts.

export { Access, type AccessSettings, personOfToken } from "./access";
export { cookieIn, SESSION_COOKIE, setCookie } from "./cookie";
export type { Provider, ProviderSettings } from "./oidc";
export type { LoginFailure } from "./oidc-failure";
export { hashPassword, readPassword, SALT_BYTES } from "./password";
