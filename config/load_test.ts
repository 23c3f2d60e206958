import assert from "node:assert/strict";
import sample from "../cluster.json" with { type: "json" };
import { textOf } from "../runtime/files/text.ts";
import { describeProblems, loadConfig, loadKeys, type LoadOutcome } from "./load.ts";

interface Given {
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The text of cluster.json; undefined: there is none. */
  readonly file?: string;
}

function load({ args = [], env = {}, file }: Given): LoadOutcome {
  return loadConfig({
    args,
    env,
    readFile: (path) => path === "cluster.json" || path === "other.json" ? file : undefined,
  });
}

function configOf(given: Given) {
  const outcome = load(given);
  assert.equal(outcome.kind, "config", JSON.stringify(outcome));
  return outcome.kind === "config" ? outcome.config : assert.fail();
}

function problemsOf(given: Given): string[] {
  const outcome = load(given);
  return outcome.kind === "problems"
    ? outcome.problems.map(({ path, message }) => `${path}: ${message}`)
    : [];
}

Deno.test("loadConfig() works without any source", () => {
  const config = configOf({});
  assert.deepEqual(config.node.http, { host: "127.0.0.1", port: 8080 });
  assert.equal(config.store.url, "sqlite:./data/orrery.db");
  assert.equal(config.shards, 256);
  assert.equal(config.node.slots, 100);
  assert.deepEqual(config.retention, { completedMs: 259_200_000, failedMs: 1_209_600_000 });
  assert.equal(config.timings.drainTimeoutMs, 25_000);
});

Deno.test("loadConfig() reads the sample, which holds only the defaults", () => {
  assert.deepEqual(configOf({ file: JSON.stringify(sample) }), configOf({}));
});

Deno.test("loadConfig() prefers a flag to a variable to the file (config.F1)", () => {
  const file = JSON.stringify({ node: { id: "file", slots: 1 }, log: { level: "error" } });
  const env = { ORRERY_ID: "env", ORRERY_SLOTS: "2" };
  const config = configOf({ file, env, args: ["--id", "flag"] });
  assert.equal(config.node.id, "flag");
  assert.equal(config.node.slots, 2);
  assert.equal(config.log.level, "error");
});

Deno.test("loadConfig() freezes all of it (config.F3)", () => {
  const config = configOf({ file: '{"queues": {"mail": {"concurrency": 2}}}' });
  for (
    const part of [config, config.node, config.node.roles, config.queues, config.queues["mail"]]
  ) {
    assert.ok(Object.isFrozen(part));
  }
});

Deno.test("loadConfig() reports every problem at once, where it was written (config.F2)", () => {
  const problems = problemsOf({
    file: JSON.stringify({
      node: { id: "", zz: 1 },
      bogus: {},
      retention: { completed: "3 months" },
      executors: { heapMiB: 1, http: { allowPrivate: "yes" } },
      queues: { "a b": {}, ok: { concurrency: 0 } },
    }),
    env: { ORRERY_WORKERS: "many" },
    args: ["--http", "nowhere", "--bad"],
  });
  const paths = problems.map((problem) => problem.slice(0, problem.indexOf(": ")));
  assert.deepEqual(paths.sort(), [
    "--bad",
    "--http",
    "ORRERY_WORKERS",
    "bogus",
    "executors.heapMiB",
    "executors.http.allowPrivate",
    "node.id",
    "node.zz",
    "queues.a b",
    "queues.ok.concurrency",
    "retention.completed",
  ]);
});

Deno.test("loadConfig() refuses fields named like a prototype, wherever they are", () => {
  const file =
    '{"__proto__": 1, "queues": {"__proto__": {}}, "node": {"constructor": 1, "seeds": []}}';
  assert.deepEqual(problemsOf({ file }).sort(), [
    "__proto__: unknown field",
    "node.constructor: unknown field; if an earlier version had it, see docs/upgrades.md",
    "queues.__proto__: unknown field",
  ]);
});

