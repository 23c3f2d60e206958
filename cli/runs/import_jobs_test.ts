import assert from "node:assert/strict";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { ANONYMOUS_FULL_ACCESS } from "../../services/access/permissions.ts";
import { hashOfKey, KeyRing } from "../../services/keys/key_ring.ts";
import { RateLimiter } from "../../services/rates/rate_limiter_driver.ts";
import { setup } from "../../gateway/testing/setup.ts";
import { EXIT } from "../command.ts";
import { execute } from "../execute.ts";
import { fakeWorld } from "../testing/fake_world.ts";

/** Imports `text` with `args` into `gateway`. */
async function imported(
  { gateway }: ReturnType<typeof setup>,
  text: string,
  ...args: string[]
) {
  const under = fakeWorld({
    files: { "jobs": text },
    fetch: async (input, init) => await gateway.fetch(new Request(input, init)),
  });
  const code = await execute(["import", "jobs", ...args], under.world, { version: "1" });
  return { code, ...under };
}

Deno.test("import submits the jobs of a file, and tells which lines were refused", async () => {
  const under = setup();
  const lines = ['{"name":"mail","payload":1}', "", "{oops", '{"nome":"x"}', "[]", '{"name":"a"}'];
  const { code, printed, complaints } = await imported(under, lines.join("\n"), "--batch", "1");
  assert.equal(code, 1);
  assert.match(printed.join(), /^2 accepted {2}3 refused {2}in/);
  assert.deepEqual(
    complaints.map((line) => line.split(":", 1)[0]),
    ["line 3", "line 4", "line 5"],
  );
  const { records } = await under.jobs.list({ filter: {}, order: "oldest", limit: 10 });
  assert.deepEqual(records.map(({ job }) => job.spec.name).toSorted(), ["a", "mail"]);
});

Deno.test("import takes one array too", async () => {
  const { code, printed } = await imported(setup(), '[\n{"name":"a"},\n{"name":"b"}\n]', "--json");
  assert.equal(code, 0);
  const report = JSON.parse(printed[0] ?? "");
  assert.deepEqual(report, { accepted: 2, existing: 0, refused: 0, errors: [] });
});

Deno.test("import and get change no digit", async () => {
  const under = setup();
  const payload = '{"id":1970670598291982290,"price":12.50}';
  const job = `{"name":"mail","id":"j1","payload":${payload}}`;
  for (const text of [job, `[${job.replace("j1", "j2")}]`]) await imported(under, text);
  for (const id of ["j1", "j2"]) {
    const { world, printed } = fakeWorld({
      fetch: async (input, init) => await under.gateway.fetch(new Request(input, init)),
    });
    await execute(["get", id], world, { version: "1" });
    assert.ok(printed.join().includes(payload), printed.join());
  }
});

Deno.test("import --id-prefix makes nothing twice in a second run", async () => {
  const under = setup();
  const text = '{"name":"a"}\n{"name":"b","id":"own"}\n';
  await imported(under, text, "--id-prefix", "day-1-");
  const { code, printed } = await imported(under, text, "--id-prefix", "day-1-", "--json");
  assert.deepEqual([code, JSON.parse(printed[0] ?? "").existing], [0, 2]);
  assert.ok(await under.jobs.get("day-1-1") && await under.jobs.get("own"));
});

/** Imports with the key of a team, which has one namespace. The key "blind" may only write. */
function teams() {
  const entry = (name: string, namespace = name) => ({
    name,
    sha256: hashOfKey(name),
    scopes: name === "blind" ? ["write" as const] : [...ANONYMOUS_FULL_ACCESS.scopes],
    namespaces: [namespace],
    queue: namespace,
    handlers: ["a"],
    expiresMs: null,
    rate: null,
  });
  const keys = new KeyRing([entry("red"), entry("blue"), entry("blind", "red")]);
  const under = setup({
    security: { keys, limiter: new RateLimiter({ clock: new VirtualClock() }) },
  });
  return (team: string, text: string, ...args: string[]) => {
    const fetch = async (request: Request) => {
      const headers = new Headers(request.headers);
      headers.set("authorization", `Bearer ${team}`);
      return await under.gateway.fetch(new Request(request, { headers }));
    };
    return imported({ ...under, gateway: { ...under.gateway, fetch } }, text, ...args);
  };
}

