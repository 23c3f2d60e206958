/** A handler of the folder holds its job, and a person with a key completes it from the command line. */
import assert from "node:assert/strict";
import { runCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const PAY = `export default {
  name: "pay",
  retry: { attempts: 1, exhausted: "hold" },
  run() { throw new Error("no answer"); },
};`;

async function makeKey(name: string, scopes: string, namespace: string) {
  const options = ["--name", name, "--scopes", scopes, "--namespaces", namespace];
  const { out } = await runCli("key", "create", "--json", ...options);
  return JSON.parse(out) as { key: string; entry: object };
}

Deno.test("only a key that may write in its namespace completes a held job, and is named", async () => {
  const ann = await makeKey("ann", "read,write", "red");
  const reader = await makeKey("reader", "read,work", "red");
  const stranger = await makeKey("stranger", "read,write", "blue");
  const keys = [ann, reader, stranger].map(({ entry }) => entry);
  await using workspace = await Workspace.create({
    config: { security: { keys, audit: "file:audit.log" } },
  });
  await workspace.writeHandler("pay", PAY);
  const { node } = await workspace.serve();
  const as = ({ key }: typeof ann, ...args: string[]) =>
    runCli(...args, "--key", key, "--url", node.url);
  const job = async () => JSON.parse((await as(ann, "get", "one", "--json")).out);
  await as(ann, "submit", "pay", "--id", "one", "--queue", "red");
  await eventually(async () => (await job()).heldSince ?? undefined, { what: "the hold" });

  const complete = ["complete", "one", "--result", '{"s3cret":9007199254740993}'];
  assert.match((await as(reader, ...complete)).err, /403 .*scope write/);
  assert.match((await as(stranger, ...complete)).err, /404 .*there is no job one/);
  assert.match((await as(ann, ...complete)).out, /^one +completed/);
  assert.match((await as(ann, "get", "one")).out, /9007199254740993/);
  assert.equal((await job()).completedBy, "ann");

  await node.end();
  const audit = await workspace.ledger("audit.log");
  assert.deepEqual(
    audit.map((line) => JSON.parse(line)).filter(({ action }) => action === "completeJob")
      .map(({ who, status }) => [who, status]),
    [["reader", 403], ["stranger", 404], ["ann", 200]],
  );
  assert.doesNotMatch(audit.join(), /s3cret/);
});
