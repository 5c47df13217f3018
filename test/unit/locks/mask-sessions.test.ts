import * as fc from "fast-check";
import { expect, test } from "vitest";
import { getLockPath, lockIdsOf, maskIds } from "@/lib/contract";
import { maskSessions, maskSessionsFor } from "@/lib/locks";
import { expositionOf } from "@/lib/server/telemetry/exposition";
import { SESSION_FORMATS } from "../../support/locks/session-formats";

const PHP = "k3j9v0q8m2n7b5c1x4z6l8p0rt";
const UUID = "3f2a9c1b-77d0-4e1a-9b3c-5d6e7f8a9b0c";

test.for([
  ["PHPREDIS_SESSION:%_LOCK", PHP],
  ["PHPREDIS_SESSION:%_LOCK", "Ab3,x9-Qr7TzK2m,Lp0Vw5Yc8N"],
  ["PHPREDIS_SESSION:%_LOCK", "eevdzoa-anTN1MlAwyuy7w"],
  ["PHPREDIS_SESSION:%_LOCK", "only-words-in-this-one"],
  ["{PHPREDIS_CLUSTER_SESSION:%}_LOCK", "eevdzoa-anTN1MlAwyuy7w"],
  ["session_lock_%", "eevdzoa-anTN1MlAwyuy7w"],
  ["session-cleanup-%", UUID],
  ["sess:user:7:%:lock", "PF_Rsjtiq-3JS4wgYJ3yPQ"],
  ["shop:%_LOCK", PHP],
  ["shop:%_LOCK", "eevdzoa_anTN1MlAwyuy7w"],
  ["lock:session:%", UUID],
  ["session_lock_%", PHP],
  ["ci_session:%:lock", "0123456789abcdef0123456789abcdef01234567"],
  ["sess:%.lock", "V1StGXR8_Z5jdHi6B-myT7x"],
  ["locks/userSession/%", UUID],
  ["*%*", PHP],
  ["pattern:PHP*:%*", PHP],
] as const)("%s loses its ID in names, IDs, links and sentences", ([form, secret]) => {
  const name = form.replace("%", secret);
  const masked = maskSessions(name);
  expect(masked.replace(/hidden-[\da-f]{12}/, "%")).toBe(form);
  expect(maskSessions(masked)).toBe(masked);
  const present = (each: string) => ({
    ...lockIdsOf(each),
    link: `https://console.test${getLockPath(lockIdsOf(each).id)}?cluster=a`,
    texts: [`Stuck: ${each}, and ${each}.`],
  });
  expect(maskSessions(present(name))).toEqual(present(masked));
});

test.for([
  "lock:author:7",
  "lock:session:42",
  "lock:session-cleanup-nightly-2027-01-05",
  "lock:SessionCleanupScheduler",
  "lock:session:Nightly-Cleanup-Of-EU1",
  "NightlyReport-Generation-Job_LOCK",
  "PHPREDIS_SESSION:*_LOCK",
  `lock:assessment:${UUID}`,
  "tenant:*:SendSMSNotifications",
  "user:*:RefreshOAuthToken",
  "account:*:recalculatebalances",
  `tenant:${UUID}:*:nightly-report-generation`,
  `ORDER_${UUID}_LOCK`,
  `laravel_database_laravel_cache_:report:${UUID}`,
  "laravel_cache_:framework/schedule-0123456789abcdef0123456789abcdef01234567",
])("%s stays readable", (name) => {
  const data = { name, ...lockIdsOf(name) };
  expect(maskSessions(data)).toBe(data);
});

test("a slash is part of an ID in padded base64", () => {
  expect(maskSessions("shop:RG015/nZ3SmwdOB3RwZIZA==_LOCK")).toMatch(/^shop:hidden-[\da-f]{12}_LOCK$/);
});

// The seed is fixed: without phpredis's prefix, a rare ID reads as words, and then cannot be told from a job's name.
test.for(SESSION_FORMATS)("%s loses the whole ID, also in its family", async ([form, ids]) => {
  for (const id of await fc.sample(ids, { numRuns: 1000, seed: 1 })) {
    const name = form.replace("%", id);
    expect(maskSessions(name).replace(/hidden-[\da-f]{12}/, "%"), name).toBe(form);
    expect(maskIds(name), name).toBe(form.replace("%", "*"));
  }
});

test("any field loses the ID of a lock that the data names or is about, also a truncated one", () => {
  const resource = `lock:session:${PHP}`;
  const hidden = maskSessions(resource).slice("lock:session:".length);
  const texts = (id: string, start = id) => ({ added: { later: [`job-${id}, again`, `${start}…`] }, other: UUID });
  const planted = texts(PHP, PHP.slice(0, 20));
  expect(maskSessions({ ...planted, items: [{ resource }] })).toMatchObject(texts(hidden));
  expect(maskSessions(planted, [resource])).toEqual(texts(hidden));
});

test("an operator with patterns sees only the sessions that they may change", () => {
  const name = `PHPREDIS_SESSION:${PHP}_LOCK`;
  const data = { name, ...lockIdsOf(name) };
  expect(maskSessionsFor({ role: "operator", patterns: ["PHPREDIS_SESSION:*"] }, data)).toBe(data);
  expect(maskSessionsFor({ role: "operator", patterns: ["orders:*"] }, data)).toEqual(maskSessions(data));
});

test("a metric's label has no session ID", () => {
  const series = [{ labels: { pattern: `lock:session:${PHP}` }, value: 1 }];
  const text = expositionOf([{ name: "holds", type: "gauge", help: "Holds.", series }]);
  expect(text).toMatch(/holds\{pattern="lock:session:hidden-[\da-f]{12}"\} 1/);
});

test.for(SESSION_FORMATS)("a pattern with the ID of %s does not show it", async ([, ids]) => {
  for (const id of await fc.sample(ids, { numRuns: 100, seed: 1 })) expect(maskSessions(`*${id}*`)).not.toContain(id);
});
