/** A connection that sends nothing, or headers that never end, is closed. No other one is. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { serveGateway } from "../../gateway/serve.ts";
import { readKeyPair } from "../../runtime/files/credentials_driver.ts";
import { HEADERS_MS_MAX, LOOK_EVERY_MS } from "../../runtime/http/stalled_headers_driver.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { IS_LINUX } from "../../tools/programs.ts";
import { Authority } from "../support/authority.ts";
import { eventually } from "../support/eventually.ts";

const HALF = "GET / HTTP/1.1\r\nHost: local";
const request = (path: string) => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
const bytes = (text: string) => new TextEncoder().encode(text);
/** Linux tells who has sent last in ticks of up to 10 ms. */
const nextTick = () => new Promise((resume) => setTimeout(resume, 25));

/** Collects what a connection receives. */
class Client {
  text = "";
  isClosed = false;

  constructor(private readonly connection: Deno.Conn) {
    void this.#read().catch(() => {}).then(() => this.isClosed = true);
  }

  async send(text: string, until = ""): Promise<this> {
    this.text = "";
    await nextTick();
    await this.connection.write(bytes(text));
    return await this.receive(until);
  }

  async receive(text: string): Promise<this> {
    await eventually(() => this.text.includes(text) || this.isClosed || undefined, { what: text });
    assert.ok(this.text.includes(text), `closed before "${text}"`);
    return this;
  }

  [Symbol.dispose](): void {
    this.connection.close();
  }

  async #read(): Promise<void> {
    const buffer = new Uint8Array(1_024);
    for (let count; (count = await this.connection.read(buffer)) !== null;) {
      this.text += new TextDecoder().decode(buffer.subarray(0, count));
    }
  }
}

for (const [scheme, host] of [["http", "127.0.0.1"], ["https", "127.0.0.1"], ["http", "0.0.0.0"]]) {
  Deno.test(`${scheme} on ${host}: only connections that owe headers are closed`, {
    ignore: !IS_LINUX,
  }, async () => {
    await using authority = await Authority.create();
    const ca = Deno.readTextFileSync(authority.caFile);
    const tls = scheme === "https" ? readKeyPair(await authority.issue("server")) : undefined;
    const [clock, gate] = [new VirtualClock(), Promise.withResolvers<void>()];
    const fetch = async (asked: Request) => {
      const { pathname } = new URL(asked.url);
      if (pathname === "/poll") await gate.promise;
      if (pathname === "/upload") return new Response(`got ${await asked.text()}`);
      if (pathname !== "/events") return new Response("done");
      return new Response(ReadableStream.from(async function* () {
        yield bytes("first");
        await gate.promise;
        yield bytes("last");
      }()));
    };
    const gateway = { fetch, stop: () => Promise.resolve() };
    const served = serveGateway(gateway, { host: host!, port: 0, tls, clock, onClosed() {} });
    await using stack = new AsyncDisposableStack();
    stack.defer(served.stop);
    stack.defer(gate.resolve);
    const address = { hostname: "127.0.0.1", port: served.port };
    const openTcp = async () => stack.use(new Client(await Deno.connect(address)));
    const open = async () => {
      if (tls === undefined) return await openTcp();
      const connection = await Deno.connectTls({ ...address, caCerts: [ca] });
      await connection.handshake();
      return stack.use(new Client(connection));
    };
    const used = async () => await (await open()).send(request("/"), "done");
    const post = (path: string) =>
      `POST ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3\r\n\r\n`;

    const stalled = {
      "sends nothing": await openTcp(),
      "sends nothing after the handshake": await open(),
      "half a handshake": await (await openTcp()).send(tls ? "\x16\x03\x01" : "GE"),
      "half a header": await (await open()).send(HALF),
      "half a second header": await (await used()).send(HALF),
    };
    const trickling = await (await open()).send(HALF);
    const slow = await (await open()).send(HALF);
    const idle = await used();
    const poll = await (await used()).send(request("/poll"));
    const events = await (await open()).send(request("/events"), "first");
    const upload = await (await open()).send(`${post("/upload")}a`);
    // Its answer has begun, and the client has sent last.
    const duplex = await (await open()).send(`${post("/events")}a`, "first");
    await duplex.send("b");
    const session = connectHttp2(`${scheme}://127.0.0.1:${served.port}`, { ca });
    stack.defer(() => session.destroy());
    const askHttp2 = async () => (await once(session.request().resume(), "response"))[0][":status"];
    assert.equal(await askHttp2(), 200);
    await nextTick();
    session.setLocalWindowSize(1024 * 1024);
    // The server has read all that came before this.
    await used();

    for (let ms = 0; ms < HEADERS_MS_MAX; ms += LOOK_EVERY_MS) {
      clock.advance(LOOK_EVERY_MS);
      await trickling.send("x");
    }
    await slow.send("host\r\n\r\n", "done");
    for (let look = 0; look < 10; look++) clock.advance(LOOK_EVERY_MS);
    for (const [what, client] of Object.entries({ ...stalled, trickling })) {
      await eventually(() => client.isClosed || undefined, { what: `the end of "${what}"` });
    }
    await upload.send("bc", "got abc");
    gate.resolve();
    await poll.receive("done");
    await events.receive("last");
    await duplex.receive("last");
    for (const client of [idle, slow]) await client.send(request("/"), "done");
    assert.equal(await askHttp2(), 200);
  });
}
