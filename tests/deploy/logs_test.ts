/** The commands of docs/logs.md, with the lines of real nodes in a real search engine. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { parse } from "yaml";
import { ecsLine } from "../../runtime/telemetry/ecs.ts";
import { isInstalled } from "../../tools/programs.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { readPipeline } from "../support/logstash.ts";
import { type EngineName, type Line, linesOf, SearchEngine } from "./search_engine.ts";
import { needs, ROOT, run, shipped } from "./shipped.ts";

const KEY = "a-key-of-thirty-two-characters-or";
const TRACE_ID = "0af7651916cd43dd8448eb211c80319c";
const DEBUG = ["--log-level", "debug"];
/** Names that a search engine would take for a date and a number, if it guessed. */
const [STAYS, DIES] = ["2026-01-01", "2"];

const FILEBEAT = parse(shipped("logs/filebeat.yml"));
const STREAM: string = FILEBEAT["output.elasticsearch"].index;

const HANDLERS = {
  broken: "this is no module {",
  chatty: `export default { name: "chatty", isolation: "inline", run() {
    console.log("two\\nlines", "€".repeat(50_000));
  } };`,
  thrower: `export default { name: "thrower", isolation: "inline", run() {
    const error = new TypeError("the till is closed", { cause: new RangeError("after midnight") });
    setTimeout(() => { throw Object.assign(error, { code: 42 }); });
  } };`,
};

/** The lines of four nodes: one never reaches its store, one is stopped, one is killed, and one fails. */
async function realLines(): Promise<string[]> {
  const sha256 = createHash("sha256").update(KEY).digest("hex");
  await using rig = await ClusterRig.start([STAYS, DIES], {
    config: { security: { keys: [{ name: "ci", sha256, scopes: ["read", "write", "admin"] }] } },
    key: KEY,
    args: { [STAYS]: DEBUG, [DIES]: DEBUG },
    envOf: () => ({ OTEL_EXPORTER_OTLP_ENDPOINT: "http://127.0.0.1:1" }),
  });
  const [{ process: stays, client }, { process: dies }] = rig.nodes as [RigNode, RigNode];
  const lonely = rig.workspace.launch({ store: "redis://127.0.0.1:1", args: DEBUG });
  await lonely.line(({ event }) => event === "store.unreachable", { what: "the complaint" });
  await lonely.end();
  const stopped = await rig.workspace.start({ args: DEBUG });
  await stopped.end();
  await rig.untilAgreed();
  await dies.end("SIGKILL");
  await stays.line(({ to }) => to === "dead", { what: "the other node's death" });
  await rig.untilAgreed(rig.nodes.slice(0, 1));

  for (const [name, text] of Object.entries(HANDLERS)) await rig.workspace.writeHandler(name, text);
  stays.signal("SIGHUP");
  await client.finish((await client.submit({ name: "chatty", id: "order-7" })).id);
  await client.bulk([{ name: "noop", id: "1001" }, { name: "noop" }]);
  await client.send("/jobs/cancel", { json: { queue: "default", name: "none" } });
  const traceparent = `00-${TRACE_ID}-b7ad6b7169203331-01`;
  await client.request("/job/none", { method: "DELETE", headers: { traceparent } });
  await (await fetch(`${stays.url}/job/keyless`, { method: "DELETE" })).body?.cancel();
  // The node may end before it answers.
  await client.post({ name: "thrower" }).catch(() => {});
  await stays.exit();
  return [lonely, stopped, dies, stays].flatMap(({ texts }) => texts);
}

/** A line after the replacement that `filebeat.yml` asks for. */
function rewritten(text: string): string {
  const [{ pattern, replacement }] = FILEBEAT.processors[0].replace.fields;
  return text.replace(new RegExp(pattern), replacement);
}

/** Runs the manual's `curl` command that contains `part`, and returns its answer. */
async function curl(part: string, url: string): Promise<ReturnType<typeof JSON.parse>> {
  const manual = await Deno.readTextFile(`${ROOT}docs/logs.md`);
  const command = manual.match(/^ {4}curl (.*\\\n)*.*/gm)?.find((one) => one.includes(part));
  assert.ok(command, `docs/logs.md has no command with ${part}`);
  return JSON.parse(await run(["env", `SEARCH_URL=${url}`, "sh", "-c", command]));
}

