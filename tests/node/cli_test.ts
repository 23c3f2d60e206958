import assert from "node:assert/strict";
import { COMMANDS } from "../../cli/commands.ts";
import { type CliOutcome, runCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { holdJobs } from "../support/held_jobs.ts";
import { nodeSuite, type SuiteContext } from "../support/suite.ts";
import { LONG } from "../support/test_length.ts";

/** The commands that were run. */
const tried = new Set<string>();
/** The key that the node requires, once it has any. */
let key: readonly string[] = [];

/** Runs a command against the suite's node. */
function cli({ node }: SuiteContext, ...args: string[]): Promise<CliOutcome> {
  const name = args.slice(0, 2).join(" ");
  tried.add(name in COMMANDS ? name : args[0]!);
  return runCli(...args, ...key, "--url", node().url);
}

/** The same for a command that must succeed; returns its output. */
async function done(context: SuiteContext, ...args: string[]): Promise<string> {
  const { code, out, err } = await cli(context, ...args);
  assert.equal(code, 0, `${args.join(" ")}: ${err}${out}`);
  return out;
}

nodeSuite("the command line", {
  handlers: ["greet", "talkative", "flaky", "changing"],
  config: { handlers: { dir: "handlers" } },
}, {
  "submits jobs and shows them": async (context) => {
    const line = await done(context, "submit", "greet", '{"to":"Ada"}', "--id", "j1", "--follow");
    assert.match(line, /^j1 {2}\w+ {2}greet/);
    assert.match(line, /\nresult: \{"greeting":"Hello, Ada!"\}\n\S+ {2}completed {2}attempt 1$/);
    assert.match(await done(context, "get", "j1"), /^result +\{"greeting":"Hello, Ada!"\}$/m);
    assert.match(await done(context, "get", "j1"), /^ATTEMPT +OUTCOME[^\n]*\n1 +ok /m);
    assert.equal(JSON.parse(await done(context, "get", "j1", "--json")).state, "completed");
    assert.match(await done(context, "list", "--name", "greet"), /^ID [^\n]+\nj1 +completed/);
    assert.match(await done(context, "counts"), /default +1/);
    assert.match(await done(context, "handlers"), /^greet +module/m);
    assert.match(await done(context, "watch", "j1"), /completed/);
    assert.match(await done(context, "stream", "j1", "--json"), /"type":"end".*"completed"/);
    const { code, err } = await cli(context, "submit", "greet", "--priority", "12");
    assert.deepEqual([code, err.includes("priority: ")], [1, true]);
  },

  "shows what a job logs, as it logs it": async (context) => {
    await done(context, "submit", "talkative", '{"ms":1}', "--id", "t1");
    const logged = await done(context, "logs", "t1", "--follow");
    assert.match(logged, /percent.*25[^]*console at 75/);
    assert.equal(await done(context, "logs", "t1"), logged);
  },

  "changes jobs, one and many": async (context) => {
    await done(context, "submit", "greet", '{"to":"B"}', "--id", "j2", "--delay", "1h");
    assert.match(await done(context, "cancel", "j2"), /^j2 {2}cancelled/);
    assert.equal((await cli(context, "cancel", "j2")).code, 1);
    await done(context, "submit", "greet", "{}", "--unique", "u", "--delay", "1h");
    assert.match(await done(context, "unique", "get", "u"), /^uniqueKey +u$/m);
    assert.match(await done(context, "unique", "cancel", "u"), / {2}cancelled/);
    assert.match(await done(context, "revoke", "j1"), /^j1 {2}completed/);
    await done(context, "retry", "j2", "--payload", '{"to":"C"}');
    await done(context, "submit", "greet", "{}", "--id", "j5", "--delay", "1h");
    assert.match(await done(context, "complete", "j5", "--result", "1"), /^j5 {2}completed/);
    await done(context, "purge", "j5");
    await done(context, "submit", "greet", "{}", "--id", "j4", "--delay", "1h");
    assert.match(await done(context, "update", "j4", "--delay", "2h"), /^j4 {2}scheduled/);
    await done(context, "submit", "greet", '{"to":"D"}', "--id", "j3", "--delay", "1h");
    await done(context, "run", "j3");
    await done(context, "watch", "j3");
    const plan = '{"plan":[{"name":"RangeError","message":"too far","retryable":false}]}';
    assert.equal((await cli(context, "submit", "flaky", plan, "--id", "f1", "--follow")).code, 1);
    assert.match(await done(context, "failed"), /^f1 +flaky +\S+ +RangeError: too far$/m);
    assert.match(await done(context, "retry-all", "--name", "flaky"), /1 matched {2}1 done/);
    await done(context, "submit", "greet", "{}", "--delay", "1h", "--tag", "later");
    assert.match(await done(context, "cancel-all", "--tag", "later"), /1 matched {2}1 done/);
    assert.match(await done(context, "purge", "j3"), /^j3 {2}deleted/);
    assert.match(await done(context, "purge-all", "--tag", "later"), /1 matched {2}1 done/);
  },

  "signals a job, and shows the signal on its timeline": async (context) => {
    await done(context, "submit", "greet", "{}", "--id", "w1", "--delay", "1h");
    await done(context, "signal", "w1", "approval", '{"by":"ann"}');
    assert.match(await done(context, "timeline", "w1"), /signal +approval +unread +\{"by":"ann"\}/);
    assert.match(await done(context, "waits", "--name", "greet"), /^no job waits/);
    assert.match(await done(context, "drop-signals", "w1", "approval"), /approval: 1 dropped$/);
    await done(context, "cancel", "w1");
    assert.equal((await cli(context, "signal", "w1", "approval")).code, 1);
  },

  "follows all jobs": async (context) => {
    const seen = cli(context, "watch", "--name", "echo", "--state", "completed", "--count", "1");
    let ended = false;
    void seen.then(() => ended = true);
    // A watcher only sees later events; whether it is connected only shows at its end.
    while (!ended) await done(context, "submit", "echo", "1", "--follow");
    assert.match((await seen).out, /completed .* echo {2}default/);
  },

  "keeps queues, calendars and schedules": async (context) => {
    assert.match(await done(context, "queue", "mail", "--concurrency", "3"), /at most 3 at once/);
    assert.match(await done(context, "queue", "mail", "--ordered", "true"), /each key +in order/);
    for (const [span, isSet] of [["1m", true], ["0s", false]] as const) {
      await done(context, "cooldown", "mail", "--for", span);
      const { cooldownUntil } = JSON.parse(await done(context, "queue", "mail", "--json"));
      assert.equal(Boolean(cooldownUntil), isSet);
    }
    await done(context, "calendar", "put", "de", "2027-12-25");
    assert.match(await done(context, "calendars"), /^de +api +1$/m);
    assert.equal(await done(context, "calendar", "get", "de"), "2027-12-25");
    const timing = ["--cron", "0 2 * * *", "--timezone", "Europe/Berlin", "--misfire", "catch-up"];
    const more = ["--misfire-window", "2h", "--misfire-max", "3", "--dst-gap", "skip"];
    const except = ["--dst-overlap", "both", "--exclude-calendar", "de"];
    await done(context, "schedule", "preview", ...timing, ...more, ...except);
    await done(context, "schedule", "create", "echo", "1", "--id", "s1", ...timing, ...more);
    const made = JSON.parse(await done(context, "schedule", "get", "s1", "--json"));
    assert.deepEqual(made.misfire, { policy: "catch-up", window: 7_200_000, max: 3 });
    assert.equal(made.dst.gap, "skip");
    assert.match(await done(context, "schedules"), /^s1 +active/m);
    assert.equal(
      (await done(context, "schedule", "next", "s1", "--count", "3")).split("\n").length,
      4,
    );
    assert.match(await done(context, "schedule", "pause", "s1", "--note", "why"), /paused/);
    assert.match(await done(context, "schedule", "resume", "s1"), /active/);
    assert.match(await done(context, "schedule", "trigger", "s1"), /^s1@/);
    const days = ["2026-01-01T00:00:00Z", "2026-01-03T00:00:00Z"];
    assert.match(await done(context, "schedule", "backfill", "s1", ...days), /^s1@2026-01-01/);
    assert.match(await done(context, "schedule", "occurrences", "s1"), /backfilled/);
    await done(context, "schedule", "delete", "s1");
    await done(context, "calendar", "delete", "de");
    const event = [
      "BEGIN:VEVENT",
      "DTSTART;VALUE=DATE:20271225",
      "SUMMARY:Christmas",
      "END:VEVENT",
    ];
    const file = context.workspace.path("holidays.ics");
    await Deno.writeTextFile(file, ["BEGIN:VCALENDAR", ...event, "END:VCALENDAR"].join("\r\n"));
    assert.match(await done(context, "calendar", "events", file), /Christmas/);
  },

  "shows that there is no connection to a broker": async (context) => {
    assert.match(await done(context, "connections"), /^No connection is configured/);
  },

  "pauses a handler and a tenant, and shows their backlog": async (context) => {
    const line = (text: string) => done(context, ...text.split(" "));
    for (const what of ["handler pause noop", "tenant pause acme"]) await line(what);
    await line("submit noop --id flood --queue floods --concurrency-key acme --delay 1h");
    assert.match(await line("run-all --ids flood"), /^1 matched {2}1 done/);
    assert.match(await line("tenants"), /^1 +acme +floods$/m);
    assert.match(await line("backlog --queue floods"), /^floods +\S+ +1 /m);
    assert.match(await line("pauses"), /^handler +noop[^]*^tenant +acme/m);
    for (const what of ["handler resume noop", "tenant resume acme"]) await line(what);
    await context.client.reach("flood", "completed");
  },

  "shows workers, and jobs that wait without one": async (context) => {
    assert.match(await done(context, "workers"), /^No worker is connected/);
    for (const name of ["remote", "absent"]) await done(context, "submit", name, "--id", name);
    const worker = { id: "w1", name: "billing", concurrency: 5, handlers: [{ name: "remote" }] };
    const work = (request: object) =>
      fetch(`${context.node().url}/work`, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ worker, ...request }),
      }).then((response) => response.json());
    const { attempts } = await work({ poll: { number: 1, free: 1, waitMs: 20_000 } });
    const shown = await eventually(async () => {
      const text = await done(context, "workers");
      return /^absent +default +1$/m.test(text) ? text : undefined;
    }, { what: "the job without a worker" });
    assert.match(shown, /^billing \(w1\) +working .* 1\/5 +remote +all +0\/0$/m);
    await done(context, "worker", "pause", "w1");
    assert.match(await done(context, "workers"), /^billing \(w1\) +paused/m);
    await done(context, "worker", "resume", "w1");
    assert.match(shown, /^remote +remote +default +\S+ +billing \(w1\)$/m);
    await work({ reports: [{ token: attempts[0].token, kind: "completed", result: "1" }] });
    await done(context, "cancel", "absent");
  },

  "refuses to delete a readable record as unreadable": async (context) => {
    assert.equal((await cli(context, "delete-unreadable", "j1")).code, 1);
    assert.match(await done(context, "get", "j1"), /completed/);
  },

  "applies schedules that are kept as files": async (context) => {
    const { workspace } = context;
    await Deno.mkdir(workspace.path("schedules"));
    const nightly = { id: "nightly", cron: "0 2 * * *", job: { name: "echo" } };
    await Deno.writeTextFile(workspace.path("schedules/a.json"), JSON.stringify(nightly));
    const apply = () => done(context, "apply", workspace.path("schedules"));
    assert.match(await apply(), /^nightly +created/m);
    assert.match(await apply(), /^nightly +unchanged/m);
  },

  "runs flows": async (context) => {
    const jobs = [{ key: "a", job: { name: "echo" } }];
    await done(context, "flow", "create", JSON.stringify({ jobs }), "--id", "fl");
    assert.match(await done(context, "flow", "get", "fl"), /^fl .*\n +a /);
    assert.match(await done(context, "flows"), /^fl /m);
    const later = [{ key: "a", job: { name: "echo", delay: "1h" } }];
    await done(context, "flow", "create", JSON.stringify({ jobs: later }), "--id", "fm");
    await done(context, "flow", "cancel", "fm");
    await eventually(
      async () => (await cli(context, "flow", "retry", "fm")).code === 0 || undefined,
      { what: "the cancelled flow can be retried" },
    );
  },

  "imports and measures": async (context) => {
    const { workspace } = context;
    const lines = Array.from(
      { length: 1_500 },
      (_, at) => JSON.stringify({ name: "noop", payload: at }),
    );
    await Deno.writeTextFile(workspace.path("jobs.ndjson"), lines.join("\n"));
    const file = workspace.path("jobs.ndjson");
    assert.match(await done(context, "import", file, "--id-prefix", "i-"), /^1500 accepted/);
    const again = await done(context, "import", file, "--id-prefix", "i-");
    assert.match(again, /^0 accepted {2}1500 there already/);
    const report = JSON.parse(await done(context, "bench", "--count", "500", "--json"));
    assert.deepEqual([report.jobs, report.failed], [500, 0]);
  },

  "is a program: streams, variables and exit codes": async ({ node, workspace }) => {
    const run = async (args: string[], input: string, env: Record<string, string> = {}) => {
      const child = new Deno.Command(Deno.execPath(), {
        args: ["run", "--allow-all", "gateway/cli.ts", ...args],
        env: { ORRERY_URL: node().url, NO_COLOR: "1", ...env },
        stdin: "piped",
        stdout: "piped",
        stderr: "piped",
      }).spawn();
      const writer = child.stdin.getWriter();
      await writer.write(new TextEncoder().encode(input));
      await writer.close();
      const { code, stdout, stderr } = await child.output();
      const [out = "", err = ""] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
      return { code, out, err };
    };
    const submitted = await run(["submit", "echo", "-", "--follow"], '{"from":"stdin"}');
    assert.equal(submitted.code, 0, submitted.err);
    const imported = await run(["import", "-", "--json"], '{"name":"echo"}\n{"name":"echo"}\n');
    assert.equal(JSON.parse(imported.out).accepted, 2);
    assert.equal((await run(["get", "none"], "")).code, 1);
    assert.equal((await run(["get"], "")).code, 2);
    const nobody = await run(["get", "a"], "", { ORRERY_URL: "http://127.0.0.1:1" });
    assert.deepEqual([nobody.code, nobody.out], [3, ""]);
    const keyFile = workspace.path("cluster.key");
    assert.equal((await run(["keygen", keyFile], "")).code, 0);
    assert.match(await Deno.readTextFile(keyFile), /^secret = /m);
  },

  "finds, dismisses and retries failures": async (context) => {
    const run = (line: string) => done(context, ...line.split(" "));
    await run('submit fail {"message":"declined"} --id bad --queue cards --attempts 1');
    const group = await eventually<string>(
      async () => JSON.parse(await run("failures --queue cards --json")).failures[0]?.id,
      { what: "a group" },
    );
    assert.match(await run("search declined"), /^bad +failed/);
    assert.equal(await run("matches --search declined"), "1");
    assert.match(await run(`failure get ${group}`), /FailError: declined/);
    assert.match(await run(`failure silence ${group}`), /^silenced until/);
    for (
      const line of [
        ...[`failure dismiss ${group}`, `failure restore ${group}~dismissed`],
        ...["dismiss bad", "dismiss-all --queue cards --undo", `failure retry ${group}`],
      ]
    ) assert.match(await run(line), /1 done/, line);
  },

  "shows held jobs, accepts their change and cancels them": async (context) => {
    const run = (line: string) => done(context, ...line.split(" "));
    const group = await holdJobs(context.client, ["h1", "h2", "h3"]);
    assert.match(
      await run("failures --queue deploys"),
      /~held +3 .*\(held\) ReplayMismatchError/,
    );
    assert.match(await run(`failed --failure ${group}`), /^h1 +changing +held since/m);
    assert.match(await run("list --queue deploys"), /^h1 +retrying \(held\)/m);
    for (
      const [at, line] of ["retry h1", "retry-all --ids h2", `failure retry ${group}`].entries()
    ) {
      await run(`${line} --accept-change`);
      assert.match(await run(`watch h${at + 1}`), /completed/);
    }
    await holdJobs(context.client, ["h4"]);
    assert.match(await run(`failure cancel ${group}`), /1 done/);
  },

  "keeps rules and channels of alerts": async (context) => {
    const run = (line: string) => done(context, ...line.split(" "));
    await run(`channel put chat {"type":"slack","url":"${context.node().url}/none"}`);
    await run('rule put paused {"on":["schedule.paused"],"channels":["chat"]}');
    assert.match(await run("channels"), /^chat .* slack/m);
    assert.match(await run("rules"), /^paused .* chat/m);
    await run("rule delete paused");
    await run("channel delete chat");
  },

  "makes, tries and deletes webhooks": async (context) => {
    const own = `${context.node().url.replace("http:", "https:")}/in`;
    const other = await cli(context, "webhook", "create", "in", own.replace("https:", "ftp:"));
    assert.equal(other.code, 1, "no address of a webhook");
    const made = await done(context, "webhook", "create", "in", own);
    assert.match(made, /^in +active .*\nwhsec_/);
    assert.match(await done(context, "webhooks"), /^ID .*\nin /);
    assert.match(await done(context, "webhook", "get", "in"), /^id +in$/m);
    assert.match(await done(context, "webhook", "pause", "in"), /^in +paused/);
    assert.match(await done(context, "webhook", "replay", "in", "--sequence", "1"), /^in /);
    assert.match(await done(context, "webhook", "resume", "in"), /^in /);
    assert.equal((await cli(context, "webhook", "test", "none")).code, 1);
    assert.match(await done(context, "webhook", "delete", "in"), /^in /);
  },

  "sets and lists tenants' limits": async (context) => {
    const run = (line: string) => done(context, ...line.split(" "));
    assert.match(await run("tenant default --concurrency 20"), /concurrency 20 \(default\)/);
    assert.match(await run("tenant limit acme --concurrency 30"), /concurrency 30 \(its own\)/);
    assert.match(await run("tenant limits"), /^acme +0 +30 \(its own\)/m);
  },

  "makes, changes and revokes keys": async (context) => {
    const made = await done(context, "key", "add", "boss", "--scopes", "read,write,admin");
    key = ["--key", made.split("\n")[0]!];
    await done(context, "key", "add", "ci", "--scopes", "read,write");
    assert.match(await done(context, "key", "change", "ci", "--scopes", "read"), /^ci /);
    assert.match(await done(context, "keys"), /^ci .*read/m);
    assert.match(await done(context, "key", "revoke", "ci"), /^ci /);
  },

  "has tried every command": async (context) => {
    assert.match(await done(context, "handlers", "reload"), /greet/);
    assert.match(await done(context, "nodes"), /^NODE +STATE/);
    assert.equal(await done(context, "health"), "ready");
    assert.match(await done(context, "history"), /^since|^no job/);
    assert.match(await done(context, "queues"), /^default /m);
    const { code, out } = await cli(context, "dismiss-all", "--ids", "j1");
    assert.match(`${code} ${out}`, /^1 .* 0 done/, "it has not failed");
    assert.match(await done(context, "metrics"), /^# TYPE orrery_/m);
    assert.match(await done(context, "whoami"), /^scopes +\[/m);
    assert.equal(await done(context, "steps", "j1", "--json"), '{"steps":[]}');
    assert.match(await done(context, "list", "--name", "greet", "--during", "2h"), /^j1 /m);
    assert.equal(await done(context, "list", "--to", "yesterday"), "");
    assert.match(await done(context, "alert", "counts", "--json"), /^\{"raised":/);
    assert.match((await cli(context, "webhook", "put", "none", context.node().url)).err, /^404/);
    assert.equal(await done(context, "alerts"), "");
    assert.equal((await cli(context, "alert", "get", "none")).code, 1);
    assert.equal((await cli(context, "alert", "silence", "none")).code, 1);
    assert.equal((await cli(context, "alert", "close", "none")).code, 1);
    assert.equal((await cli(context, "alert", "test", "none")).code, 1);
    assert.match(
      await done(context, "key", "create", "--name", "ci", "--scopes", "read"),
      /^orrery_/,
    );
    assert.match(await done(context, "completion", "bash"), /^complete -F _orrery orrery$/m);
    for (const start of ["node", "dev", "doctor", "copy-store", "prepare-store", "replay"]) {
      assert.match((await cli(context, start)).err, new RegExp(`npx --no-install orrery ${start}`));
    }
    // These have tests of their own.
    tried.add("keygen").add("init").add("backup").add("restore").add("vacuum");
    // Last, because the node leaves.
    const [id = ""] = (await done(context, "nodes")).split("\n")[1]!.split(" ");
    assert.match(await done(context, "drain", id), /draining/);
    assert.deepEqual(Object.keys(COMMANDS).filter((name) => !tried.has(name)), []);
  },
});

Deno.test({
  name: "the command line compiles to one binary",
  // Deno fetches the base of binaries from its own server.
  ignore: !LONG,
  async fn() {
    const dir = await Deno.makeTempDir();
    const binary = `${dir}/orrery`;
    const run = async (command: string, ...args: string[]) => {
      const { code, stdout, stderr } = await new Deno.Command(command, { args }).output();
      return { code, text: new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr) };
    };
    const flags = ["--allow-net", "--allow-env", "--allow-read", "--allow-write"];
    const compiled = await run(
      Deno.execPath(),
      ...["compile", ...flags, "--output", binary, "gateway/cli.ts"],
    );
    assert.equal(compiled.code, 0, compiled.text);
    assert.match((await run(binary, "--version")).text, /^\d+\.\d+\.\d+\n$/);
    await Deno.remove(dir, { recursive: true });
  },
});
