import assert from "node:assert/strict";
import { setup } from "../../gateway/testing/setup.ts";
import { execute } from "../execute.ts";
import { fakeWorld } from "../testing/fake_world.ts";

const NIGHTLY = { id: "nightly", cron: "0 2 * * *", job: { name: "mail" } };
const HOURLY = { id: "hourly", every: "1h", job: { name: "mail" } };

async function applied(
  { gateway }: ReturnType<typeof setup>,
  files: Record<string, unknown>,
  ...args: string[]
) {
  const texts = Object.entries(files).map(([name, value]) =>
    [name, typeof value === "string" ? value : JSON.stringify(value)] as const
  );
  const under = fakeWorld({
    files: Object.fromEntries(texts),
    fetch: async (input, init) => await gateway.fetch(new Request(input, init)),
  });
  const code = await execute(["apply", ...args, "--json"], under.world, { version: "1" });
  const { schedules = [] } = JSON.parse(under.printed[0] ?? "{}");
  const outcomes = schedules.map(({ id, outcome }: Record<string, string>) => `${id} ${outcome}`);
  const times = schedules.map(({ nextAt }: Record<string, string>) => nextAt);
  const warnings = schedules.flatMap(({ warnings = [] }) => warnings).join("\n");
  return { code, outcomes, times, warnings, complaints: under.complaints };
}

Deno.test("apply makes the schedules of files and folders so, as often as one likes", async () => {
  const under = setup();
  const files = { "s/a.json": [NIGHTLY], "s/b.json": HOURLY };
  const first = await applied(under, files, "s/");
  assert.deepEqual([first.code, first.outcomes], [0, ["nightly created", "hourly created"]]);
  const later = { ...files, "s/b.json": { ...HOURLY, every: "2h" } };
  const second = await applied(under, later, "s/a.json", "s/b.json");
  assert.deepEqual(second.outcomes, ["nightly unchanged", "hourly changed"]);
});

Deno.test("apply --dry-run makes nothing", async () => {
  const under = setup();
  const { code, outcomes } = await applied(under, { "a.json": NIGHTLY }, "a.json", "--dry-run");
  assert.deepEqual([code, outcomes], [0, ["nightly would be put"]]);
  assert.deepEqual((await under.ask("GET /schedule/nightly")).status, 404);
});

Deno.test("apply --dry-run says of what is there already that nothing changes, and when it fires", async () => {
  const under = setup();
  await applied(under, { "a.json": [NIGHTLY, HOURLY] }, "a.json");
  under.clock.advance(1_234_567);
  const files = { "a.json": [NIGHTLY, HOURLY, { ...NIGHTLY, id: "new" }] };
  const { outcomes, times } = await applied(under, files, "a.json", "--dry-run");
  assert.deepEqual(outcomes, ["nightly unchanged", "hourly unchanged", "new would be put"]);
  const { nextAt } = (await under.ask("GET /schedule/hourly")).json;
  assert.equal(times[1], nextAt);
  const changed = { "a.json": { ...NIGHTLY, job: { name: "mail", payload: 1 } } };
  const second = await applied(under, changed, "a.json", "--dry-run");
  assert.deepEqual(second.outcomes, ["nightly would be put"]);
});

Deno.test("apply goes on behind a schedule that is refused", async () => {
  const wrong = { id: "wrong", job: { name: "mail" } };
  const { code, outcomes } = await applied(setup(), { "a.json": [wrong, HOURLY] }, "a.json");
  assert.deepEqual([code, outcomes], [1, ["wrong refused", "hourly created"]]);
});

Deno.test("apply exits with 3 when the node is overloaded", async () => {
  const { world } = fakeWorld({
    files: { "a.json": JSON.stringify(NIGHTLY) },
    fetch: () =>
      Promise.resolve(new Response("", { status: 503, headers: { "retry-after": "0" } })),
  });
  assert.equal(await execute(["apply", "a.json"], world, { version: "1" }), 3);
});

Deno.test("apply names a new schedule that it couldn't pause", async () => {
  const [from, { gateway }] = [setup(), setup()];
  await applied(from, { "a.json": NIGHTLY }, "a.json");
  const { world, printed } = fakeWorld({
    files: { "a.json": (await from.ask("POST /schedule/nightly/pause")).text },
    fetch: async (input, init) =>
      String(input).endsWith("/pause")
        ? new Response("", { status: 503, headers: { "retry-after": "0" } })
        : await gateway.fetch(new Request(input, init)),
  });
  assert.equal(await execute(["apply", "a.json"], world, { version: "1" }), 1);
  assert.match(printed.join(), /nightly +refused .* created, but may not be paused/);
});

