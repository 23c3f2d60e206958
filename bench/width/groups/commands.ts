/**
 * Commands: the command line, from the start of its process.
 *
 * @module
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { PAYLOAD } from "../../application/program/cases.ts";
import {
  type App,
  countOf,
  LATER,
  newName,
  output,
  range,
  rising,
  submitAll,
} from "../program/app.ts";
import { type Group, type Row, tenfold } from "../program/row.ts";

const orrery = (app: App, ...args: string[]) =>
  output(app, ["node", `${app.project}/node_modules/orrery/bin/orrery.cjs`, ...args]);

const imports = (format: string, head: readonly string[], lineAt: (at: number) => string): Row => ({
  name: `import, for each of N jobs in ${format}`,
  sizes: tenfold(1_000),
  orrery(app, n) {
    const file = `${app.scratch}/${newName()}.${format}`;
    writeFileSync(file, [...head, ...range(n, lineAt)].join("\n"));
    return rising(() => countOf(app, "scheduled"), n, () => orrery(app, "import", file));
  },
});

export const commands: Group = {
  rows: [
    {
      name: "get",
      sizes: [1],
      async orrery(app) {
        const { id } = await app.client.submit(LATER.name, PAYLOAD, { delay: LATER.delay });
        return async () => {
          assert.ok((await orrery(app, "get", id)).includes(id));
          return 1;
        };
      },
    },
    {
      name: "submit",
      sizes: [1],
      orrery: (app) =>
        rising(() => countOf(app, "completed"), 1, () => orrery(app, "submit", "work", "1")),
    },
    imports("ndjson", [], (at) => JSON.stringify({ ...LATER, payload: { ...PAYLOAD, at } })),
    imports("csv", ["name,delay,text,at"], (at) => `absent,1d,${PAYLOAD.text},${at}`),
    {
      name: "list --json, for each of N jobs",
      sizes: tenfold(500),
      async orrery(app, n) {
        const queue = newName();
        await submitAll(app, n, () => ({ ...LATER, queue }));
        return async () => {
          const text = await orrery(app, "list", "--json", "--queue", queue, "--limit", `${n}`);
          assert.equal(JSON.parse(text).jobs.length, n);
          return n;
        };
      },
    },
  ],
};