Deno.test("two teams import the same row, each once, and a dry run knows what their keys forbid", async () => {
  const importAs = teams();
  for (
    const [team, said] of [["red", /^1 acc/], ["blue", /^1 acc/], [
      "blind",
      /^0 .*1 there/,
    ]] as const
  ) {
    assert.match((await importAs(team, '{"name":"a"}')).printed.join(), said);
  }
  const { complaints } = await importAs(
    "red",
    '{"name":"b"}\n{"name":"a","queue":"blue"}',
    "--dry-run",
  );
  assert.match(complaints.join("\n"), /^line 1: 403 .*run b\nline 2: 403 .*blue/);
});

Deno.test("a key that may not read can't find out a job's payload by importing guesses (submit.PR1)", async () => {
  const importAs = teams();
  const row = (pin: number) => `{"name":"a","id":"j","payload":${pin}}`;
  await importAs("red", row(1));
  const told = async (team: string, pin: number) =>
    (await importAs(team, row(pin), "--json")).printed;
  assert.deepEqual(await told("blind", 2), await told("blind", 1));
  assert.deepEqual(await told("blue", 2), await told("blue", 1));
  assert.notDeepEqual(await told("red", 2), await told("red", 1));
});

Deno.test("import --id-prefix tells jobs that are there already from ids that others have", async () => {
  const asTeam = teams();
  const importAs = (team: string) =>
    asTeam(team, `{"name":"a","queue":"${team}"}\n`.repeat(2), "--id-prefix", "day-1-");
  assert.equal((await importAs("red")).code, 0);
  const again = await importAs("red");
  assert.equal(again.code, 0);
  assert.match(again.printed.join(), /^0 accepted {2}2 there already {2}0 refused/);
  const other = await importAs("blue");
  assert.equal(other.code, 1);
  assert.match(other.printed.join(), /^0 accepted {2}2 refused/);
  assert.match(
    other.complaints[0] ?? "",
    /^line 1: 409 .*id: day-1-1 is already in use by another caller/,
  );
});

