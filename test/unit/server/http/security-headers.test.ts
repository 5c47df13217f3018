import { expect, test } from "vitest";
import { setContentPolicy } from "@/lib/server/http/security-headers";

/** @returns the policy of an answer by directive, and the nonce for the page's own inline scripts */
function policyOf(dev: boolean) {
  const request = { headers: {} as Record<string, string> };
  let policy = "";
  const response = {
    setHeader: (_name: string, value: string) => {
      policy = value;
    },
  };
  setContentPolicy(request as never, response as never, { dev });
  expect(request.headers["content-security-policy"]).toBe(policy);
  const directives = policy.split("; ").map((directive) => directive.split(/ (.*)/).slice(0, 2));
  return { directives: Object.fromEntries(directives), nonce: request.headers["x-nonce"] };
}

test("no other site can frame a page, and only inline scripts with the nonce of this answer run", () => {
  const { directives, nonce } = policyOf(false);
  expect(directives).toMatchObject({ "default-src": "'none'", "frame-ancestors": "'none'", "base-uri": "'none'" });
  expect(directives["script-src"]).toBe(`'self' 'nonce-${nonce}'`);
  expect(policyOf(false).nonce).not.toBe(nonce);
});

test("code may be evaluated in development alone", () => {
  expect(policyOf(true).directives["script-src"]).toContain("'unsafe-eval'");
});
