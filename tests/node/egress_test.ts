/**
 * Outgoing requests through proxies. All proxies and targets are on loopback.
 * @module
 */
import assert from "node:assert/strict";
import { type ExchangeRules, performExchange } from "../../runtime/http/http_request.ts";
import { Authority } from "../support/authority.ts";
import { Client } from "../support/client.ts";
import { EgressProxy } from "../support/egress_proxy.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";
import { freePort } from "../../bench/harness/redis.ts";
import { isInstalled } from "../../tools/programs.ts";

const ON = { useProxy: true, proxyChecksTargets: false };
const BY_NAME = { useProxy: true, proxyChecksTargets: true };

/** A server that answers with the request's host and body, and with any proxy password that it got. */
function startTarget(tls = {}) {
  return Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {}, ...tls }, async (request) => {
    const password = request.headers.get("proxy-authorization") ?? "";
    return new Response(`${new URL(request.url).hostname} ${await request.text()}${password}`);
  });
}

async function send(url: string, rules: Partial<ExchangeRules>): Promise<string> {
  const { body } = await performExchange(
    { url: new URL(url), method: "DELETE", headers: {}, body: "é" },
    { allows: () => true, bodyBytesMax: 1_000, signal: new AbortController().signal, ...rules },
  );
  return new TextDecoder().decode(body);
}

Deno.test("a proxy gets checked addresses, or names if it checks them itself", {
  ignore: !isInstalled("openssl"),
}, async () => {
  await using authority = await Authority.create();
  const files = await authority.issue("both", { names: "DNS:localhost,IP:127.0.0.1" });
  const read = Deno.readTextFileSync;
  const [tls, ca] = [
    { cert: read(files.certFile), key: read(files.keyFile) },
    read(authority.caFile),
  ];
  await using plain = startTarget();
  await using secure = startTarget(tls);
  const [http, https] = [plain.addr.port, secure.addr.port];
  for (const proxyTls of [undefined, tls]) {
    using proxy = await EgressProxy.start(proxyTls);
    const env = { ALL_PROXY: proxy.url };
    for (const url of [`http://localhost:${http}/`, `https://localhost:${https}/`]) {
      for (const egress of [ON, BY_NAME, undefined]) {
        assert.equal(await send(url, { egress, env, ca }), "localhost é");
      }
      await send(url, { egress: ON, env: { ...env, NO_PROXY: "localhost" }, ca });
      for (const egress of [ON, BY_NAME]) {
        for (const target of [url, url.replace("localhost", "127.0.0.1")]) {
          const refused = send(target, { egress, env, ca, allows: () => false });
          await assert.rejects(refused, { name: "AddressRefusedError" });
        }
      }
    }
    assert.deepEqual(proxy.asked, [
      `CONNECT 127.0.0.1:${http}`,
      `DELETE http://localhost:${http}/`,
      `CONNECT 127.0.0.1:${https}`,
      `CONNECT localhost:${https}`,
    ]);
    // The proxy sends every name to loopback: the certificate is still checked against the target's.
    const other = send(`https://other.test:${https}/`, { egress: BY_NAME, env, ca });
    await assert.rejects(other, /altnames|not valid for name/i);
  }
});

Deno.test("a proxy's failures name the proxy, never its password, and can be aborted", async () => {
  using proxy = await EgressProxy.start();
  const closed = `127.0.0.1:${freePort()}`;
  const cases = [
    [
      proxy.url.replace("ann:", "ann:wrong"),
      /answered 407: check the user and password in HTTP_PROXY/,
    ],
    [`http://ann:wrong@${closed}`, /the proxy 127.0.0.1:\d+ \(HTTP_PROXY\) can't be reached/],
  ] as const;
  for (const [HTTP_PROXY, wanted] of cases) {
    for (const egress of [ON, BY_NAME]) {
      const error = await send(`http://${closed}/`, { egress, env: { HTTP_PROXY } }).catch((e) =>
        e
      );
      assert.match(error.message, wanted);
      assert.doesNotMatch(Deno.inspect(error), /wrong/);
    }
  }
  const unreached = send(`http://${closed}/`, { egress: ON, env: { HTTP_PROXY: proxy.url } });
  await assert.rejects(unreached, /answered 502 to CONNECT 127.0.0.1/);

  using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const stop = new AbortController();
  const env = { HTTP_PROXY: `127.0.0.1:${silent.addr.port}` };
  const waiting = send(`http://${closed}/`, { egress: ON, env, signal: stop.signal });
  using connection = await silent.accept();
  await connection.read(new Uint8Array(100));
  stop.abort(new Error("too late"));
  await assert.rejects(waiting, /too late/);
});

Deno.test("a node sends jobs, webhooks and alerts through its proxy, and no variable turns the check off", async () => {
  using proxy = await EgressProxy.start();
  await using hook = startTarget();
  await using alerts = startTarget();
  const urlOf = ({ addr }: typeof hook) => `http://localhost:${addr.port}/`;
  const config = {
    egress: { useProxy: true },
    webhooks: { allowPrivate: true },
    alerts: { channels: { ops: { type: "webhook", url: urlOf(alerts), allowPrivate: true } } },
  };
  await using workspace = await Workspace.create({ config });
  const variables = {
    HTTP_PROXY: proxy.url,
    HTTPS_PROXY: proxy.url,
    NO_PROXY: "",
    DENO_NO_UPDATE_CHECK: "1",
  };
  const node = await workspace.start({ env: { ...variables, NODE_USE_ENV_PROXY: "1" } });
  const client = new Client(() => node.url);
  await client.send("/webhook", { json: { id: "w", url: urlOf(hook), states: ["failed"] } });
  await client.send("/alerts/test", { json: { channel: "ops" } });
  // A test alert fires and is resolved, so it is sent twice.
  const asked = () => [...new Set(proxy.asked)];
  assert.deepEqual(asked(), [`CONNECT 127.0.0.1:${alerts.addr.port}`]);

  const url = `https://localhost:${freePort()}/`;
  const { id } = await client.submit({ name: "http", payload: { url } });
  assert.equal((await client.finish(id)).error?.name, "AddressRefusedError");
  await eventually(() => asked()[1], { what: "the webhook's request" });
  assert.deepEqual(asked().slice(1), [`CONNECT 127.0.0.1:${hook.addr.port}`]);
  assert.doesNotMatch(node.texts.join(), /p%40ss|p@ss/);
});