Deno.test("loadConfig() takes each durability of 0.10.0, and refuses a number of replicas", () => {
  const file = (store: object) => JSON.stringify({ store });
  const url = "redis-sentinel://127.0.0.1:1/jobs";
  assert.deepEqual(problemsOf({ file: file({ url, durability: "replicated", replicas: 2 }) }), [
    "store.replicas: unknown field; if an earlier version had it, see docs/upgrades.md",
  ]);
  for (const store of [{ durability: "local" }, { url, durability: "replicated" }]) {
    assert.equal(configOf({ file: file(store) }).store.durability, store.durability);
  }
});

Deno.test("loadConfig() refuses a section that is no object, also below a flag", () => {
  const problems = problemsOf({ file: '{"node": 5}', args: ["--id", "a"] });
  assert.deepEqual(problems, ["node: expected object, received number"]);
});

Deno.test("loadConfig() reports problems of the file itself", () => {
  assert.match(problemsOf({ file: "{" })[0] ?? "", /^cluster\.json: is not JSON: /);
  assert.deepEqual(problemsOf({ file: "[]" }), ["cluster.json: must contain one JSON object"]);
  assert.deepEqual(problemsOf({ args: ["--config", "gone.json"] }), [
    "gone.json: there is no such file",
  ]);
  const unreadable = loadConfig({
    args: [],
    env: {},
    readFile: () => {
      throw new Error("permission denied");
    },
  });
  assert.match(JSON.stringify(unreadable), /can't be read: Error: permission denied/);
  const readFile = () =>
    textOf(Uint8Array.from('{"cluster": {"name": "Jürgen"}}', (char) => char.charCodeAt(0)));
  assert.match(
    JSON.stringify(loadConfig({ args: [], env: {}, readFile })),
    /"cluster\.json","message":"is not UTF-8 text: save it/,
  );
});

Deno.test("loadConfig() warns of values that may be meant differently, and accepts them unchanged", () => {
  const warned = (file: string) => {
    const readFile = () => file;
    const outcome = loadConfig({ args: [], env: {}, readFile });
    return outcome.kind === "config" ? outcome : assert.fail(JSON.stringify(outcome));
  };
  const bare = warned('{"retention": {"completed": 3, "failed": 1}}');
  assert.deepEqual(bare.config.retention, { completedMs: 3, failedMs: 1 });
  assert.deepEqual(bare.warnings, [
    'retention.completed: 3 is 3 milliseconds; "3d" is 3 days',
    'retention.failed: 1 is 1 millisecond; "1d" is 1 day',
  ]);
  const meant = '{"retention": {"completed": "3ms", "failed": 0}}';
  assert.deepEqual(warned(meant).warnings, []);
  const quiet = (timezone: string) => ({ from: "22:00", to: "06:00", timezone });
  const silence = ["Europe/London", "BST"].map(quiet);
  const rules = [{ on: ["job.failed"], channels: ["ops"], silence }];
  const channels = { ops: { type: "webhook", url: "http://127.0.0.1:1" } };
  assert.match(
    warned(JSON.stringify({ alerts: { channels, rules } })).warnings.join(),
    /^alerts\.rules\[0\]\.silence\[1\]\.timezone: BST is an abbreviation for .* read as Asia\/Dhaka/,
  );
  const silent = [{ on: ["failure-rate"], channels: ["ops"], match: { name: "fail" } }];
  assert.match(
    warned(JSON.stringify({ alerts: { channels, rules: silent } })).notes.join(),
    /^alerts\.rules\[0\]\.match\.name: events of failure-rate have no name/,
  );
});

Deno.test("loadConfig() accepts keys whose expiry lies beyond the years of jobs", () => {
  const key = { name: "ci", sha256: "0".repeat(64), scopes: ["read"] };
  const file = (expires: string) => JSON.stringify({ security: { keys: [{ ...key, expires }] } });
  const [never] = configOf({ file: file("9999-12-31T23:59:59Z") }).security.keys;
  assert.equal(never?.expires, Date.UTC(9999, 11, 31, 23, 59, 59));
  assert.match(problemsOf({ file: file("2027-02-30T00:00:00Z") })[0] ?? "", /not a timestamp/);
});

Deno.test("loadConfig() reads the file that is named", () => {
  const file = '{"node": {"id": "b"}}';
  assert.equal(configOf({ file, env: { ORRERY_CONFIG: "other.json" } }).node.id, "b");
});

Deno.test("loadConfig() reads durations in every form and keeps them within bounds", () => {
  const drain = (value: unknown) => JSON.stringify({ timings: { drainTimeout: value } });
  for (const [value, ms] of [[1500, 1_500], ["2m", 120_000], ["PT30S", 30_000]] as const) {
    assert.equal(configOf({ file: drain(value) }).timings.drainTimeoutMs, ms);
  }
  assert.match(problemsOf({ file: drain("2d") })[0] ?? "", /must be from 0 to 86400000 ms/);
  assert.match(problemsOf({ file: drain(true) })[0] ?? "", /expected a duration/);
  assert.match(problemsOf({ file: drain(-1) })[0] ?? "", /not a duration/);
});

Deno.test("loadConfig() recognises store URLs", () => {
  for (const url of ["sqlite:/var/lib/o.db", "sqlite::memory:"]) {
    assert.equal(configOf({ args: ["--store", url] }).store.url, url);
  }
  for (const url of ["sqlite:", "./data/orrery.db", "mysql://x", "postgres://", "redis://"]) {
    const [problem] = problemsOf({ args: ["--store", url] });
    assert.match(problem ?? "", /^--store: must be sqlite:PATH/, url);
  }
  const [ofPath = "", ofAddress = ""] = ["data/o.db", "me:secret@db/x"]
    .flatMap((url) => problemsOf({ args: ["--store", url] }));
  assert.match(ofPath, /for a SQLite file, write sqlite:data\/o\.db$/);
  assert.doesNotMatch(ofAddress, /SQLite file|secret/);
});

Deno.test("loadConfig() answers --help whatever else is wrong", () => {
  const outcome = load({ args: ["--help", "--bad"], file: "{" });
  assert.equal(outcome.kind, "help");
});

Deno.test("describeProblems() lists them in one message", () => {
  const text = describeProblems([{ path: "node.id", message: "wrong" }, {
    path: "b",
    message: "c",
  }]);
  assert.equal(text, "The configuration has 2 problems:\n  node.id: wrong\n  b: c");
});

Deno.test("loadKeys() reads the keys again, whatever else is wrong, and never only some of them", () => {
  const key = (name: string, digit: string) => ({
    name,
    sha256: digit.repeat(64),
    scopes: ["read"],
  });
  const read = (content: unknown) =>
    loadKeys({ args: [], env: {}, readFile: () => JSON.stringify(content) });
  const names = (content: unknown) => {
    const outcome = read(content);
    return "keys" in outcome
      ? outcome.keys.map(({ name }) => name)
      : outcome.problems.map(({ path }) => path);
  };
  assert.deepEqual(names({ security: { keys: [key("a", "1"), key("b", "2")] } }), ["a", "b"]);
  assert.deepEqual(names({ node: { http: "0.0.0.0:80" } }), []);
  assert.deepEqual(names({ log: 5, security: { keys: [key("a", "1")] } }), ["a"]);
  const broken = [key("a", "1"), { ...key("b", "2"), scopes: [] }];
  assert.deepEqual(names({ security: { keys: broken } }), ["security.keys[1].scopes"]);
  assert.deepEqual(names({ security: { keys: [key("a", "1"), key("a", "2")] } }), [
    "security.keys[1].name",
  ]);
  const text = loadKeys({ args: [], env: {}, readFile: () => "{" });
  assert.ok("problems" in text);
});

Deno.test("loadConfig() takes a burst from 1 to the rate's limit", () => {
  const given = (burst: unknown) => ({
    file: JSON.stringify({ queues: { mail: { rate: { limit: 10, per: "second", burst } } } }),
  });
  const rate = { limit: 10, perMs: 1_000 };
  assert.deepEqual(configOf(given(undefined)).queues["mail"]?.rate, rate);
  assert.deepEqual(configOf(given(10)).queues["mail"]?.rate, { ...rate, burst: 10 });
  for (const burst of [0, 1.5, 11, "1"]) {
    assert.deepEqual(problemsOf(given(burst)), [
      "queues.mail.rate.burst: must be a whole number from 1 to the rate's limit",
    ]);
  }
});
