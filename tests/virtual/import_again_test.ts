/** `orrery import` runs no row twice by accident, and names every row that makes no job. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { fakeWorld } from "../../cli/testing/fake_world.ts";
import { shellWords } from "../../cli/testing/planned.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { protocolNode } from "../support/protocol_node.ts";

async function scene({ hasPreview = true } = {}) {
  const { world, ask, until } = await protocolNode();
  /** The rows that the node was asked about. */
  const previewed: unknown[] = [];
  const run = async (lines: readonly string[], options = "") => {
    const { world: outside, printed, complaints } = fakeWorld({
      files: { file: lines.join("\n") },
      fetch: async (input, init) => {
        if (String(input).endsWith("/jobs/preview")) {
          previewed.push(...(await new Response(init?.body).json()).rows);
        }
        const url = hasPreview ? input : String(input).replace("/jobs/preview", "/jobs/none");
        return await world.gateway.fetch(new Request(url, init));
      },
    });
    const words = shellWords(`import file --name mail ${options}`);
    const code = await until(execute(words, outside, { version: "1" }));
    return { code, out: printed.join("\n"), err: complaints.join("\n") };
  };
  const payloads = async () =>
    (await ask<{ jobs: Job[] }>("GET /jobs?limit=100")).jobs
      .map(({ payload }) => JSON.stringify(payload)).sort();
  return { run, payloads, ask, previewed };
}

Deno.test("a file that is imported again runs its rows again only with --again (cli.I2)", async () => {
  const { run, payloads } = await scene();
  const lines = ["who,amount", "Ann,12.50", "Bob,7", "Bob,7"];
  assert.match((await run(lines)).out, /^3 accepted/);
  const saved = ["amount;who", "7;Bob", "12,5;Ann", "7;Bob"];
  const second = await run(saved);
  assert.match(second.out, /^0 accepted {2}3 there already/);
  assert.match(second.err, /^lines 2–4: imported before.*--again/m);
  assert.deepEqual([second.code, (await run(saved, "--skip-imported")).code], [1, 0]);
  assert.match((await run([...lines, "Bob,7"], "--again")).out, /^4 accepted/);
  assert.match((await run([...lines, "Bob,7"])).out, /^0 accepted {2}4 there/);
  assert.equal((await payloads()).length, 7);
});

Deno.test("correcting a row repeats no other, even if that changes its column's type", async () => {
  const { run, payloads } = await scene();
  const rows = (
    zip: string,
    paid: string,
    sum: string,
  ) => ["zip;paid;sum", `${zip};${paid};${sum}`, "20095;TRUE;1.234", "80331;FALSE;2,50"];
  await run(rows("1067", "TRUE", "3"));
  const { out, err } = await run(rows("01067", "maybe", "03"));
  assert.match(out, /^1 accepted {2}2 there already {2}0 refused/, err);
  assert.ok((await payloads()).includes('{"zip":"01067","paid":"maybe","sum":"03"}'));
});

Deno.test("a row that differs only in the spelling of a text is not taken for a repetition", async () => {
  const { run } = await scene();
  await run(["version", "1.1"], "--text version");
  const { out, err } = await run(["version", "1.10"], "--text version");
  assert.match(out, /^0 accepted {2}1 refused/);
  assert.match(err, /^line 2: .*other values.*--again/m);
  assert.match((await run(["version", "1.10"], "--text version --again")).out, /^1 accepted/);
});

Deno.test("a row whose id belongs to another job or row is refused, also by a dry run", async () => {
  const { run } = await scene();
  await run(["id,who", "1,Ann", "2,Bob"]);
  for (const options of ["--dry-run", ""]) {
    const { code, out, err } = await run(
      ["id,who", "1,Saw", "2,Bob", "3,Nail", "3,Screw", "3,Nail"],
      options,
    );
    assert.equal(code, 1);
    assert.match(out, /^1 .* {2}2 there already {2}2 refused/);
    assert.match(err, /^line 2: .*1 belongs to a different job.*\nline 5: .*row in line 4/m);
    assert.match(err, /^line 3: a job with/m);
    assert.match(err, /^line 6: repeats line 4/m);
  }
});

