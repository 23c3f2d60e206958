import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { textOf } from "../../runtime/files/text.ts";
import { jobsOf } from "./job_file.ts";
import { rowIdOf, RowKeys } from "./row_identity.ts";

async function idsOf(text: string, options = {}): Promise<string[]> {
  const input = { bytes: text.length, pieces: ReadableStream.from([{ text, bytesRead: 0 }]) };
  const [keys, ids] = [new RowKeys(), [] as string[]];
  for await (const { job, content } of jobsOf(input, { ...options, table: () => {} })) {
    if (typeof job !== "string") ids.push(rowIdOf(keys.next(job, content), job["queue"]));
  }
  return ids;
}

Deno.test("a row's id is the same in every release (cli.R2)", async () => {
  assert.deepEqual(await idsOf("name,n,day,paid\na,1.50,2027-03-04,TRUE"), [
    "row-ad8fb26175f6d1f1617fac37",
  ]);
});

Deno.test("a row's id depends on no other row, and on no spelling of its values (cli.R1)", async () => {
  const spellings = [
    ["12.50", "12,5", "1.25E+1"],
    ["1.234", "1,234"],
    ["1234.5", "1.234,50", "1,234.5"],
    ["true", "WAHR"],
    ["2027-03-04", "04.03.2027", "3/4/2027"],
    ["2027-04-03"],
    ["[1, 2]", "[1,2]"],
    ["1067"],
    ["01067"],
    ["Zo\u00eb", "Zoe\u0308"],
  ];
  const all = new Set<string | undefined>();
  for (const cells of spellings) {
    const ids = new Set<string | undefined>();
    for (const cell of cells) {
      for (const others of ["", "\na;word\na;word", "\na;007"]) {
        const decimal = /,\d\d?$/.test(cell) ? "," : ".";
        ids.add((await idsOf(`name;value\na;${cell}${others}`, { decimal }))[0]);
      }
      ids.add((await idsOf(`value;name\n${cell};a`, { texts: ["value"] }))[0]);
    }
    assert.deepEqual([ids.size, ids.has(undefined)], [1, false], cells.join(" "));
    all.add([...ids][0]);
  }
  assert.equal(all.size, spellings.length);
});

Deno.test("rows differ by handler and queue, and equal ones by their count (cli.R1)", async () => {
  const ids = await idsOf("name,queue\na,\nb,\na,mail\na,");
  assert.equal(new Set(ids).size, 4);
  assert.deepEqual(await idsOf('{"queue":"mail","name":"a"}\n{"name":"a"}'), [ids[2], ids[0]]);
});

Deno.test("equal rows are counted together, whether or not they name the default queue", async () => {
  assert.deepEqual(await idsOf("name,queue\na,default\na,"), await idsOf("name\na\na"));
});

Deno.test("the way in which a table was saved changes no row's id (cli.R1)", async () => {
  const table = [
    ["name", "who", "floor", "sum", "note"],
    ["a", "Zo\u00eb", "", "12.50", "two\nlines"],
    ["a", "", "3", "7", 'a "b", c; d'],
    ["a", "Al", "4", "8", ""],
  ];
  const saved = (separator: string, { end = "\n", behind = "", quoted = /[",;\n]/ } = {}) =>
    table.map((cells) =>
      cells.map((cell) => quoted.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell)
        .join(separator) + behind
    ).join("\n").replaceAll("\n", end);
  const plain = saved(",");
  const forms = {
    "UTF-8 with a mark": textOf(Buffer.from(`\ufeff${plain}`)),
    "UTF-16": textOf(Buffer.from(`\ufeff${saved("\t", { end: "\r\n" })}`, "utf16le")),
    "decomposed accents": plain.normalize("NFD"),
    "CR": saved(",", { end: "\r" }),
    "semicolons": saved(";"),
    "bars": saved("|"),
    "a line for the separator": `sep=;\r\n${saved(";", { end: "\r\n" })}`,
    "all in quotes": saved(",", { quoted: /^/ }),
    "tabs, all in quotes": saved("\t", { quoted: /^/ }),
    "empty lines": `${plain}\n\n,,,,\n`,
    "an empty column": saved(",", { behind: "," }),
    "tabs, empty columns": saved("\t", { behind: "\t\t" }),
    "spaces around cells": plain.replace("Al", "\u00a0Al "),
  };
  const ids = await idsOf(plain);
  assert.equal(ids.length, 3);
  const changed = [];
  for (const [form, text] of Object.entries(forms)) {
    if (String(await idsOf(text)) !== String(ids)) changed.push(form);
  }
  assert.deepEqual(changed, []);
});
