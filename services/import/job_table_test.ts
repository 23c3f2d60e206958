import assert from "node:assert/strict";
import { readJobTable, type TableOptions } from "./job_table.ts";

const HEADER = "name,id,priority,runAt,tags,customer,amount,zip,paid";
const TABLE = [
  HEADER,
  'mail,o-1,3,2027-01-01T09:00:00Z,a b,"Müller, Jürgen",1234.5,01067,true',
  'mail,o-2,5,2027-02-01T09:00:00Z,,"Zoë ""Z""",7,99999,false',
];
const JOBS = [
  {
    name: "mail",
    id: "o-1",
    priority: 3,
    runAt: "2027-01-01T09:00:00Z",
    tags: ["a", "b"],
    payload: { customer: "Müller, Jürgen", amount: 1234.5, zip: "01067", paid: true },
  },
  {
    name: "mail",
    id: "o-2",
    priority: 5,
    runAt: "2027-02-01T09:00:00Z",
    payload: { customer: 'Zoë "Z"', amount: 7, zip: "99999", paid: false },
  },
];

async function jobs(lines: readonly string[] | string, options: TableOptions = {}) {
  const text = typeof lines === "string" ? lines : lines.join("\n");
  const { rows } = await readJobTable(text, options);
  return JSON.parse(JSON.stringify(rows.map(({ job }) => job)));
}

Deno.test("readJobTable() reads a table however a spreadsheet saves it", async () => {
  const [header, first, second] = TABLE as [string, string, string];
  const quoted = (line: string) =>
    line.replace(/"(?:[^"]|"")*"/g, (text) => text.replaceAll(",", "\0"));
  const by = (separator: string) =>
    TABLE.map((line) => quoted(line).replaceAll(",", separator).replaceAll("\0", ","));
  const saved: Record<string, readonly string[] | string> = {
    "as it is": TABLE,
    "Windows": `${TABLE.join("\r\n")}\r\n`,
    "old Mac": TABLE.join("\r"),
    "tabs": by("\t"),
    "semicolons": by(";"),
    "decimal commas": by(";").map((line) => line.replace("1234.5", "1234,5")),
    "thousands with points": by(";").map((line) => line.replace("1234.5", "1.234,5")),
    "thousands with commas": [header, first.replace("1234.5", '"1,234.5"'), second],
    "thousands with spaces": [header, first.replace("1234.5", '"1\u202f234,5"'), second],
    "powers": [header, first.replace("1234.5", "1.2345E+03"), second],
    "the line for Excel": ["sep=;", ...by(";")],
    "a title and empty rows": ["Orders,,,,", ",,,,", "", header, first, ",,,,,,,,", second, " "],
    "titles as words": [header.replace("runAt", "Run at").toUpperCase(), first, second]
      .map((line, at) =>
        at > 0 ? line : line.replace("CUSTOMER,AMOUNT,ZIP,PAID", "customer,amount,zip,paid")
      ),
    "spaces": [header.replaceAll(",", " , "), first.replace("mail,o-1", " mail , o-1 "), second],
    "truth in capitals": TABLE.map((line) =>
      line.replace(/true|false/, (word) => word.toUpperCase())
    ),
    "truth in German": TABLE.map((line) =>
      line.replace(/true$/, "WAHR").replace(/false$/, "FALSCH")
    ),
    "empty columns": TABLE.map((line) => `${line},,`),
  };
  for (const [how, text] of Object.entries(saved)) assert.deepEqual(await jobs(text), JOBS, how);
});

Deno.test("readJobTable() gives all jobs one name, and what the column name holds to the payload", async () => {
  const text = "name;payload.to.city;retry.attempts;constructor\nAnn;Ulm;3;x\n";
  assert.deepEqual(await jobs(text, { name: "greet" }), [{
    name: "greet",
    payload: { name: "Ann", to: { city: "Ulm" }, constructor: "x" },
    retry: { attempts: 3 },
  }]);
  assert.deepEqual(await jobs("sep=;\nCustomer\nAnn", { name: "greet" }), [
    { name: "greet", payload: { Customer: "Ann" } },
  ]);
});

