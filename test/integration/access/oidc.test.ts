import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { afterAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { type Identity, Provider } from "@/lib/access/oidc";
import type { LoginFailure } from "@/lib/access/oidc-failure";
import { Authority } from "../../support/servers/certificates";
import { answerProvider, CLIENT, startProvider } from "../../support/servers/oidc-provider";

const RETURN_TO = "http://127.0.0.1:3000/login/oidc";
const right = await startProvider("http://127.0.0.1:3000");
const gone = await startProvider("http://127.0.0.1:3000");
await gone.stop();

afterAll(() => right.stop());

function providerAt(issuer: string, clientSecret = CLIENT.secret): Provider {
  return new Provider({ issuer, clientId: CLIENT.id, clientSecret, groupClaims: ["groups"], roles: [] });
}

/** A whole login, once or twice with the same answer of the provider. */
async function logIn(provider: Provider, account: string | null, times = 1): Promise<Identity | LoginFailure> {
  const begun = await provider.begin(RETURN_TO, false);
  if ("problem" in begun) return begun;
  const url = await answerProvider(begun.page, account);
  for (let time = 1; time < times; time += 1) await provider.finish(url, begun.attempt);
  return provider.finish(url, begun.attempt);
}

describe("single sign-on", () => {
  test("learns the name and the groups, which this provider only tells on request", async () => {
    expect(await logIn(providerAt(right.issuer), "ann")).toMatchObject({ name: "ann", groups: ["staff", "sre"] });
  });

  test.each([
    { problem: "unreachable", login: () => logIn(providerAt(gone.issuer), "ann") },
    { problem: "client_refused", login: () => logIn(providerAt(right.issuer, "another secret"), "ann") },
    { problem: "cancelled", login: () => logIn(providerAt(right.issuer), null) },
    { problem: "expired", login: () => logIn(providerAt(right.issuer), "ann", 2) },
    { problem: "failed", login: () => logIn(providerAt(`${right.issuer}/elsewhere`), "ann") },
  ])("tells the problem $problem from others", async ({ problem, login }) => {
    expect(await login()).toMatchObject({ problem });
  });

  test("names NODE_EXTRA_CA_CERTS for a provider with a private CA", async () => {
    const authority = new Authority();
    const { cert, key } = authority.issue("provider");
    const server = createServer({ cert: readFileSync(cert), key: readFileSync(key) });
    authority.remove();
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const issuer = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    expect(await logIn(providerAt(issuer), "ann")).toEqual({
      problem: "certificate",
      cause: expect.stringContaining("set NODE_EXTRA_CA_CERTS"),
    });
  });

  test("names the clock when that of the console is an hour ahead of the provider's", async () => {
    vi.useFakeTimers({ toFake: ["Date"] });
    const { fetch } = globalThis;
    vi.spyOn(globalThis, "fetch").mockImplementation(async (...request) => {
      const response = await fetch(...request);
      if (String(request[0]).endsWith("/token")) vi.setSystemTime(Date.now() + 3_600_000);
      return response;
    });
    onTestFinished(() => {
      vi.useRealTimers();
      vi.restoreAllMocks();
    });
    expect(await logIn(providerAt(right.issuer), "ann")).toMatchObject({ problem: "clock" });
  });

  test("refuses an answer that belongs to the login of another browser", async () => {
    const provider = providerAt(right.issuer);
    const [one, other] = [await provider.begin(RETURN_TO, false), await provider.begin(RETURN_TO, false)];
    if ("problem" in one || "problem" in other) throw new Error("The provider does not answer.");
    const url = await answerProvider(one.page, "ann");
    expect(await provider.finish(url, other.attempt)).toHaveProperty("problem");
    url.searchParams.set("state", other.attempt.state);
    expect(await provider.finish(url, other.attempt)).toHaveProperty("problem");
  });
});
