import assert from "node:assert/strict";
import { settingProblems, STORE_KINDS, STORE_URL, storeNameOf } from "./kinds.ts";

Deno.test("each form of a store's URL belongs to that store and to no other", () => {
  for (const [name, { forms }] of Object.entries(STORE_KINDS)) {
    for (const url of forms) {
      assert.equal(storeNameOf(url), name);
      assert.match(url, STORE_URL);
      assert.equal(Object.values(STORE_KINDS).filter(({ pattern }) => pattern.test(url)).length, 1);
    }
  }
  for (const url of ["", "sqlite:", "redis://", "mysql://host/db", "x sqlite:a"]) {
    assert.equal(storeNameOf(url), undefined);
    assert.doesNotMatch(url, STORE_URL);
  }
});

Deno.test("a setting that the store would ignore is refused, naming the stores that take it", () => {
  const settings = { durability: "local", groups: 3, tls: null } as const;
  assert.deepEqual([...settingProblems({ ...settings, url: "sqlite:a.db" })], [
    { setting: "groups", message: "needs Redis as the store" },
  ]);
  assert.deepEqual([...settingProblems({ ...settings, url: "redis://host:1" })], []);
});

Deno.test("MongoDB on another machine gets a plain password only if the URL says whether with TLS", () => {
  const problemsOf = (url: string) =>
    [...settingProblems({ url, durability: "local", groups: 3 })].filter(({ setting }) =>
      setting === "tls"
    ).map(({ message }) => message);
  const plain = "mongodb://me:secret@localhost,db:27017/jobs?authMechanism=PLAIN";
  assert.match(problemsOf(plain).join(), /tls=true.*tls=false/);
  for (
    const url of [
      `${plain}&tls=true`,
      `${plain}&ssl=false`,
      plain.replace("db:27017", "[::1]:27017"),
      plain.replace("mongodb:", "mongodb+srv:"),
      plain.replace("PLAIN", "SCRAM-SHA-256"),
    ]
  ) assert.deepEqual(problemsOf(url), [], url);
});

Deno.test("a URL of SQLite is refused if a part of it would be taken for the file's name", () => {
  const problem = (url: string) =>
    Array.from(settingProblems({ url, durability: "auto", groups: 1 }), (one) => one.message)
      .join();
  assert.match(problem("sqlite:jobs.db?mode=ro"), /no parameters.*rename/);
  assert.match(problem("sqlite:file:jobs.db?mode=rwc"), /remove file:/);
  assert.match(problem("sqlite::memory:?cache=shared"), /no parameters/);
  assert.match(problem("sqlite://data/jobs.db"), /sqlite:\/data\/jobs.db .* sqlite:data\/jobs.db /);
  for (const path of [":memory:", "why?.db", "a=b/c.db", "/data/jobs.db", "///data/jobs.db"]) {
    assert.equal(problem(`sqlite:${path}`), "");
  }
});

Deno.test("Redis's password can't be both a parameter and in a file", () => {
  const settings = { durability: "auto", groups: 1, passwordFile: "key" } as const;
  const count = (url: string) => [...settingProblems({ ...settings, url })].length;
  assert.equal(count("redis://h?password=a"), 1);
  assert.equal(count("redis-sentinel://h:1/jobs?sentinelPassword=a"), 0);
});