Deno.test("readJobTable() takes a column of words for text, also where one is a sum of money", async () => {
  const found = await jobs("name,note\na,10%\na,good customer\na,pays late");
  assert.deepEqual(found[0], { name: "a", payload: { note: "10%" } });
});

Deno.test("readJobTable() keeps digits, and takes a payload as JSON or as a text", async () => {
  const long = "name,n,code\na,12345678901234567890,0049\na,-1,7";
  assert.equal(
    JSON.stringify((await readJobTable(long, {})).rows[0]?.job),
    '{"name":"a","payload":{"n":12345678901234567890,"code":"0049"}}',
  );
  assert.deepEqual(await jobs('name,payload\na,"{""n"":1}"\na,oops'), [
    { name: "a", payload: { n: 1 } },
    "payload is not JSON: Unexpected token 'o', \"oops\" is not valid JSON",
  ]);
  assert.deepEqual(await jobs("name,version\na,1.10", { texts: ["version"] }), [
    { name: "a", payload: { version: "1.10" } },
  ]);
});

Deno.test("readJobTable() reads clock times by the zone that is said", async () => {
  const at = async (time: string, timezone?: string) =>
    (await jobs(`name;runAt\na;${time}`, { timezone }))[0];
  const job = { name: "a", runAt: "2027-07-01T07:30:00.000Z" };
  for (const time of ["2027-07-01 09:30", "01.07.2027 09:30", "1.7.2027 09:30:00"]) {
    assert.deepEqual(await at(time, "Europe/Berlin"), job, time);
    assert.match(await at(time), /without a time zone: specify one, as in --timezone/);
  }
  assert.match(await at("2027-10-31 02:30", "Europe/Berlin"), /daylight saving repeats that time/);
  assert.match(await at("2027-03-28 02:30", "Europe/Berlin"), /daylight saving skips that time/);
  await assert.rejects(
    at("2027-07-01 09:30", "BST"),
    /"BST" is an abbreviation for several time zones/,
  );
  const [first] = await jobs("name;runAt\na;07/01/2027 09:30\na;07/31/2027 09:30", {
    timezone: "Europe/Berlin",
  });
  assert.deepEqual(first, job);
});

Deno.test("readJobTable() warns of what only the separator tells, and leaves out a row of sums", async () => {
  const guessed = await readJobTable("name,n\na,1.234\na,12.500", {});
  assert.deepEqual(guessed.warnings, [
    "line 2: 1.234 is read as a decimal number: use --decimal comma if the point separates " +
    "thousands",
  ]);
  const proved = await readJobTable("name,n,m\na,1.234,1.234.567", {});
  assert.deepEqual(proved.warnings, []);
  assert.deepEqual({ ...proved.rows[0]?.job as object }, {
    name: "a",
    payload: Object.assign(Object.create(null), { n: 1234, m: 1234567 }),
  });
  const sums = await readJobTable("customer,city,n\nAnn,Ulm,1\nBob,Bonn,2\nSumme:,,3", {
    name: "a",
  });
  assert.equal(sums.rows.length, 2);
  assert.match(sums.warnings.join(), /^line 4 is skipped: it begins with Summe/);
});

Deno.test("readJobTable() stops at what could mean two things, and says where and what settles it", async () => {
  const cases: [string, RegExp][] = [
    [
      "name;n\na;1.234\na;2.500",
      /^line 2: 1\.234 could have a thousands separator or a decimal separator: use --decimal/,
    ],
    ["name;n\na;12,5\na;12.5", /^12\.5 \(line 3\) has a decimal point and 12,5 \(line 2\)/],
    ["name,queue,Queue\na,b,c", /^the columns queue and Queue both map to queue/],
    ["name,payload,quue\na,1,2", /^the column quue is not a job field: did you mean queue\?/],
    ["customer,n\na,1", /^is neither JSON nor a table of jobs: .*--name/],
  ];
  for (const [text, message] of cases) {
    await assert.rejects(readJobTable(text, {}), { name: "FileError", message }, text);
  }
  assert.deepEqual(await jobs("name;n\na;1.234", { decimal: "," }), [{
    name: "a",
    payload: { n: 1234 },
  }]);
  assert.deepEqual(await jobs("name,n\na,1.234"), [{ name: "a", payload: { n: 1.234 } }]);
});

