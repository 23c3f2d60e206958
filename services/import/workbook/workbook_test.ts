/**
 * The workbooks in testing/ were written by other programs: openpyxl, XlsxWriter, xlwt, odfpy and msoffcrypto.
 * Those named xml_… were written as XML.
 * @module
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { readFile } from "../../../gateway/files/read_file.ts";
import { setup } from "../../../gateway/testing/setup.ts";
import { execute } from "../../../cli/execute.ts";
import { PROCESS_WORLD } from "../../../cli/process_world.ts";
import { fakeWorld } from "../../../cli/testing/fake_world.ts";

const CSV = `name,Customer,Email,Amount,Zip,Order,Paid,Run at,Due,Opens
bill,"Müller, Jürgen",jm@example.com,1234.5,01067,123456789012345,TRUE,2027-02-01 09:00,2027-03-04,08:30
bill,"Zoë ""Z""",zoe@example.com,0.3,99999,7,FALSE,2027-07-13 17:45:10,2027-12-31,14:05
bill,Ann,,1.234,00501,8,TRUE,2027-02-02,,`;

const pathOf = (name: string) => `${import.meta.dirname}/testing/${name}`;
const sample = (name: string) => Buffer.from(Deno.readFileSync(pathOf(name)));

/** As the dashboard gets it. */
async function read(file: Buffer, options = {}) {
  const content = file.toString("base64");
  const outcome = await readFile({ kind: "jobs", content, timezone: "Europe/Berlin", ...options });
  if ("problem" in outcome) return outcome;
  const { jobs, ...rest } = JSON.parse(outcome.json);
  return { ...rest, jobs: jobs.map(({ job }: { job: unknown }) => job) };
}

Deno.test("a workbook gives the jobs of its CSV, and warns of what one may not expect", async () => {
  const { jobs } = await read(Buffer.from(CSV));
  assert.equal(jobs.length, 3);
  // A title, empty, hidden and merged rows, a formula, a row of sums, a chart sheet and a sheet of notes.
  const saved = await read(sample("xlsxwriter.xlsx"));
  assert.deepEqual([saved.jobs, saved.errors, saved.sheets], [jobs, [], ["Notes", "Orders"]]);
  assert.match(
    saved.warnings.join("\n"),
    /^only the sheet "Orders".*\nhidden .*\(line 6\).*\ncells that are merged .*\(line 7\)\nline 9 is skipped/,
  );
  assert.deepEqual((await read(sample("openpyxl_1904.xlsx"))).jobs, jobs);
  assert.deepEqual((await read(sample("openpyxl_1904.xlsx"), { decimal: "," })).jobs, jobs);
});

Deno.test("a workbook's sheet can be chosen, and its columns renamed or left out", async () => {
  const file = sample("openpyxl_problems.xlsx");
  const fields = { Task: "name", Email: "payload.email" };
  assert.deepEqual((await read(file, { sheet: "renamed", fields })).jobs, [
    { name: "a", payload: { email: "a@example.com", n: 1.5 } },
    { name: "b", payload: { email: "b@example.com", n: 2.5 } },
  ]);
  const without = await read(file, { sheet: "Failed", fields: { id: "-" } });
  assert.deepEqual(without.jobs, [{ name: "a" }]);
});

Deno.test("a date that a workbook stores as ISO text keeps its offset", async () => {
  assert.deepEqual((await read(sample("xml_iso_date.xlsx"))).jobs, [
    { name: "bill", payload: { value: "2030-02-01T09:00:00+02:00" } },
  ]);
});

Deno.test("a workbook or a row that can't be read reliably is refused with the cause", async () => {
  const cases: [string, RegExp, object?][] = [
    ["openpyxl_problems.xlsx", /^has the sheets "Uncalculated", .*: choose one with --sheet$/],
    ["openpyxl_problems.xlsx", /^has no data in a sheet named "May", only in/, { sheet: "May" }],
    ["openpyxl_problems.xlsx", /^line 2: n is a formula that was never/, { sheet: "Uncalculated" }],
    ["openpyxl_problems.xlsx", /^line 2: id is #N\/A: its formula failed/, { sheet: "Failed" }],
    ["openpyxl_problems.xlsx", /^line 2: card has more than 15 digits/, { sheet: "Long" }],
    ["openpyxl_problems.xlsx", /^line 1: the titles take several rows/, { sheet: "Header" }],
    ["openpyxl_problems.xlsx", /no row has a column called name/, { sheet: "Renamed" }],
    ["xlsxwriter_uncalculated.xlsx", /^line 2: n is a formula that was never calculated/],
    ["xml_failed_formula.xlsx", /^line 2: value is #SPILL!: its formula failed/],
    ["xml_shared_formula.xlsx", /^line 2: value is a formula that was never calculated/],
    ["old.xls", /^is an old Excel workbook \(\.xls\)/],
    ["other.ods", /^is an OpenDocument file \(\.ods\)/],
    ["password.xlsx", /^is protected by a password/],
  ];
  for (const [name, problem, options] of cases) {
    const { problem: ofFile, errors: [ofRow] = [] } = await read(sample(name), options);
    assert.match(ofFile ?? `line ${ofRow.line}: ${ofRow.why}`, problem);
  }
  assert.match((await read(sample("xlsxwriter.xlsx").subarray(0, 3_000))).problem, /incomplete/);
  assert.match((await read(Buffer.from("<html><table>"), { name: "a" })).problem, /XML or HTML/);
});

Deno.test("a workbook is not unpacked beyond its limit, whatever size it states", async () => {
  const stating = async (bytes: number) => {
    const file = sample("xlsxwriter.xlsx");
    // The size is 22 bytes before the name in the archive's directory.
    file.writeUInt32LE(bytes, file.lastIndexOf("xl/worksheets/sheet2.xml") - 22);
    return (await read(file)).problem;
  };
  assert.match(await stating(3e9), /^unpacks to 2862 MiB, more than the 32 MiB/);
  assert.match(await stating(100), /damaged .*exceeds limit of 100 bytes/);
  assert.match(await stating(0), /^is a damaged/);
});

Deno.test("import submits the jobs of a workbook's sheet", async () => {
  const { gateway, ask } = setup();
  const { world } = fakeWorld({
    openFile: PROCESS_WORLD.openFile,
    fetch: async (input, init) => await gateway.fetch(new Request(input, init)),
  });
  const options = "--sheet Orders --timezone UTC --id-prefix o- --column Email=payload.email";
  const command = ["import", pathOf("xlsxwriter.xlsx"), ...options.split(" ")];
  assert.equal(await execute(command, world, { version: "1" }), 0);
  const { runAt, payload } = (await ask("GET /job/o-4")).json;
  const { email, Zip } = payload as Record<string, unknown>;
  assert.deepEqual([runAt, email, Zip], ["2027-02-01T09:00:00.000Z", "jm@example.com", "01067"]);
});
