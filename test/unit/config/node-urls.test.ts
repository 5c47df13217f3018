import { describe, expect, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import { readConnectionForm } from "@/lib/config/connection-form";
import { describeInvocation } from "@/lib/config/invocation";
import { parseNodes } from "@/lib/config/node-urls";
import { connectionBodySchema } from "@/lib/contract";
import { Redlock } from "@/lib/engine/redis";

const read = (nodes: string) => readEnvironment({ REDLOCK_NODES: nodes });

describe("masters behind one scheme", () => {
  test.each([
    ["redis://10.0.0.1,10.0.0.2,10.0.0.3", ["redis://10.0.0.1", "redis://10.0.0.2", "redis://10.0.0.3"]],
    ["[redis://a, redis://b]", ["redis://a", "redis://b"]],
    ["rediss://a:1#eu, b:2#us; c:3#ap;", ["rediss://a:1#eu", "rediss://b:2#us", "rediss://c:3#ap"]],
    ["redis://a/3, b/3", ["redis://a/3", "redis://b/3"]],
    ["redis://[::1]:1,[::2]:1", ["redis://[::1]:1", "redis://[::2]:1"]],
    ["redis://a,b,redis://c", ["redis://a", "redis://b", "redis://c"]],
  ])("%s is %j", (text, nodes) => {
    expect(read(text)).toMatchObject({ errors: [], config: { nodes } });
  });

  test.each([
    "redis://a:7001,b,c",
    "redis://a,b,c:7001",
    "redis://a,b/3",
    "redis://:secret@a,b,c",
    "redis://user:secret@a,user:secret@b",
    "redis://a,:secret@b",
    "redis://a:7001,:secret@b:7001",
  ])("%s is refused: what stands at one of them may be meant for all", (text) => {
    const { errors } = read(text);
    expect(errors).toEqual([expect.stringContaining("each node needs a full URL")]);
    expect(errors[0]).not.toContain("secret");
  });
});

test.each([
  ["redis://:57#Wc903z@127.0.0.1:6379", "# as %23"],
  ["redis://user:57#Wc903z@127.0.0.1:6379", "# as %23"],
  ["redis://user:57/Wc903z@127.0.0.1:6379", "/ as %2F"],
  ["redis://user:57?Wc903z@127.0.0.1:6379", "? as %3F"],
  ["redis://user:57%Wc903z@127.0.0.1:6379", "% as %25"],
  ["redis+unix://:57#Wc903z@/run/redis.sock", "# as %23"],
  ["redis://:57 Wc903z@127.0.0.1:6379", "a space as %20"],
  ["redis://:57#Wc903z@127.0.0.1:6379,redis://:57#Wc903z@127.0.0.2:6379", "# as %23"],
])("says how to write the password of %s, without showing it", (text, form) => {
  const errors = read(text).errors.join("\n");
  expect(errors).toContain(form);
  expect(errors).not.toContain("Wc903z");
});

test.each(["p@ss", "pa,ss", "p:ss", "a+b", "$x", "a|b'c"])(
  "a password may have what separates nothing there: %s",
  (password) => {
    expect(read(`redis://:${password}@a`)).toMatchObject({ errors: [], config: { nodes: [`redis://:${password}@a`] } });
  },
);

test.each(["hunter2", "S3cret.Word", "/S3cret", "/S3c/ret+=="])(
  "%s is refused: without a port it may be any word",
  (text) => {
    expect(read(text).errors[0]).toContain("must start with redis:// or rediss://");
  },
);

test.each(["redis://a and redis://b", '"redis://a" and "redis://b"'])("%s does not name a master `and`", (text) => {
  expect(read(text).errors[0]).toContain("start each with redis://");
});

test("the same master is found again in other letter case", () => {
  expect(read("redis://Node-A redis://node-a:6379#x").errors[0]).toContain("listed twice");
});

test.each([
  ["a:6379", "redis://a:6379"],
  ["/run/redis.sock", "redis+unix:///run/redis.sock"],
  ["unix:///run/redis.sock", "redis+unix:///run/redis.sock"],
  ["unix:/run/redis.sock", "redis+unix:///run/redis.sock"],
  ["unix://:Wc9@/run/redis.sock?db=1", "redis+unix://:Wc9@/run/redis.sock?db=1"],
  ["/run/a.sock?db=1#a,/run/b.sock,c:1", "redis+unix:///run/a.sock?db=1#a redis+unix:///run/b.sock redis://c:1"],
  ["unix:///run/a.sock,/run/b.sock", "redis+unix:///run/a.sock redis+unix:///run/b.sock"],
  ["localhost", "redis://localhost:6379"],
  ["10.0.0.1, cache.example.com", "redis://10.0.0.1:6379 redis://cache.example.com:6379"],
  ["x.redis.cache.windows.net", "rediss://x.redis.cache.windows.net:6380"],
  ["x.serverless.use1.cache.amazonaws.com", "rediss://x.serverless.use1.cache.amazonaws.com:6379"],
  ["valkeys://:Wc9@a:1,valkey://b:2 tcp://c:3", "rediss://:Wc9@a:1 redis://b:2 redis://c:3"],
  ['REDIS_URL="rediss://:Wc9@a:1"', "rediss://:Wc9@a:1"],
  ["export CELERY_BROKER_URL=rediss://:Wc9@a:1/2?ssl_cert_reqs=required", "rediss://:Wc9@a:1/2"],
  ["redis://:Wc9@a:1?family=0&db=2#x", "redis://:Wc9@a:1?db=2#x"],
  ["redis://:Wc9@a:1?tls=true", "rediss://:Wc9@a:1"],
  ["redis://a:1/2?ssl=True&ssl_cert_reqs=required#x", "rediss://a:1/2#x"],
  ["sentinel://a:1,b:2/main?tls=1", "sentinels://a:1,b:2/main"],
  ["redis://a:1?protocol=3&ssl=false, redis://b:2?socket_timeout=5", "redis://a:1 redis://b:2"],
  ["redis://a?health_check_interval=30&decode_responses=True&max_connections=9", "redis://a"],
  ["redis://a?dial_timeout=3s&pool_size=9&maxRetriesPerRequest=null&clientName=web&database=2", "redis://a?db=2"],
  ["REDIS_HOST=127.0.0.1\nREDIS_PASSWORD=null\nREDIS_PORT=6379", "redis://127.0.0.1:6379"],
  ["REDIS_HOST=aREDIS_PASSWORD=Wc9REDIS_PORT=1", "redis://:Wc9@a:1"],
  ['REDIS_HOST="a"REDIS_PASSWORD="Wc9"REDIS_PORT="1"', "redis://:Wc9@a:1"],
  ["export REDIS_PORT=1 export REDIS_PASSWORD= export REDIS_HOST=::1", "redis://[::1]:1"],
  ["REDIS_HOST: a\nREDIS_SCHEME: tls\nREDIS_PASSWORD: 'Wc9,;'", "rediss://:Wc9%2C%3B@a:6379"],
  [
    '# Redis\r\nCACHE_STORE=redis\r\nREDIS_CLIENT=phpredis\r\nREDIS_HOST=tls://a # primary\r\n\r\n#REDIS_PORT=9\r\nREDIS_USERNAME=u\r\nREDIS_PASSWORD="Wc9#@"\r\nREDIS_PORT=1\r\nREDIS_DB=2\r\n',
    "rediss://u:Wc9%23%40@a:1?db=2",
  ],
  ["a:1#eu, [::1]:2/3", "redis://a:1#eu redis://[::1]:2/3"],
  ["rediss://a:1,\n b:2", "rediss://a:1 rediss://b:2"],
  ["a:6380,password=Wc9/3z+=,ssl=True,abortConnect=False", "rediss://:Wc9%2F3z%2B%3D@a:6380"],
  ["x.eastus.redis.azure.net:10000,password=abc=", "rediss://:abc%3D@x.eastus.redis.azure.net:10000"],
  ["x.eastus.redis.azure.net:10000,ssl=False", "redis://x.eastus.redis.azure.net:10000"],
  ["x.eastus.redisenterprise.cache.azure.net:10000", "rediss://x.eastus.redisenterprise.cache.azure.net:10000"],
  ["x.redis.cache.windows.net:6380,password=Wc9", "rediss://:Wc9@x.redis.cache.windows.net:6380"],
  ["x.redis.cache.windows.net:6379,password=Wc9", "redis://:Wc9@x.redis.cache.windows.net:6379"],
  ["a, ssl=true, User=u, Password=Wc9#;z, defaultDatabase=2", "rediss://u:Wc9%23%3Bz@a:6380?db=2"],
  ["a:1,password=Wc9,ssl=False b:2,password=Wc9z", "redis://:Wc9@a:1 redis://:Wc9z@b:2"],
  ["a:26379,b:26379,serviceName=main,password=Wc9", "sentinel://:Wc9@a:26379,b:26379/main"],
  ["redis-cli -h a -p 6379 -a Wc9", "redis://:Wc9@a:6379"],
  ["$ valkey-cli --tls -c -h a \\\n --user u --pass 'Wc9 #@z' -n 3 ping", "rediss://u:Wc9%20%23%40z@a:6379?db=3"],
  ["redis-cli --tls -u redis://default:Wc9@a:1", "rediss://default:Wc9@a:1"],
  ['redis-cli -u "redis://Wc9@a:1"', "redis://:Wc9@a:1"],
  ["REDISCLI_AUTH=Wc9 redis-cli -s /run/r.sock", "redis+unix://:Wc9@/run/r.sock"],
  ["redis-cli -p 1 -a -Wc9\nb:2\nredis://c", "redis://:-Wc9@127.0.0.1:1 redis://b:2 redis://c"],
])("%j connects, also in a list of clusters, and its password is not shown", (text, urls) => {
  const { errors, config, displayed } = read(text);
  expect([errors, config.nodes?.join(" ")]).toEqual([[], urls]);
  expect(JSON.stringify([displayed, describeInvocation({ REDLOCK_NODES: text }, {})])).not.toContain("Wc9");
  expect(parseNodes(text, { errors: [] }).join(" ")).toBe(urls);
  const REDLOCK_CLUSTERS = JSON.stringify([{ id: "x", nodes: [text.replace("\\\n", "")] }]);
  expect(readEnvironment({ REDLOCK_CLUSTERS }).config.clusters?.[0]?.nodes.join(" ")).toBe(urls);
});

test.each([
  "rediss://a:1?ssl_cert_reqs=CERT_NONE",
  "valkeys://a:1?db=1&rejectUnauthorized=false#x",
  "rediss://a:1?skip_verify=true",
  "redis-cli --tls --insecure -h a",
])("%s is refused, and told how to pin the certificate", (text) => {
  expect(read(text).errors).toEqual([expect.stringContaining("?fingerprint=")]);
});

test.each([
  "REDIS_PASSWORD=wc9.abc",
  "Wc9",
  "rediss://:Wc9@a?tls=false",
  "redis://a?tls=Wc9",
  "redis://a?protocol=rediss",
  "redis://a?keyPrefix=Wc9",
  "redis://a?addr=b:1",
  "redis://a?pool_password=Wc9",
  "redis://a/1?database=2",
  "redis://a?timeout=5?tls=true",
  "redis://a?timeout=5,b",
  "REDIS_HOST=a\nREDIS_PORT=Wc9",
  "REDIS_HOST=a\nREDIS_PORT=1\nLOCK_REDIS_HOST=b",
  "REDIS_HOST=a\nREDIS_PASSWORD=x Wc9",
  "REDIS_HOST=a\nREDIS_PORT=1\nREDIS_HOST=b",
  "REDIS_HOST=a\nREDIS_PORT=1\nredis://:Wc9@b",
  "REDIS_HOST=a\nREDIS_PORT=1\nREDIS_URL=redis://:Wc9@b",
  "REDIS_HOST=a\nREDIS_SENTINEL_SERVICE=Wc9",
  "REDIS_HOST=tls://a\nREDIS_SCHEME=tcp",
  "Wc9:x@a:1",
  "a:1 Wc9",
  "a:1:Wc9",
  "a:1,password=x,Wc9",
  "redis://a:1,password=Wc9",
  "redis://a:1 -a Wc9",
  "redis://a:1/Wc9",
  "redis-cli -h a -a x Wc9",
  "redis-cli -h a -p Wc9",
  '{"host":"a","password":"Wc9"}',
])("%s is refused without being repeated", (text) => {
  const { errors, displayed } = read(text);
  expect(errors).not.toEqual([]);
  expect(JSON.stringify([errors, displayed])).not.toMatch(/Wc9/i);
  expect(() => new Redlock([text])).toThrow(/^(?!.*Wc9)/is);
});

test.each(["HOST", "PORT", "REDLOCK_NODES_FILE", "REDLOCK_GUARD"])("an address in %s is not repeated", (name) => {
  expect(readEnvironment({ [name]: "redis://:Wc9@a:1" }).errors).toEqual([expect.not.stringMatching(/Wc9/i)]);
});

test.each([
  "master.x.abc.use1.cache.amazonaws.com",
  "clustercfg.x.abc.cnn1.cache.amazonaws.com.cn",
  "clustercfg.x.abc.memorydb.us-east-1.amazonaws.com",
])("%s uses TLS with a password, wherever that is given", (host) => {
  const urls = [`rediss://:Wc9@${host}:6379`];
  const form = connectionBodySchema.parse({ id: "x", nodes: `${host}:6379`, password: "Wc9" });
  expect(readConnectionForm(form).nodes).toEqual(urls);
  for (const text of [`${host},password=Wc9`, `redis-cli -h ${host} -a Wc9`])
    expect(read(text).config.nodes).toEqual(urls);
  const withFile = readEnvironment({ REDLOCK_NODES: host, REDLOCK_PASSWORD_FILE: "/missing" });
  expect(withFile.config.nodes?.[0]).toMatch(/^rediss:/);
  for (const text of [host, `redis://:Wc9@${host}`, `${host},password=Wc9,ssl=False`])
    expect(read(text).config.nodes?.[0]).toMatch(/^redis:/);
});

test("a quoted REDIS_PASSWORD keeps its spaces and quotes, in the form and in a setting", () => {
  const nodes = 'REDIS_HOST=a\nREDIS_PASSWORD="x #\\"" # rotated\nREDIS_PORT=1';
  const urls = ["redis://:x%20%23%22@a:1"];
  expect(readConnectionForm(connectionBodySchema.parse({ id: "x", nodes })).nodes).toEqual(urls);
  expect(read(nodes).config.nodes).toEqual(urls);
});

test.each(["REDIS_TTL", "REDIS_USE_SSL", "LOCK_REDIS_HOST"])("an unknown %s is named, without its value", (name) => {
  for (const separator of ["\n", " "]) {
    const { errors } = read(["REDIS_HOST=a", "REDIS_PORT=1", `${name}=Wc9`].join(separator));
    expect(errors).toEqual([expect.stringContaining(`${name} is unknown`)]);
    expect(errors.join()).not.toMatch(/Wc9/i);
  }
});

test("the rest of a password that looks like a variable is not named", () => {
  expect(read("REDIS_HOST=a\nREDIS_PASSWORD=x\nREDISWc9x7Qk=1").errors).toEqual([expect.not.stringMatching(/Wc9/i)]);
});

test.each([
  "redis://127.0.0.1;6380",
  "redis://127.0.0.1,6380#a",
  "redis://127.0.0.1; redis://6380",
  "127.0.0.1,6380,password=Wc9",
  "sentinel://127.0.0.1,26379/main",
])("the port in %s is not taken for another server, which would get the password", (nodes) => {
  const form = connectionBodySchema.parse({ id: "x", nodes, password: "Wc9" });
  expect(() => readConnectionForm(form)).toThrow("Put a colon before the port");
  expect(read(nodes).errors).toEqual([expect.stringContaining("Put a colon before the port")]);
});