Deno.test("import shows how far it has come", async () => {
  const { statuses } = await imported(setup(), '{"name":"a"}\n{"name":"b"}');
  assert.match(statuses[0] ?? "", /^\[#+-*\] +\d+ % {2}2 accepted {2}0 refused$/);
  assert.equal(statuses.at(-1), "");
});

Deno.test("import takes a table, and tells how; --dry-run submits nothing", async () => {
  const under = setup();
  const text = "name;amount;runAt\r\nAnn;1.234,50;01.02.2027 09:00\r\n";
  const args = ["--name", "mail", "--timezone", "Europe/Berlin"];
  const tried = await imported(under, text, ...args, "--dry-run");
  assert.deepEqual([tried.code, tried.printed], [0, ["1 jobs would be submitted  0 refused"]]);
  assert.match(tried.complaints.join(), /^amount +payload\.amount +number +1234\.5$/m);
  const page = { filter: {}, order: "oldest", limit: 10 } as const;
  assert.equal((await under.jobs.list(page)).records.length, 0);
  assert.equal((await imported(under, text, ...args)).code, 0);
  const [record] = (await under.jobs.list(page)).records;
  assert.deepEqual([record?.job.spec.payload, record?.job.spec.runAtMs], [
    '{"name":"Ann","amount":1234.5}',
    Date.UTC(2027, 1, 1, 8),
  ]);
});

Deno.test("import --dry-run tells what the API would refuse, and what it would warn of", async () => {
  const text =
    '{"name":"a","tags":"b"}\n{"name":"a","runAt":"2027-01-01"}\n{"name":"a","timeout":30}\n' +
    '{"name":"a","payload":{"n":12345678901234567890}}\n';
  const { code, printed, complaints } = await imported(setup(), text, "--dry-run");
  assert.deepEqual([code, printed], [1, ["2 jobs would be submitted  2 refused"]]);
  assert.match(
    complaints.join("\n"),
    /^line 3: timeout: 30 is .*\nline 1: .*tags: must .*\nline 2: .*runAt: must/,
  );
});

Deno.test("import tells what may be meant otherwise, with its line; a file may have no jobs", async () => {
  const text = '\n{"name":"a","timeout":30}\n{"name":"b","timeout":"30ms"}\n';
  const warning = 'line 2: timeout: 30 is 30 milliseconds; "30s" is 30 seconds';
  const { code, complaints } = await imported(setup(), text);
  assert.deepEqual([code, complaints], [0, [warning]]);
  const { printed } = await imported(setup(), text, "--json");
  assert.deepEqual(JSON.parse(printed[0] ?? "").warnings, [warning]);
  const many = await imported(setup(), '{"name":"a","timeout":30}\n'.repeat(30));
  assert.deepEqual([many.complaints.length, many.complaints.at(-1)], [21, "and more like these"]);
  const none = await imported(setup(), "[]\n");
  assert.deepEqual([none.code, none.complaints], [0, ["contains no jobs"]]);
});

Deno.test("import names a file that it cannot understand, once", async () => {
  const cases: [string, string[], RegExp][] = [
    ["\n", ["--dry-run"], /^jobs: is empty$/],
    ["a;b\n1;2", [], /^jobs: is neither JSON nor a table/],
    ["name;n\na;1.234", [], /^jobs: line 2: 1\.234 could have/],
    ["name;n\na;1", ["--decimal", "dot"], /^--decimal takes point or comma$/],
  ];
  for (const [text, args, why] of cases) {
    const { world, complaints } = fakeWorld({ files: { jobs: text } });
    assert.equal(await execute(["import", "jobs", ...args], world, { version: "1" }), 2);
    assert.equal(complaints.length, 1);
    assert.match(complaints[0] ?? "", why);
  }
});

Deno.test("import takes jobs that list prints, but for those that have begun", async () => {
  const job = {
    name: "mail",
    id: "j1",
    payload: { n: 1 },
    priority: 3,
    tags: ["eu"],
    timeout: "50ms",
    runAt: "2027-01-01T00:00:00Z",
    expires: "2027-01-02T00:00:00Z",
    concurrencyKey: "c",
    sla: { startWithin: "5m" },
    retention: { completed: "3ms" },
    retry: { attempts: 7 },
  };
  const from = setup();
  await from.ask("POST /job", { body: job });
  await from.ask("POST /job", { body: { name: "mail", id: "j2" } });
  await from.ask("DELETE /job/j2");
  const to = setup();
  const { code, complaints } = await imported(to, (await from.ask("GET /jobs")).text);
  assert.equal(code, 1);
  assert.match(complaints.join(), /is cancelled: only waiting jobs can be imported/);
  const specs = await Promise.all(
    [from, to].map(async ({ jobs }) => (await jobs.get("j1"))?.job.spec),
  );
  const [before, after] = specs.map((spec) => ({ ...spec, fingerprint: null, traceId: null }));
  // The list has every option, so the new job has asked for its delivery.
  assert.deepEqual(after, { ...before, hasOwnDelivery: true });
  assert.equal((await to.ask("GET /job/j2")).status, 404);
});

Deno.test("import submits in the order of the lines, across its batches", async () => {
  const under = setup();
  const numbers = Array.from({ length: 30 }, (_, at) => `${at}`);
  const text = numbers.map((at) => `{"name":"a","payload":${at}}`).join("\n");
  await imported(under, text, "--batch", "7");
  const records = [...under.jobs.records.values()];
  assert.deepEqual(records.map(({ job }) => job.spec.payload), numbers);
});

Deno.test("import names a job that may have been accepted, and doesn't count it as refused", async () => {
  const statuses = [504, 401];
  const { world, printed, complaints } = fakeWorld({
    files: { jobs: '{"name":"a","id":"j1"}' },
    fetch: (url) =>
      Promise.resolve(
        String(url).endsWith("/preview")
          ? Response.json({ outcomes: [{ status: 202 }] })
          : new Response("no", { status: statuses.shift()! }),
      ),
  });
  assert.equal(await execute(["import", "jobs"], world, { version: "1" }), EXIT.unreachable);
  assert.match(printed.join(), /0 refused {2}1 unknown/);
  assert.deepEqual(complaints, ["line 1: it may have been accepted as job j1"]);
});

async function jobCount({ jobs }: ReturnType<typeof setup>): Promise<number> {
  return (await jobs.list({ filter: {}, order: "oldest", limit: 10 })).records.length;
}

Deno.test("import submits nothing while a time lacks its zone, so following its advice repeats no job", async () => {
  for (const column of ["runAt", "expires"]) {
    const under = setup();
    const text = `name,${column}\na,2027-02-01T09:00:00Z\nb,\nc,2027-02-01 09:00\n`;
    for (const args of [["--dry-run"], ["--batch", "1"]]) {
      const { code, complaints, printed } = await imported(under, text, ...args);
      assert.deepEqual([code, await jobCount(under)], [EXIT.refused, 0]);
      assert.match(complaints.join("\n"), /no row is submitted[^]*line 4: .*--timezone/);
      assert.match(printed.join(), /^0 /);
    }
    assert.equal((await imported(under, text, "--timezone", "UTC")).code, 0);
    assert.equal(await jobCount(under), 3);
  }
});

Deno.test("import says which jobs another import would submit again", async () => {
  const warns = async (text: string, ...args: string[]) =>
    /each import submits them again/.test(
      (await imported(setup(), text, ...args)).complaints.join(),
    );
  const unique = '{"name":"a","unique":{"key":"k"}}';
  assert.equal(await warns(`${unique}\n{oops`), true);
  assert.equal(await warns(unique, "--dry-run"), true);
  assert.equal(await warns(unique), false);
  assert.equal(await warns('{"name":"a"}\n{oops'), false);
});

Deno.test("import --dry-run without a node checks the fields, and says so", async () => {
  const { world, printed, complaints } = fakeWorld({
    files: { jobs: '{"name":"a"}\n{"name":"a","tags":"b"}' },
  });
  assert.equal(await execute(["import", "jobs", "--dry-run"], world, { version: "1" }), 1);
  assert.deepEqual(printed, ["1 jobs would be submitted  1 refused"]);
  assert.match(complaints.join("\n"), /^line 2: tags: must .*\nonly the rows' fields were checked/);
});

/** A waiting job as the API shows it, and the same after it has started. */
async function exportedJobs() {
  const from = setup();
  const { id } = (await from.ask("POST /job", { body: { name: "order", delay: "1h" } })).json;
  const job = (await from.ask(`GET /job/${id}`)).json;
  return { job, started: { ...job, id: "begun", startedAt: job["createdAt"] } };
}

Deno.test("import says what an exported job loses", async () => {
  const { job } = await exportedJobs();
  const run = (changes: object, ...args: string[]) =>
    imported(setup(), JSON.stringify({ jobs: [{ ...job, ...changes }] }), ...args);
  for (const args of [[], ["--dry-run"]]) {
    assert.deepEqual((await run({}, ...args)).complaints, []);
    for (
      const [changes, warning] of [
        [{ flowId: "f" }, /^line 1: .*without its flow f/],
        [{ uniqueKey: "k" }, /^line 1: .*without its unique/],
      ] as const
    ) {
      const { code, complaints } = await run(changes, ...args);
      assert.deepEqual([code, warning.test(complaints.join())], [0, true], complaints.join());
    }
  }
});

Deno.test("import takes nothing of a file or a pipe with a started job, unless the caller chooses (cli.I3)", async () => {
  const { job, started } = await exportedJobs();
  const text = [job, started].map((one) => JSON.stringify(one)).join("\n");
  for (const bytes of [text.length, null]) {
    const run = async (...args: string[]) => {
      const { gateway, jobs } = setup();
      const { world, complaints } = fakeWorld({
        openFile: () =>
          Promise.resolve({ bytes, pieces: ReadableStream.from([{ text, bytesRead: 0 }]) }),
        fetch: async (input, init) => await gateway.fetch(new Request(input, init)),
      });
      const code = await execute(["import", "-", "--batch", "1", ...args], world, { version: "1" });
      const { records } = await jobs.list({ filter: {}, order: "oldest", limit: 10 });
      return { outcome: [code, records.length], told: complaints.join() };
    };
    for (const args of [[], ["--dry-run"], ["--skip-started", "--restart-started"]]) {
      const { outcome, told } = await run(...args);
      assert.deepEqual(outcome, [2, 0]);
      assert.match(told, /--skip-started.*--restart-started/);
    }
    assert.deepEqual((await run("--skip-started")).outcome, [1, 1]);
    assert.deepEqual((await run("--restart-started")).outcome, [0, 2]);
  }
});
