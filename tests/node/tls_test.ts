/** A node with HTTPS, whose certificate and secrets are replaced as Kubernetes does it: by swapping a link. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { isInstalled } from "../../tools/programs.ts";
import { Authority } from "../support/authority.ts";
import { runCli } from "../support/cli.ts";
import { Workspace } from "../support/workspace.ts";

const READER = `import { readFile } from "node:fs/promises";
export default { name: "reader", permissions: { read: ["token"] }, run: () => readFile("token", "utf8") };`;

Deno.test(
  "a node serves HTTPS, and follows its files",
  { ignore: !isInstalled("openssl") },
  async () => {
    await using first = await Authority.create();
    await using second = await Authority.create();
    await using workspace = await Workspace.create({
      config: { node: { tls: { certFile: "mounted/node.pem", keyFile: "mounted/node.key" } } },
    });
    await workspace.writeHandler("reader", READER);
    await Deno.symlink("mounted/token", workspace.path("token"));
    const mount = async (authority: Authority, token: string) => {
      await authority.issue("node");
      await Deno.writeTextFile(`${authority.dir}/token`, token);
      await Deno.symlink(authority.dir, workspace.path("next"));
      await Deno.rename(workspace.path("next"), workspace.path("mounted"));
    };
    await mount(first, "one");
    const node = await workspace.start();
    assert.match(node.url, /^https:/);
    const { err } = await runCli("nodes", "--url", node.url.replace("//", "//a:hunter2@"));
    assert.match(err, /certificate.*\nNo trusted authority signed .*: set DENO_CERT to/);
    assert.doesNotMatch(err, /hunter2/);
    const distrusting = createClient({ url: node.url, attempts: 1 });
    await assert.rejects(distrusting.submit("reader", null), /UnknownIssuer.*NODE_EXTRA_CA_CERTS/);
    using stack = new DisposableStack();
    const trusting = ({ caFile }: Authority, http2 = true) => {
      const caCerts = [Deno.readTextFileSync(caFile)];
      const client = stack.use(Deno.createHttpClient({ caCerts, http2 }));
      return ((url, init) => fetch(url, { ...init, client })) as typeof fetch;
    };
    const readToken = async (fetch: typeof globalThis.fetch) =>
      await (await createClient({ url: node.url, fetch }).submit("reader", null)).result();
    const logged = (what: string) => node.line(({ event }) => event === what, { what });
    const streams = await Promise.all(
      [true, false].map((http2) => trusting(first, http2)(`${node.url}/events`)),
    );

    await Deno.copyFile(`${first.dir}/ca.key`, `${first.dir}/node.key`);
    assert.match(String((await logged("tls.unusable")).message), /is not the key of/);
    assert.equal(await readToken(trusting(first, false)), "one");

    await mount(second, "two");
    await logged("tls.renewed");
    assert.equal(await readToken(trusting(second)), "two");
    await assert.rejects(trusting(first)(`${node.url}/healthz`));

    const texts = Promise.all(streams.map((stream) => stream.text()));
    assert.equal((await node.end()).code, 0);
    for (const text of await texts) assert.equal(text.match(/"completed"/g)?.length, 2, text);
  },
);
