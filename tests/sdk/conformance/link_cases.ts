/**
 * LinkCases: a host that has vanished, and a connection that is dead.
 * @module
 */
import assert from "node:assert/strict";
import { newCertificate } from "../../support/certificate.ts";
import { ip } from "../../support/ip_command.ts";
import type { TestNetwork } from "../../support/test_network.ts";
import { Balancer } from "./balancer.ts";
import { isCheck, ok, payloads, submission } from "./failover_cases.ts";
import { Scene, type Stage } from "./scene.ts";

/** Rules for a port, with which connecting fails with EHOSTUNREACH and with ENETUNREACH. */
const NO_WAYS = ["lookup 7", "unreachable"];

/** The client has a machine of its own, on which the way to its first address ends. */
export async function passesVanishedHost(stage: Stage, queue: string, network: TestNetwork) {
  const { through } = await network.add();
  const onMachine = (command: string) => ip(`-n ${through.at(-1)} ${command}`);
  await onMachine("route add unreachable default table 7");
  await using scene = new Scene({ ...stage, command: [...through, ...stage.command] }, queue);
  const start = async () => scene.own(await Balancer.start(scene.nodes, network.gateway));
  for (const noWay of NO_WAYS) {
    const [gone, other] = [await start(), await start()];
    // The client then keeps no connection, whose end would leave it in doubt.
    gone.refuses = (request) => isCheck(request) ? 204 : 404;
    gone.refusalHeaders = { connection: "close", "node-time": String(Date.now()) };
    other.holds = ({ headers }) => void delete (headers as { host?: string }).host;
    const client = scene.client({ urls: [gone.url, other.url] });
    await client.call({ call: "get", id: "none" });
    await onMachine(`rule add ipproto tcp dport ${gone.port} ${noWay}`);
    await ok(client, submission(scene, noWay, { uniqueKey: `${queue} ${noWay}` }));
  }
  assert.deepEqual(await payloads(scene), NO_WAYS);
}

/** A proxy with TLS that offers HTTP/2, but refuses who chooses it. */
async function offeringHttp2(scene: Scene) {
  const { key, cert } = await newCertificate();
  const file = await Deno.makeTempFile();
  await Deno.writeTextFile(file, cert);
  const alpnProtocols = ["h2", "http/1.1"];
  const listener = Deno.listenTls({ hostname: "127.0.0.1", port: 0, key, cert, alpnProtocols });
  const chosen = new Set<string | null>();
  const port = Number(new URL(scene.nodes[0]!).port);
  const serve = async (from: Deno.TlsConn) => {
    const { alpnProtocol } = await from.handshake();
    chosen.add(alpnProtocol);
    if (alpnProtocol === "h2") return from.close();
    const to = await Deno.connect({ hostname: "127.0.0.1", port });
    await Promise.all([from.readable.pipeTo(to.writable), to.readable.pipeTo(from.writable)]);
  };
  const accepting = (async () => {
    for await (const from of listener) serve(from).catch(() => {});
  })();
  scene.own({
    async [Symbol.asyncDispose]() {
      listener.close();
      await Promise.all([accepting, Deno.remove(file)]);
    },
  });
  const env = { NODE_EXTRA_CA_CERTS: file, SSL_CERT_FILE: file };
  return { chosen, settings: { url: `https://127.0.0.1:${listener.addr.port}`, env } };
}

export const LINK_CASES: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  "link: nothing uses HTTP/2, whose dead connection would take the next try too": async (scene) => {
    const { chosen, settings } = await offeringHttp2(scene);
    await scene.worker(settings);
    const client = scene.client(settings);
    const id = await ok(client, submission(scene, "done", { delayMs: undefined }));
    const answers = [];
    for (const call of ["result", "stream"]) answers.push(await client.call({ call, id }));
    assert.ok(!chosen.has("h2"));
    assert.deepEqual(answers.flatMap(Object.keys), ["ok", "ok"]);
  },
};