async function check(name: EngineName, test: Deno.TestContext): Promise<void> {
  await using engine = await SearchEngine.launch(name);
  const texts = await realLines();
  await engine.ready();
  const found = async (query: string, field: string) =>
    (await engine.search(STREAM, query)).map((line) => line[field]);

  await test.step("takes the template, and then every line", async () => {
    assert.deepEqual(await curl(`${name}-template.json`, engine.url), { acknowledged: true });
    assert.deepEqual(await engine.send(STREAM, texts.map(rewritten)), []);
    const events = await found("*", "event.action");
    assert.equal(events.length, texts.length);
    const expected = [
      ...["node.ready", "node.signal", "node.draining", "node.stopped", "node.failed"],
      ...["member.changed", "store.unreachable", "handlers.loaded", "handlers.unusable"],
      ...["audit", "console"],
    ];
    assert.deepEqual(expected.filter((event) => !events.includes(event)), []);
  });

  await test.step("the manual's query finds the lost node, and nothing else", async () => {
    const lines = linesOf(await curl("_search", engine.url));
    assert.ok(lines.some(({ orrery }) => (orrery as Line)["node"] === DIES));
    // A busy machine can make the nodes lose each other earlier, too.
    const deaths = texts.filter((text) => text.includes('"to":"dead"'));
    assert.deepEqual(lines.map((line) => JSON.stringify(line)).sort(), deaths.sort());
  });

  await test.step("finds errors by their words, and audit lines by numbers and ids", async () => {
    for (const query of ["error.message: till", "error.stack_trace: midnight", "error.code: 42"]) {
      assert.deepEqual(await found(query, "event.action"), ["node.failed"], query);
    }
    assert.deepEqual(await found("message: lines", "event.action"), ["console"]);
    for (
      const [query, path] of Object.entries({
        [`trace.id: ${TRACE_ID}`]: "/job/none",
        "user.name: ci AND event.outcome: failure AND http.response.status_code: [99 TO 499]":
          "/job/none",
        "event.outcome: failure AND NOT user.name: ci": "/job/keyless",
        'url.path: "/job/order-7"': "/job/order-7",
        "orrery.ids: 1001": "/jobs",
        "orrery.filter.name: none": "/jobs/cancel",
      })
    ) assert.deepEqual(await found(query, "url.path"), [path], query);
    // Names and ids match as a whole.
    assert.deepEqual(await found("url.path: order", "url.path"), []);
  });

  await test.step("a detail may have another type in each line", async () => {
    const long = "€".repeat(50_000);
    const values = [1, 0.5, "text", true, null, [], {}, [1, "a"], { a: [{ b: null }] }, [
      long,
      long,
    ]];
    const lines = [...values, new Error("nested")].map((detail) => {
      const fields = { event: "any", detail, "user.name": long };
      return JSON.stringify(ecsLine({ atMs: 0, level: "info", message: long, fields }, {}));
    });
    assert.deepEqual(await engine.send(STREAM, lines), []);
  });

  await test.step("rejects only the ready line if a shipper doesn't convert it", async () => {
    const rejected = await engine.send(STREAM, texts);
    assert.equal(rejected.length, 3);
    for (const reason of rejected) assert.match(reason, /"event":"node\.ready"/);
  });
}

const { ignore } = needs("java", "curl", "redis-server");

for (const name of ["opensearch", "elasticsearch"] as const) {
  Deno.test(
    `logs in ${name}`,
    { ignore: ignore || !isInstalled(name) },
    (test) => check(name, test),
  );
}

Deno.test("shippers leave out the audit file, whose lines aren't in the schema", () => {
  const [file = ""] = shipped("logs/logrotate.conf").match(/^\/\S+/m) ?? [];
  const [pattern] = FILEBEAT["filebeat.inputs"][0]["prospector.scanner.exclude_files"];
  assert.match(file, new RegExp(pattern));
  assert.doesNotMatch("/var/log/orrery/a.log", new RegExp(pattern));
  const [input] = readPipeline(shipped("logs/logstash.conf")).input;
  assert.equal(input?.options["exclude"], file.split("/").at(-1));
});
