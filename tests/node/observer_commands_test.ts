/** The command line and the client with a key that only observes, and the drills of docs/on-call.md that only read. */
import assert from "node:assert/strict";
import { COMMANDS } from "../../cli/commands.ts";
import { execute } from "../../cli/execute.ts";
import { fakeWorld } from "../../cli/testing/fake_world.ts";
import { Queue } from "../../sdk/typescript/bullmq/queue.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { commandsOf } from "../support/manual_shell.ts";
import { PLANTED, startShop } from "../support/observed_shop.ts";

const NOTE =
  "values are hidden: payloads, results and errors' messages need a key with the scope read";

type Shop = Awaited<ReturnType<typeof startShop>>;

/** Each command returns its exit code, a space, and its complaints and output. */
function commandLines({ url }: Shop) {
  const as = (key: string) => async (line: string, files: Record<string, string> = {}) => {
    const env = (name: string) => ({ ORRERY_KEY: key, ORRERY_URL: url })[name];
    const { world, printed, complaints } = fakeWorld({ fetch, env, files });
    const code = await execute(line.split(" "), world, { version: "1" });
    return `${code} ${[...complaints, ...printed].join("\n")}`;
  };
  return {
    boss: as("boss"),
    /** Whatever the command, its output has no value, and nothing in the place of one. */
    async support(line: string) {
      const output = await as("support")(line);
      assert.doesNotMatch(output, new RegExp(`${PLANTED}|undefined|NaN|\\[object`));
      return output;
    },
  };
}

/** The commands of the runbook that read without searching, and what an observer learns from each. */
const FINDINGS: Record<string, RegExp> = {
  "get JOB": /waiting .*queue-paused/,
  "list --tag order:4711": /declined +failed +invoice/,
  "timeline JOB":
    /step +reserve +completed +\["\(hidden from the scope observe\)"\]\n.*step +charge +failed +CardError: \(message hidden\)/,
  "failures": /4 +invoice .*\(tenant acme\) CardError: \(message hidden\)/,
  "failures --retrying": /1 +fail /,
  "tenants --queue mail": /no tenant has unfinished jobs/,
  "workers": /sick-host/,
  "pauses": /queue +shop\.mail/,
  "history": /invoice/,
  "backlog --within 30m": /shop\.mail/,
  // A schedule is only blocked after five minutes. cli/hidden_values_test.ts has one.
  "schedules --problems": /No schedule is blocked/,
  "schedule occurrences nightly": /skipped-overlap/,
  "nodes": /^a +alive /m,
};