Deno.test("readJobTable() refuses a bad row alone, which then says nothing of its columns (cli.T1)", async () => {
  const cases: [string, RegExp][] = [
    ["a,ca. 3,x", /^n is "ca. 3", .*--text "n"/],
    ["a,n/a,x", /^n is "n\/a"/],
    ["a,$1.50,x", /^n is "\$1.50"/],
    ["a,#N/A,x", /^n is #N\/A: its formula failed/],
    ["a,1,#N/A", /^note is #N\/A: its formula failed/],
    ["a,007,x,y", /^"y" is in column 4, which has no title/],
    ["a,1,5,", /^has more cells than the header/],
    ['a,1,5" disk', /^has a quote in the middle of a cell:/],
    ['a,1,"Big" Joe', /^has a quote in the middle of a cell:/],
  ];
  const good = { name: "a", payload: { n: 1, note: "x\ny" } };
  for (const [row, why] of cases) {
    const text = ["name,n,note", 'a,1,"x\ny"', row, 'a,1,"x\ny"'].join("\n");
    const [first, bad, last] = await jobs(text);
    assert.deepEqual([first, last], [good, good], row);
    assert.match(bad, why);
    assert.deepEqual((await readJobTable(text, {})).rows.map(({ line }) => line), [2, 4, 5]);
  }
});

Deno.test("readJobTable() takes nothing behind a quote that stays open, and says where it opens", async () => {
  for (const rest of ["a,3\na,4\n", 'a,"3"\na,4']) {
    const { rows } = await readJobTable(`name,n\na,1\n\na,"2\n${rest}`, {});
    assert.deepEqual(rows.map(({ line }) => line), [2, 4]);
    assert.match(
      String(rows[1]?.job),
      /^has a quote that isn't closed.*lines 4 to 6 can't be read/,
    );
  }
});

Deno.test("readJobTable() doesn't take a row with unquoted separators for the header", async () => {
  await assert.rejects(
    jobs("who\nAnn\nCy, Jr.\nDi\nEd", { name: "a" }),
    /line 3 has more cells than the rows around it/,
  );
  assert.deepEqual(await jobs("x;y\n1,5;2,5\n3,5;4,5", { name: "a" }), [
    { name: "a", payload: { x: 1.5, y: 2.5 } },
    { name: "a", payload: { x: 3.5, y: 4.5 } },
  ]);
  assert.equal((await jobs("Title\nwho,n\nDi,1\nEd", { name: "a" })).length, 2);
});

Deno.test("readJobTable() refuses rows that are no job", async () => {
  const [, shortened, sum] = await jobs("name,n\na,1\na,1.23457E+15\nTotal,3");
  assert.match(shortened, /^n is 1\.23457E\+15, which has lost its last digits/);
  assert.match(sum, /^begins with Total and looks like a totals row: delete it, or move it up/);
  const odd = ["high", "1,2,3", "1.x", "1,5E+3", "1.5E+3.5"];
  const text = `name;priority\n${odd.map((cell) => `a;${cell}`).join("\n")}\na;05`;
  const found = await jobs(text, { decimal: "." });
  assert.deepEqual(found.pop(), { name: "a", priority: 5 });
  for (const problem of found) assert.match(problem, /^priority is ".*", which is not a number/);
});

Deno.test("a table's columns can be every field of a job, and are left out beside a whole payload", async () => {
  const { columns, rows } = await readJobTable("name,RETRY.ATTEMPTS,payload,Remarks\na,5,1,x", {});
  assert.deepEqual(columns.at(-1), { column: "Remarks", field: "-", type: "left out" });
  assert.equal(JSON.stringify(rows[0]?.job), '{"name":"a","retry":{"attempts":5},"payload":1}');
});

Deno.test("readJobTable() reads the columns of collect as that option", async () => {
  assert.deepEqual(await jobs(["name,Collect.Key,collect.size", "mail,k,7"]), [
    { name: "mail", collect: { key: "k", size: 7 } },
  ]);
});

Deno.test("readJobTable() refuses a column beside the payload that resembles one of collect", async () => {
  await assert.rejects(
    jobs("name,payload,collect_key\nmail,1,k"),
    /did you mean collect.key/,
  );
});