Deno.test("a dry run knows the jobs and items that exist, and what only the node refuses", async () => {
  const { run } = await scene();
  const lines = ["n,collect.key,collect.wait", "1,,", "2,k,1h"];
  await run(lines);
  const { out, err } = await run([...lines, "3,,", "4,k,"], "--dry-run");
  assert.equal(out, "1 jobs would be submitted  2 there already  1 refused");
  assert.match(err, /^line 5: .*collect.wait: is required/m);
});

Deno.test("valid rows go through beside bad ones, and following the advice repeats none", async () => {
  const { run, payloads } = await scene();
  const lines = ["who,n", "Ann,1", "Bob,ten", "Cy, Jr.,3", "Di,4", '"Ed,5', "Flo,6", "Gus,7"];
  const { err } = await run(lines);
  assert.match(err, /^line 3: n is "ten".*--text.*\nline 4: .*\nline 6: .*quote.*lines 6 to 8/m);
  assert.deepEqual(await payloads(), ['{"who":"Ann","n":1}', '{"who":"Di","n":4}']);
  assert.match((await run(lines, "--text n")).out, /^1 accepted {2}2 there already {2}2 refused/);
});

Deno.test("every row that makes no job is named", async () => {
  const { run } = await scene();
  const bad = await run(["priority", ...Array.from({ length: 30 }, () => "12")]);
  assert.equal(bad.err.match(/^line \d+: /gm)?.length, 30);
  const merged = await run(["debounce.key,debounce.wait,n", "k,1h,1", "k,1h,2"]);
  assert.match(merged.err, /^line 3: makes no job of its own/m);
});

Deno.test("--id-prefix resumes an import of the previous release, unless its rows have moved", async () => {
  const { run, payloads, ask } = await scene();
  for (const n of [2, 3]) await ask("POST /job", { id: `day-${n}`, name: "mail", payload: { n } });
  const moved = await run(["n", "1", "2", "3", "4"], "--id-prefix day-");
  assert.match(moved.out, /^0 accepted {2}4 refused/);
  assert.match(moved.err, /^line 4: .*may have moved/m);
  const resumed = await run(["n", "2", "3", "4"], "--id-prefix day-");
  assert.deepEqual([resumed.code, await payloads()], [0, ['{"n":2}', '{"n":3}', '{"n":4}']]);
});

Deno.test("a node of the previous release gets each row once too", async () => {
  const { run, payloads } = await scene({ hasPreview: false });
  await run(["n", "1", "2"]);
  assert.match((await run(["n", "0", "1", "2"])).out, /^1 accepted {2}2 there already/);
  assert.match((await run(["n", "0", "1"], "--again")).out, /^2 accepted/);
  assert.equal((await payloads()).length, 5);
});

Deno.test("the node reads the rows of a new file once, and still tells the known ones apart", async () => {
  const { run, payloads, previewed } = await scene();
  const options = "--text v --batch 2 --skip-imported";
  const header = "v,collect.key,collect.wait";
  const lines = (...rows: string[]) => [header, ...rows];
  assert.match((await run(lines("a", "b", "c", "1.1", "d", "2.5,k,1h"), options)).out, /^6 acc/);
  assert.equal(previewed.length, 2);
  for (const dry of ["--dry-run", ""]) {
    const rows = lines("x", "y", "c", "1.10", "p", "q", "2.50,k,1h", "z");
    const { out, err } = await run(rows, `${options} ${dry}`);
    assert.match(out, /^5 .* {2}2 there already {2}1 refused/, err);
    assert.match(err, /^line 5: .*other values/m);
  }
  assert.equal((await payloads()).length, 11);
});