const CASES: Record<string, (shop: Shop) => Promise<void>> = {
  async "an observer does the drills of docs/on-call.md that only read, and is told the scope of the others"(
    shop,
  ) {
    const { support } = commandLines(shop);
    const job = { name: "order", payload: { card: PLANTED }, queue: "shop.mail" };
    await shop.ask("PUT /schedule/nightly", { every: "1s", job });
    await shop.until("/schedule/nightly/occurrences", /skipped-overlap/);
    await shop.until("/history?by=name", /"invoice"/);
    const page = Deno.readTextFileSync(new URL("../../docs/on-call.md", import.meta.url));
    const lines = [...page.matchAll(/```sh\n([^`]*)```/g)].flatMap(([, block]) =>
      commandsOf(block!)
    )
      .map((words) => words.slice(1).join(" "));
    assert.deepEqual(Object.keys(FINDINGS).filter((line) => !lines.includes(line)), []);
    const group = /\w+~\S+/.exec(await support("failures"))![0];
    const drill = async (line: string) => {
      const typed = line.replace("get JOB", "get stuck").replace("JOB", "declined").replace(
        "GROUP",
        group,
      )
        .replace("WORKER", "9f8e7d6c");
      const output = await support(typed);
      const finding = FINDINGS[line];
      if (finding === undefined) {
        return assert.match(output, /^1 [^]*403 .*scope \W?(read|write|admin)/, typed + output);
      }
      assert.match(output, /^0 /, typed + output);
      assert.match(output.slice(2), finding);
    };
    for (const line of lines) await drill(line);
  },

  async "commands say what is hidden from an observer, or which scope they need"(shop) {
    const { support, boss } = commandLines(shop);
    const group = /\w+~\S+(?= +4 )/.exec(await support("failures"))![0];
    const shown: Record<string, RegExp> = {
      "get paid":
        /payload +\["\(hidden from the scope observe\)"\]\nresult +\["\(hidden from the scope observe\)"\]/,
      "get declined": /CardError: \(message hidden\)\nCaused by: TypeError: \(message hidden\)/,
      "get order": /interrupted .* Waiting: \(message hidden\)$/m,
      "get nameless": /\(name hidden\): \(message hidden\)/,
      "list": /collecting 1 of \d+ items$/m,
      "failed": /declined .*CardError: \(message hidden\)/,
      "steps paid":
        /reserve +\["\(hidden from the scope observe\)"\]\ncharge +\["\(hidden from the scope observe\)"\]/,
      "timeline order":
        /deposit +completed +\["\(hidden from the scope observe\)"\][^]*note +unread +\["\(hidden from the scope observe\)"\]/,
      "flow get checkout": /pay +failed +invoice/,
      "schedule get weekly": /"name":"invoice"/,
      "schedules": /weekly +paused/,
    };
    for (const [line, expected] of Object.entries(shown)) {
      const output = await support(line);
      assert.ok(output.startsWith(`0 ${NOTE}\n`), `${line}: ${output}`);
      assert.match(output, expected);
      assert.doesNotMatch(await boss(line), /hidden/);
    }
    assert.match(
      await support(`failure get ${group}`),
      /acme +\d[^]*CardError: \(message hidden\)/,
    );
    assert.match(await support("alerts"), /job\.failed .*\(message hidden\)/);
    const closed = [
      "search ann",
      "logs paid",
      "watch paid",
      "watch",
      "stream paid",
      "unique get ann",
    ];
    for (const line of closed) assert.match(await support(line), /^1 403 .*scope \W?read/, line);
  },

  async "every command without operands works for an observer, or names a scope"(shop) {
    const { support } = commandLines(shop);
    const local = ["keygen", "key create", "init", "dev", "node", "doctor", "bench"];
    const names = Object.entries(COMMANDS).filter(([name, { takes }]) =>
      !takes && !local.includes(name)
    );
    for (const [name] of names) {
      // Code 2: it needs an option, and has asked no node.
      assert.match(await support(name), /^[02] |^1 [^]*403 .*scope/, name);
    }
  },

  async "what an observer has exported is not imported as if it had no payloads"(shop) {
    const { support, boss } = commandLines(shop);
    const exported = async (line: string) => ({
      "saved.json": (await support(`${line} --json`)).slice(2),
    });
    const why =
      /was exported without its payload: export it again, using a key with the scope read/;
    for (const line of ["list --state pending", "get stuck"]) {
      assert.match(await boss("import saved.json", await exported(line)), why);
    }
    for (const line of ["schedules", "schedule get nightly"]) {
      assert.match(await boss("apply saved.json", await exported(line)), why);
    }
  },

  async "no part of what an observer has read is stored again"(shop) {
    const [boss, support] = ["boss", "support"].map((key) => createClient({ url: shop.url, key }));
    const refusal = {
      status: 400,
      message: /read with the scope observe, so its payload is missing/,
    };
    const { job } = await support!.schedules.get("nightly");
    await assert.rejects(boss!.schedules.put("copy", { every: "1h", job: job as never }), refusal);
    // The import of 0.9.0 copies these fields, among others.
    const serialized = (value: unknown) => JSON.parse(JSON.stringify(value));
    const { name, payload, retry } = serialized(await support!.job("stuck").get());
    await assert.rejects(boss!.submit(name, payload, { retry }), refusal);
    const standIn = { status: 400, message: /read with the scope observe, so it has a stand-in/ };
    const paid = await support!.job("paid").get();
    const { signals: [unread] } = await support!.job("order").timeline();
    const copies = [payload, serialized(paid).result, unread, { ...payload, n: 1 }];
    for (const copy of copies) await assert.rejects(boss!.submit(name, copy), standIn);
    const { error } = await support!.job("declined").get();
    const hidden = [
      [paid, "payload result checkpoint status metadata uniqueKey"],
      [job, "payload metadata"],
      [unread, "body"],
      [error, "code details stack"],
    ] as const;
    for (const [holder, fields] of hidden) {
      for (const field of fields.split(" ")) {
        const message = new RegExp(`the field ${field} is hidden`);
        assert.throws(() => Reflect.get(holder!, field), { status: 403, message });
      }
    }
    assert.match(Deno.inspect(paid), /state: "completed"/);
    const copy = { name, payload };
    const signalled = { name, unique: { key: "k" }, signal: { name: "note", body: payload } };
    const requests = [
      ["POST", "/job", signalled],
      ["POST", "/flow", { jobs: [{ key: "a", job: copy }] }],
      ["PUT", "/schedule/copy", { every: "1h", job: copy }],
      ["PATCH", "/job/stuck", { payload }],
      ["POST", "/job/stuck/amend", { checkpoint: payload }],
      ["POST", "/job/stuck/amend", { status: payload }],
      ["POST", "/job/declined/retry", { payload }],
      ["POST", "/job/order/signal/note", payload],
    ] as const;
    for (const [method, path, body] of requests) {
      const headers = { "x-api-key": "boss", "content-type": "application/json" };
      const response = await fetch(shop.url + path, {
        method,
        headers,
        body: JSON.stringify(body),
      });
      assert.match(await response.text(), standIn.message, path);
      assert.equal(response.status, 400, path);
    }
  },

  async "an observer neither sees nor finds the tags that are hashes of values"(shop) {
    const hashed = [`stamp:${"5e".repeat(16)}`, `beat:${"5e".repeat(6)}:0a1b2c3d`];
    const tags = ["stamp:red", ...hashed];
    await shop.ask("POST /job", { id: "stamped", name: "digest", tags, delay: "1h" });
    const client = createClient({ url: shop.url, key: "support" });
    assert.deepEqual((await client.job("stamped").get()).tags, ["stamp:red"]);
    assert.equal((await client.jobs({ tag: "stamp:red" })).jobs.length, 1);
    for (const tag of hashed) await assert.rejects(client.jobs({ tag }), { status: 403 });
  },

  async "the client tells an observer that results are hidden, and still tells how a job ended"(
    shop,
  ) {
    const client = createClient({ url: shop.url, key: "support" });
    for (const id of ["paid", "declined", "stuck"]) {
      await assert.rejects(client.job(id).result(), {
        status: 403,
        kind: "forbidden",
        message: /hidden.*scope read/,
      });
    }
    const { state, valuesHidden, error } = await client.job("declined").ended();
    assert.deepEqual([state, valuesHidden, error?.name], ["failed", true, "CardError"]);
  },

  async "BullMQ's classes refuse an observer's job, instead of making one without data"(shop) {
    const queueOf = (key: string) => new Queue("mails", { connection: { url: shop.url, key } });
    const [writer, observer] = [queueOf("boss"), queueOf("support")];
    try {
      const { id } = await writer.add("digest", { card: PLANTED });
      assert.equal(await observer.getWaitingCount(), await writer.getWaitingCount());
      await assert.rejects(observer.getJob(id!), /hidden.*scope read/);
      await assert.rejects(observer.getJobs(), /hidden.*scope read/);
      await writer.upsertJobScheduler("yearly", { pattern: "0 0 1 1 *" }, { name: "digest" });
      assert.deepEqual(await observer.getJobCounts(), await writer.getJobCounts());
      assert.equal(await observer.getDelayedCount(), 1);
      await assert.rejects(observer.getDelayed(), /hidden.*scope read/);
    } finally {
      await Promise.all([writer.close(), observer.close()]);
    }
  },
};

Deno.test("the command line and the clients work with a key that only observes", async (test) => {
  await using shop = await startShop();
  for (const [name, run] of Object.entries(CASES)) await test.step(name, () => run(shop));
});
