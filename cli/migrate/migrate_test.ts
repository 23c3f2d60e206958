import assert from "node:assert/strict";
import { setup } from "../../gateway/testing/setup.ts";
import { execute } from "../execute.ts";
import { fakeWorld } from "../testing/fake_world.ts";

/** Imports into one gateway; each run loses it after so many requests. */
function importing() {
  const { gateway, ask } = setup();
  const run = async (text: string, args: string, requests = Infinity) => {
    const { world, printed, complaints } = fakeWorld({
      files: { "-": text },
      fetch: async (input, init) => {
        if (requests-- <= 0) throw new TypeError("connection refused");
        return await gateway.fetch(new Request(input, init));
      },
    });
    const code = await execute(["import", ...args.split(" ")], world, { version: "1" });
    return { code, said: [...printed, ...complaints].join("\n") };
  };
  return { run, ask };
}

const CRONTAB = "- --source crontab --timezone UTC --home /srv";
const SIDEKIQ = "- --source sidekiq --timezone UTC";
const SOLID = "- --source solid-queue --timezone UTC";

Deno.test("import names what it skips, and makes no schedule twice when lines have moved", async () => {
  const { run } = importing();
  const text = `@daily backup\n@reboot warm\n@daily ${"x".repeat(300_000)}\n@daily backup\n`;
  assert.match(
    (await run(text, `${CRONTAB} --dry-run`)).said,
    /2 schedules would be imported, 2 sk/,
  );
  const { code, said } = await run(text, CRONTAB);
  assert.equal(code, 1);
  assert.match(said, /line 2: @reboot.*\n +line 3: 4.*payload[^]*2 schedules imported, 2 skipped$/);
  assert.match((await run(`@daily new\n${text}`, CRONTAB)).said, /1 schedule imported, 2 there/);
});

Deno.test("import leaves a schedule as it was changed here (migrate.M4)", async () => {
  const { run, ask } = importing();
  await ask("PUT /schedule/sidekiq:a", { body: { every: 5_000, job: { name: "b" } } });
  assert.equal((await run("a: {every: 1h}", SIDEKIQ)).code, 0);
  assert.equal((await ask("GET /schedule/sidekiq:a")).json["every"], 5_000);
});

Deno.test("import lets no disabled schedule fire, wherever it is cut off (migrate.M5)", async () => {
  for (const requests of [2, 3, 4]) {
    const { run, ask } = importing();
    const text = "a: {cron: '* * * * *', status: disabled}";
    assert.equal((await run(text, SIDEKIQ, requests)).code, 3);
    assert.match(String((await ask("GET /schedule/sidekiq:a")).json["nextAt"]), /^null|^2100/);
    await run(text, SIDEKIQ);
    const { state, startAt } = (await ask("GET /schedule/sidekiq:a")).json;
    assert.deepEqual([state, startAt], ["paused", undefined]);
  }
});

Deno.test("import keeps the start and the end of a Sidekiq schedule, also of a disabled one", async () => {
  const { run, ask } = importing();
  const bounds = 'first_at: "2027-02-09T19:00:00Z", last_at: "2027/02/10 00:00:00 +0100"';
  const text = `a: {every: [1h, {${bounds}}]}
b: {every: [1h, {${bounds}, times: 3}], enabled: false}
c: {every: [1h, {last_in: 2d}]}`;
  assert.match((await run(text, SIDEKIQ)).said, /c: `last_in`[^]*2 schedules imported, 1 skipped/);
  const { nextAt, endAt } = (await ask("GET /schedule/sidekiq:a")).json;
  assert.deepEqual([nextAt, endAt], ["2027-02-09T19:00:00.000Z", "2027-02-09T23:00:00.000Z"]);
  const disabled = (await ask("GET /schedule/sidekiq:b")).json;
  assert.deepEqual([disabled["state"], disabled["endAt"], disabled["count"]], ["paused", endAt, 3]);
});

