import assert from "node:assert/strict";
import type { ReadMetric } from "../../runtime/telemetry/testing/exposition_reader.ts";
import { everyMetric, labelsOf } from "./testing/every_metric.ts";

const DEPLOY = new URL("../../deploy/", import.meta.url);

/** Metrics and labels that queries of `text` name; recorded series (with colons) are left out. */
function* selectorsOf(text: string): Generator<{ metric: string; labels: string[] }> {
  for (
    const [, metric = "", inside = ""] of text.matchAll(
      /(?<![\w:])((?:orrery|process)_[a-z_]+)(?![\w:])(?:\{([^}]*)\})?/g,
    )
  ) {
    yield {
      metric,
      labels: [...inside.matchAll(/([a-z_]+)(?:=~|!=|=|!~)/g)].map((m) => m[1] ?? ""),
    };
  }
}

const GIVEN_BY_PROMETHEUS = ["instance", "job", "le"];

function assertKnown(text: string, metrics: ReadonlyMap<string, ReadMetric>): number {
  let count = 0;
  for (const { metric: line, labels } of selectorsOf(text)) {
    const base = line.replace(/_(bucket|sum|count)$/, "");
    const metric = metrics.get(line) ?? metrics.get(base);
    assert.ok(metric !== undefined, `${line} is no metric of ours`);
    if (line !== metric.name) assert.equal(metric.type, "histogram", line);
    for (const label of labels) {
      assert.ok([...labelsOf(metric), ...GIVEN_BY_PROMETHEUS].includes(label), `${line}{${label}}`);
    }
    count++;
  }
  return count;
}

Deno.test("metrics' names follow Prometheus' conventions", async () => {
  for (const { name, help, type } of (await everyMetric()).values()) {
    assert.match(name, /^(orrery|process)_[a-z]+(_[a-z]+)*$/);
    assert.equal(name.endsWith("_total"), type === "counter", name);
    assert.match(help, /^[A-Z0-9].*\.$/, name);
    if (type === "histogram") assert.match(name, /_(seconds|writes)$/);
  }
});

Deno.test("every metric has samples in this test, so that its labels are known", async () => {
  for (const { name, samples } of (await everyMetric()).values()) {
    assert.ok(samples.length > 0, name);
  }
});

Deno.test("the rules and the dashboards use existing metrics and labels", async () => {
  const metrics = await everyMetric();
  const rules = await Deno.readTextFile(new URL("prometheus/rules.yml", DEPLOY));
  const queries = rules.split("\n").filter((line) => !/^\s*(summary|description|#)/.test(line));
  assert.ok(assertKnown(queries.join("\n"), metrics) > 20);
  for await (const { name } of Deno.readDir(new URL("grafana/", DEPLOY))) {
    const text = await Deno.readTextFile(new URL(`grafana/${name}`, DEPLOY));
    const found: string[] = [];
    JSON.parse(text, (key, value) => {
      if (key === "expr" || key === "definition") found.push(value);
      return value;
    });
    assert.ok(assertKnown(found.join("\n"), metrics) > 40, name);
  }
});

Deno.test("the rules and the dashboard count rare events in the one form that promtool tests", async () => {
  const rules = await Deno.readTextFile(new URL("prometheus/rules.yml", DEPLOY));
  const dashboard = await Deno.readTextFile(new URL("grafana/overview.json", DEPLOY));
  assert.doesNotMatch(rules, /increase\(orrery/);
  const counts = (rules + dashboard).matchAll(
    /sum_over_time\(sum[^(]*(?:\([\w, ]*\) )?\(\s*(\S+) (.*?)\[(\d+)([mh]):15s\]\)/gs,
  );
  const forms = counts.map(([, counter = "", rest = "", length, unit]) =>
    rest.replaceAll(counter, "COUNTER").replaceAll(`[${length}${unit}]`, "[WINDOW]")
      .replace(`time() - ${Number(length) * (unit === "h" ? 3_600 : 60)})`, "START)")
      .replace(/\s/g, "")
  ).toArray();
  assert.equal(forms.length, (rules + dashboard).split("sum_over_time").length - 1);
  assert.equal(new Set(forms).size, 1);
});

Deno.test("the overview's panels have unique ids, do not overlap and fit the page", async () => {
  const text = await Deno.readTextFile(new URL("grafana/overview.json", DEPLOY));
  const { panels } = JSON.parse(text) as {
    panels: {
      id: number;
      title: string;
      gridPos: { x: number; y: number; w: number; h: number };
    }[];
  };
  assert.equal(new Set(panels.map(({ id }) => id)).size, panels.length);
  const cells = new Set<string>();
  for (const { title, gridPos: { x, y, w, h } } of panels) {
    assert.ok(x + w <= 24, title);
    for (let at = 0; at < w * h; at++) {
      const cell = `${x + at % w},${y + Math.floor(at / w)}`;
      assert.ok(!cells.has(cell), title);
      cells.add(cell);
    }
  }
});

Deno.test("the sample node has every metric that the code declares", async () => {
  const folder = new URL(".", import.meta.url);
  const declared = [...Deno.readDirSync(folder)]
    .filter(({ name, isFile }) => isFile && !name.endsWith("_test.ts"))
    .map(({ name }) => Deno.readTextFileSync(new URL(name, folder)))
    .flatMap((text) => text.match(/(?<=")(orrery|process)_\w+(?=")/g) ?? []);
  assert.deepEqual(
    [...(await everyMetric()).keys()].sort(),
    declared.sort(),
    "give the metric its part in testing/every_metric.ts, and run deno task docs",
  );
});

Deno.test("the metrics of a connection and its source show their own states", async () => {
  const all = await everyMetric();
  const value = (name: string) => all.get(name)?.samples.map(({ value }) => value);
  assert.deepEqual([value("orrery_connection_up"), value("orrery_source_up")], [[1], [0]]);
  assert.deepEqual(value("orrery_connection_last_error_timestamp_seconds"), [7]);
  assert.deepEqual(value("orrery_source_lag_messages"), [9]);
  assert.deepEqual(value("orrery_source_messages_total"), [5, 1, 0]);
});

Deno.test("the metrics of workers add up those of one name, and jobs of one handler", async () => {
  const all = await everyMetric();
  const value = (name: string) => all.get(name)?.samples.map(({ value }) => value);
  assert.deepEqual(value("orrery_workers"), [2]);
  assert.deepEqual(value("orrery_worker_slots"), [10]);
  assert.deepEqual(value("orrery_worker_running"), [3]);
  assert.deepEqual(value("orrery_handler_workers"), [2]);
  assert.deepEqual(value("orrery_handler_workers_on_probation"), [1]);
  assert.deepEqual(value("orrery_handler_unserved_jobs"), [8]);
});