Deno.test("apply sends nothing when a file is wrong", async () => {
  const { id: _, ...nameless } = HOURLY;
  const cases: [Record<string, unknown>, RegExp][] = [
    [{ "a.json": "{" }, /^a\.json: is not JSON/],
    [{ "a.json": "" }, /^a\.json: is not JSON/],
    [{ "a.json": [NIGHTLY, nameless] }, /^a\.json: schedule 2 has no id/],
    [{ "a.json": [NIGHTLY, NIGHTLY] }, /^nightly is defined twice in the files/],
    [
      { "a.json": "# m h dom\n17 *\t* * *\tcd / && run" },
      /^a\.json: is a crontab: use orrery import/,
    ],
    [{ "a.json": "MAILTO=ops\n@daily renew" }, /is a crontab/],
    [{}, /no such file/],
  ];
  for (const [files, why] of cases) {
    const under = setup();
    const { code, complaints } = await applied(under, files, "a.json");
    assert.equal(code, 2);
    assert.match(complaints[0] ?? "", why);
    assert.equal((await under.ask("GET /schedule/nightly")).status, 404);
  }
});

Deno.test("apply takes YAML, and every file of a folder that holds schedules", async () => {
  const yaml = [
    "# nightly",
    "id: nightly",
    'cron: "0 2 * * *"',
    "exclude: { dates: [2027-12-25] }",
    "job: &mail",
    "  name: mail",
    "  payload: { to: Jürgen, order: 9007199254740993 }",
    "---",
    "id: hourly",
    "every: 1h",
    "job: { <<: *mail, priority: 3 }",
  ];
  const under = setup();
  const one = { ...HOURLY, id: "one" };
  const files = { "s/A.YML": yaml.slice(0, 7).join("\r\n"), "s/b.JSON": one, "s/README.md": "#" };
  const folder = await applied(under, files, "s/");
  assert.deepEqual([folder.code, folder.outcomes], [0, ["nightly created", "one created"]]);
  const { text } = await under.ask("GET /schedule/nightly");
  assert.match(text, /"payload":\{"to":"Jürgen","order":9007199254740993\}/);
  assert.match(text, /"dates":\["2027-12-25"\]/);
});

Deno.test("a folder with JSON files stands for these alone, and it is told what is left out", async () => {
  const files = { "s/a.json": NIGHTLY, "s/a.yaml": "id: nightly", "s/compose.yml": "services: {}" };
  const { code, outcomes, complaints } = await applied(setup(), files, "s/");
  assert.deepEqual([code, outcomes], [0, ["nightly created"]]);
  assert.deepEqual(complaints.map((line) => line.split(":")[0]), [
    "s/a.yaml was skipped",
    "s/compose.yml was skipped",
  ]);
});

Deno.test("apply tells what may be meant otherwise", async () => {
  const under = setup();
  const world = fakeWorld({
    files: { "a.json": JSON.stringify({ ...HOURLY, job: { name: "mail", timeout: 30 } }) },
    fetch: async (input, init) => await under.gateway.fetch(new Request(input, init)),
  });
  const warning = 'hourly: job.timeout: 30 is 30 milliseconds; "30s" is 30 seconds';
  for (const args of [["--dry-run"], []]) {
    assert.equal(await execute(["apply", "a.json", ...args], world.world, { version: "1" }), 0);
    assert.equal(world.complaints.pop(), warning);
  }
});

Deno.test("apply takes what schedule get and schedules print, paused ones too", async () => {
  const from = setup();
  const brief = {
    ...HOURLY,
    job: { name: "mail", timeout: "5ms", retention: { completed: "3ms" } },
  };
  await applied(from, { "a.json": [NIGHTLY, brief] }, "a.json");
  await from.ask("POST /schedule/hourly/pause", { body: { note: "stocktaking" } });
  const one = (await from.ask("GET /schedule/nightly")).text;
  const all = (await from.ask("GET /schedules")).text;
  assert.deepEqual((await applied(from, { "a.json": one }, "a.json")).outcomes, [
    "nightly unchanged",
  ]);
  const to = setup();
  const { outcomes } = await applied(to, { "a.json": all }, "a.json");
  assert.deepEqual(outcomes.toSorted(), ["hourly created", "nightly created"]);
  const paused = JSON.parse((await to.ask("GET /schedule/hourly")).text);
  assert.deepEqual([paused.state, paused.pauseNote, paused.every], [
    "paused",
    "stocktaking",
    3_600_000,
  ]);
});

Deno.test("apply says when an export's pause differs from that of the schedule, which stays", async () => {
  const under = setup();
  await applied(under, { "a.json": NIGHTLY }, "a.json");
  const active = (await under.ask("GET /schedule/nightly")).text;
  await under.ask("POST /schedule/nightly/pause");
  const paused = (await under.ask("GET /schedule/nightly")).text;
  const check = async (file: unknown, expected: RegExp) => {
    for (const args of [[], ["--dry-run"]]) {
      assert.match(
        (await applied(under, { "a.json": file }, "a.json", ...args)).warnings,
        expected,
      );
    }
  };
  await check(paused, /^$/);
  await check(NIGHTLY, /^$/);
  await check(active, /stays paused: .*orrery schedule resume nightly/);
  await under.ask("POST /schedule/nightly/resume");
  await check(active, /^$/);
  await check(paused, /stays active: .*orrery schedule pause nightly/);
  assert.equal((await under.ask("GET /schedule/nightly")).json["state"], "active");
});
