import assert from "node:assert/strict";
import { Fault } from "../../../fault.ts";
import { storeNameOf } from "../../kinds.ts";
import { parseRedisUrl } from "./address.ts";

Deno.test("parseRedisUrl() takes the Sentinels' credentials in any order", () => {
  const parse = (query: string) => parseRedisUrl(`redis-sentinel://app@a:1/jobs?${query}`);
  assert.deepEqual(
    parse("sentinelPassword=own&sentinelUsername=watch"),
    parse("sentinelUsername=watch&sentinelPassword=own"),
  );
  assert.throws(() => parse("sentinelPassword=one&sentinelPassword=two"), /address is invalid/);
});

Deno.test("parseRedisUrl() leaves one server's URL to the client", () => {
  for (const url of ["redis://h:1", "rediss://u:p@h:1/3"]) {
    assert.deepEqual(parseRedisUrl(url), { kind: "single", url });
  }
});

Deno.test("parseRedisUrl() reads Sentinels, the primary's name, a database and credentials", () => {
  assert.deepEqual(parseRedisUrl("redis-sentinel://me:p%40ss@a:26379,[::1]:26380/jobs/2"), {
    kind: "sentinel",
    sentinels: [{ host: "a", port: 26379 }, { host: "::1", port: 26380 }],
    name: "jobs",
    db: 2,
    credentials: { username: "me", password: "p@ss" },
    sentinelCredentials: {},
    tls: false,
  });
});

Deno.test("parseRedisUrl() reads the Sentinels' own credentials, and whether to use TLS", () => {
  const secure = parseRedisUrl("rediss-sentinel://a:1/jobs?sentinelPassword=p%26w+x");
  assert.ok(secure.kind === "sentinel" && secure.tls);
  assert.deepEqual([secure.name, secure.credentials], ["jobs", {}]);
  assert.deepEqual(secure.sentinelCredentials, { password: "p&w+x" });
  const both = parseRedisUrl(
    "redis-sentinel://:main@a:1/jobs/2?sentinelUsername=watch&sentinelPassword=own",
  );
  assert.ok(both.kind === "sentinel" && !both.tls);
  assert.deepEqual([both.db, both.credentials], [2, { password: "main" }]);
  assert.deepEqual(both.sentinelCredentials, { username: "watch", password: "own" });
  const cluster = parseRedisUrl("rediss-cluster://a:1");
  assert.ok(cluster.kind === "cluster" && cluster.tls);
});

Deno.test("parseRedisUrl() reads a cluster's nodes; a password needs no user", () => {
  assert.deepEqual(parseRedisUrl("redis-cluster://:secret@a:7000,b:7001"), {
    kind: "cluster",
    nodes: [{ host: "a", port: 7000 }, { host: "b", port: 7001 }],
    credentials: { password: "secret" },
    tls: false,
  });
});

for (
  const url of [
    "redis-sentinel://:sesame@a:1",
    "redis-cluster://:sesame@a:1/name",
    "redis-cluster://:sesame@a",
    "redis-cluster://:sesame@a:70000",
    "redis-cluster://:sesame%@a:1",
    "redis-cluster://:sesame@a:1,",
    "redis-cluster://a:1?sentinelPassword=sesame",
    "redis-sentinel://a:1/jobs?password=sesame",
  ]
) {
  Deno.test(`parseRedisUrl() refuses ${url} without repeating it (redis.RS2)`, () => {
    assert.equal(storeNameOf(url), "redis");
    assert.throws(() => parseRedisUrl(url), (error) => {
      return error instanceof Fault && error.code === "mismatch" &&
        !error.message.includes("sesame");
    });
  });
}

Deno.test("parseRedisUrl() refuses what one server's client would ignore, and says how to keep the jobs", () => {
  const problems = {
    "redis://:sesame@h/staging": /database that is no number.*write \/0 /,
    "redis://:sesame@h/2/staging": /write \/2 /,
    "redis://:sesame@h/staging?db=3": /write \/0 /,
    "redis://:sesame@h?db=staging": /write \/0 /,
    "redis://:sesame@h/1&ssl=true": /write \/1 /,
    "redis://:sesame@h/0?db=3": /sets db twice: remove the parameter/,
    "redis://:sesame@h:1?port=2": /sets port twice/,
    "redis://me@h?password=sesame": /before its @.*remove the parameter/,
    "redis://:sesame@h?db=1&db=2": /db more than once: keep the last/,
    "redis://:sesame@h?ssl=true": /ssl.*begin it with rediss:/,
    "rediss://:sesame@h?tls=": /tls/,
    "rediss://:sesame@h?ssl=false": /ssl/,
    "redis://:sesame@h?sslmode=require": /parameter sslmode, which Orrery doesn't take/,
    "redis://:sesame@h?socketTimeout=9000": /parameter socketTimeout/,
    "redis://:sesame@h?family=ipv6": /0, 4, 6 for family/,
    "redis://:sesame%@h": /%25/,
    "redis://me:123/sesame@h": /%2F/,
    "redis://me:123?sesame=1@h": /%3F/,
    "redis://me:123#sesame@h": /%23/,
    "redis://:sesame@a,b": /redis-cluster:/,
    "redis-sentinel://:sesame@a:1/jobs?ssl=true": /parameter ssl, .*rediss/,
    "redis-cluster://:sesame@a:1?tls=true": /parameter tls, .*rediss/,
  };
  for (const [url, problem] of Object.entries(problems)) {
    assert.throws(() => parseRedisUrl(url), (error) => {
      assert.ok(error instanceof Fault && error.code === "mismatch");
      assert.match(error.message, problem);
      assert.doesNotMatch(error.message, /sesame/);
      return true;
    }, url);
  }
});