Deno.test("import refuses what it cannot read, and repeats no password", async () => {
  for (
    const [text, args, expected] of [
      ["", "mysql://a:hunter2@127.0.0.1", /reads files, and URLs/],
      ["", "redis://a:hunter2#@127.0.0.1", /%23 for #/],
      ["", "redis://a:hunter2@127.0.0.1 --source jobs", /the URL does not match --source jobs/],
      ["", "redis://a:hunter2@127.0.0.1:1?ssl=true", /URL has ssl=true, which contradicts/],
      ["", "redis://a:hunter2@127.0.0.1:1/staging", /URL has a database that is no number/],
      ["", "a:hunter2@127.0.0.1:1", /give the source as a URL/],
      ["", "password=hunter2 --source pg-boss", /give the source as a URL/],
      ["hunter2", "- --source pg-boss", /URL is invalid/],
      ["", `${SIDEKIQ} --force`, /does not accept --force with/],
      ["#".repeat(2 ** 21), CRONTAB, /more than 1048576 characters/],
    ] as const
  ) {
    const { code, said } = await importing().run(text, args);
    assert.deepEqual([code, expected.test(said), said.includes("hunter2")], [2, true, false], said);
  }
});

Deno.test("import says that a schedule differs from its source, and --overwrite replaces it", async () => {
  for (
    const [args, first, second] of [
      [CRONTAB, "A=old\n@daily backup", "A=new\n@daily backup"],
      [SIDEKIQ, "a: {every: 1h, args: old}", "a: {every: 1h, args: new}"],
      [SOLID, "a: {schedule: '@daily', class: old}", "a: {schedule: '@daily', class: new}"],
    ] as const
  ) {
    const { run, ask } = importing();
    await run(first, args);
    assert.doesNotMatch((await run(first, args)).said, /differs/);
    assert.match((await run(first, `${args} --overwrite`)).said, /1 there already/);
    for (const more of ["", " --dry-run"]) {
      assert.match((await run(second, args + more)).said, /differs[^]*--overwrite[^]*1 there/);
    }
    await run(second, `${args} --overwrite --dry-run`);
    assert.doesNotMatch((await ask("GET /schedules")).text, /new/);
    assert.match((await run(second, `${args} --overwrite`)).said, /1 schedule imported/);
    assert.match((await ask("GET /schedules")).text, /new/);
  }
});

Deno.test("import names the schedule that an edited or renamed entry leaves behind", async () => {
  for (
    const [args, first, second] of [
      [CRONTAB, "@daily backup", "@hourly backup"],
      [SIDEKIQ, "a: {every: 1h}", "b: {every: 1h}"],
      [SOLID, "a: {schedule: '@daily', class: A}", "b: {schedule: '@daily', class: A}"],
    ] as const
  ) {
    const { run } = importing();
    const isNoted = async (text: string, more = "") =>
      /imported earlier/.test((await run(text, args + more)).said);
    assert.deepEqual([await isNoted(first), await isNoted(first)], [false, false]);
    assert.equal(await isNoted(second, " --id-prefix other:"), false);
    assert.deepEqual([await isNoted(second, " --dry-run"), await isNoted(second)], [true, true]);
  }
});

Deno.test("import names the schedule of an entry that was removed from the file, until it is deleted", async () => {
  for (
    const [args, kept, removed] of [
      [CRONTAB, "@daily backup\n", "@hourly sweep"],
      [SIDEKIQ, "a: {every: 1h}\n", "b: {every: 1h}"],
      [SOLID, "a: {schedule: '@daily', class: A}\n", "b: {schedule: '@daily', class: B}"],
    ] as const
  ) {
    const { run, ask } = importing();
    const { id } = JSON.parse((await run(kept + removed, `${args} --json`)).said).schedules.at(-1);
    for (const more of ["", " --dry-run", " --overwrite"]) {
      const { code, said } = await run(kept, args + more);
      assert.deepEqual([code, said.includes(`  ${id}: was imported earlier`)], [0, true], said);
    }
    await ask(`DELETE /schedule/${id}`);
    assert.doesNotMatch((await run(kept, args)).said, /imported earlier/);
  }
});

Deno.test("import says that an entry was disabled or enabled since, and --overwrite pauses its schedule", async () => {
  const { run, ask } = importing();
  const [enabled, disabled] = ["a: {every: 1h}", "a: {every: 1h, enabled: false}"];
  const outcomeOf = async (text: string, more = "") => [
    (await run(text, SIDEKIQ + more)).said.match(/differs|imported paused|stays paused/g),
    (await ask("GET /schedule/sidekiq:a")).json["state"],
  ];
  assert.deepEqual(await outcomeOf(enabled), [null, "active"]);
  assert.deepEqual(await outcomeOf(disabled), [["differs"], "active"]);
  assert.deepEqual(await outcomeOf(disabled, " --overwrite"), [["imported paused"], "paused"]);
  assert.deepEqual(await outcomeOf(disabled), [null, "paused"]);
  assert.deepEqual(await outcomeOf(enabled), [["stays paused"], "paused"]);
});

Deno.test("import names a variable that looks like a secret, and --secret-variable keeps it out", async () => {
  const { run, ask } = importing();
  const crontab = "API_KEYS=hunter2\n@daily backup";
  assert.match((await run(crontab, `${CRONTAB} --dry-run`)).said, /--secret-variable API_KEYS/);
  await run(crontab, `${CRONTAB} --secret-variable API_KEYS`);
  const { text } = await ask("GET /schedules");
  assert.match(text, /"secret": ?"API_KEYS"/);
  assert.doesNotMatch(text, /hunter2/);
});
