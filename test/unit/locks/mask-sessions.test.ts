import { expect, test } from "vitest";
import { getLockPath, lockIdsOf } from "@/lib/contract";
import { maskSessions, maskSessionsFor, maskSessionsIn } from "@/lib/locks";
import { expositionOf } from "@/lib/server/telemetry/exposition";

const PHP = "k3j9v0q8m2n7b5c1x4z6l8p0rt";
const UUID = "3f2a9c1b-77d0-4e1a-9b3c-5d6e7f8a9b0c";

test.for([
  ["PHPREDIS_SESSION:%_LOCK", PHP],
  ["PHPREDIS_SESSION:%_LOCK", "Ab3,x9-Qr7TzK2m,Lp0Vw5Yc8N"],
  ["shop:%_LOCK", PHP],
  ["lock:session:%", UUID],
  ["session_lock_%", PHP],
  ["ci_session:%:lock", "0123456789abcdef0123456789abcdef01234567"],
  ["sess:%.lock", "V1StGXR8_Z5jdHi6B-myT7x"],
  ["locks/userSession/%", UUID],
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
  expect(maskSessionsIn(present(name))).toEqual(present(masked));
});

test.for([
  "lock:author:7",
  "lock:session:42",
  "lock:session-cleanup-nightly-2027-01-05",
  "lock:SessionCleanupScheduler",
  `lock:assessment:${UUID}`,
  `ORDER_${UUID}_LOCK`,
  `laravel_database_laravel_cache_:report:${UUID}`,
  "laravel_cache_:framework/schedule-0123456789abcdef0123456789abcdef01234567",
])("%s stays readable", (name) => {
  const data = { name, ...lockIdsOf(name) };
  expect(maskSessionsIn(data)).toBe(data);
});

test("an operator with patterns sees only the sessions that they may change", () => {
  const name = `PHPREDIS_SESSION:${PHP}_LOCK`;
  const data = { name, ...lockIdsOf(name) };
  expect(maskSessionsFor({ role: "operator", patterns: ["PHPREDIS_SESSION:*"] }, data)).toBe(data);
  expect(maskSessionsFor({ role: "operator", patterns: ["orders:*"] }, data)).toEqual(maskSessionsIn(data));
});

test("a metric's label has no session ID", () => {
  const series = [{ labels: { pattern: `lock:session:${PHP}` }, value: 1 }];
  const text = expositionOf([{ name: "holds", type: "gauge", help: "Holds.", series }]);
  expect(text).toMatch(/holds\{pattern="lock:session:hidden-[\da-f]{12}"\} 1/);
});
