/** Idle connections have TCP's keepalives. Where Deno allows none, the error of a long wait says so. */
import assert from "node:assert/strict";
import { SILENT_MS } from "../../executor/silent_fetches.ts";
import { serveGateway } from "../../gateway/serve.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { readKeyPair } from "../../runtime/files/credentials_driver.ts";
import { performExchange } from "../../runtime/http/http_request.ts";
import { PROBE_EVERY_MS } from "../../runtime/http/keep_alive_driver.ts";
import { tempFolder } from "../deploy/shipped.ts";
import { Authority } from "../support/authority.ts";
import { eventually } from "../support/eventually.ts";
import { withExecutor } from "../support/executor_harness.ts";
import { IS_LINUX } from "../../tools/programs.ts";

const ignore = !IS_LINUX;
const [ESTABLISHED, KEEPALIVE_TIMER] = ["01", "02"];

/** Waits until a connection to `port` has, at that end, a probe that is due within the usual time. */
function untilProbed(end: "client" | "server", port: number): Promise<true> {
  const ofPort = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  const isProbed = (line: string) => {
    const [, local, remote, state, , timer = ""] = line.trim().split(/ +/);
    const [kind, centiseconds = ""] = timer.split(":");
    return (end === "server" ? local : remote)?.endsWith(ofPort) && state === ESTABLISHED &&
      kind === KEEPALIVE_TIMER && 10 * parseInt(centiseconds, 16) <= PROBE_EVERY_MS;
  };
  return eventually(
    () => Deno.readTextFileSync("/proc/net/tcp").split("\n").some(isProbed) || undefined,
    { what: `keepalives at the ${end} of port ${port}` },
  );
}

async function pairOf(authority: Authority) {
  return readKeyPair(await authority.issue("server"));
}

/** A server that never answers. */
function silentServer(tls?: Deno.TlsCertifiedKeyPem) {
  const over = Promise.withResolvers<void>();
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {}, ...tls },
    () => over.promise.then(() => new Response()),
  );
  const { port } = server.addr;
  return { port, [Symbol.asyncDispose]: () => (over.resolve(), server.shutdown()) };
}

Deno.test(
  "the connection of an http job, a webhook or an alert is kept alive",
  { ignore },
  async () => {
    await using authority = await Authority.create();
    const [ca, pair] = [Deno.readTextFileSync(authority.caFile), await pairOf(authority)];
    for (const way of ["http", "https", "proxy"]) {
      await using server = silentServer(way === "https" ? pair : undefined);
      const address = `127.0.0.1:${server.port}`;
      const stop = new AbortController();
      const url = new URL(way === "proxy" ? "https://127.0.0.1:1" : `${way}://${address}`);
      const exchange = performExchange({ url, method: "POST", headers: {}, body: "" }, {
        allows: () => true,
        signal: stop.signal,
        bodyBytesMax: 1,
        ca,
        egress: { useProxy: true, proxyChecksTargets: false },
        env: way === "proxy" ? { HTTPS_PROXY: `http://${address}` } : {},
      });
      await untilProbed("client", server.port);
      stop.abort();
      await assert.rejects(exchange, { name: "AbortError" });
    }
  },
);

Deno.test(
  "the gateway probes idle connections, also after a new certificate",
  { ignore },
  async () => {
    await using authority = await Authority.create();
    const tls = await pairOf(authority);
    const gateway = { fetch: () => new Response(), stop: () => Promise.resolve() };
    // Another server of the process comes first.
    await using _other = silentServer();
    const served = serveGateway(gateway, {
      clock: systemClock,
      host: "127.0.0.1",
      port: 0,
      tls,
      onClosed() {},
    });
    await using _ = { [Symbol.asyncDispose]: served.stop };
    for (const isRenewed of [false, true]) {
      if (isRenewed) await served.renew(tls);
      using _client = await Deno.connect({ hostname: "127.0.0.1", port: served.port });
      await untilProbed("server", served.port);
    }
  },
);

Deno.test("a time-out after a long wait of fetch names the firewall, in a sandbox and inline", async () => {
  await using server = silentServer();
  await using folder = await tempFolder();
  const run = `async run(ctx, { way, ms }) {
    if (way === "no fetch") await new Promise((end) => ctx.signal.addEventListener("abort", end));
    const signal = { "own signal": AbortSignal.timeout(ms), "ctx.signal": ctx.signal }[way];
    await fetch("http://127.0.0.1:${server.port}", { method: "POST", body: "x", signal });
  }`;
  const options = { sandboxed: "permissions: { net: true }", inline: 'isolation: "inline"' };
  for (const [name, option] of Object.entries(options)) {
    const text = `export default { name: "${name}", grace: "1s", ${option}, ${run} };`;
    await Deno.writeTextFile(`${folder.path}/${name}.ts`, text);
  }
  // Any delay before the handler calls `fetch` is part of the attempt's time.
  const ms = SILENT_MS + 10_000;
  await withExecutor({ handlersDir: folder.path }, async ({ run }) => {
    await Promise.all(
      Object.keys(options).flatMap((name) =>
        ["own signal", "ctx.signal", "no signal", "no fetch"].map(async (way) => {
          const isOwn = way === "own signal";
          const outcome = await run(name, { way, ms }, isOwn ? {} : { timeoutMs: ms });
          const told = `${name}, ${way}: ${JSON.stringify(outcome)}`;
          assert.equal(outcome.kind, isOwn ? "error" : "timeout", told);
          const { message } = (outcome as { error: { message: string } }).error;
          assert.equal(message.includes("firewall or NAT"), way !== "no fetch", told);
        })
      ),
    );
  });
});
