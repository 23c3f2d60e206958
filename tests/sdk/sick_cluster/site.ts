/**
 * Site: the healthy nodes a and b, and the node c, whose links to the store and to its workers go through proxies.
 * @module
 */
import { ClusterRig, type RigNode } from "../../support/cluster_rig.ts";
import { hashOfKey } from "../../../services/keys/key_ring.ts";
import { examine } from "../../../node/doctor/examine.ts";
import { runCli } from "../../support/cli.ts";
import { pause } from "../../support/eventually.ts";
import { Receiver } from "../../support/receiver.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { Balancer } from "../conformance/balancer.ts";
import { KEYS } from "../conformance/scene.ts";

export type Store = AsyncDisposable & { readonly url: string; readonly port: number };
export type Site = Awaited<ReturnType<typeof startSite>>;

const keys = [
  { name: "user", sha256: hashOfKey(KEYS.user), scopes: ["read", "write", "admin"] },
  { name: "worker", sha256: hashOfKey(KEYS.worker), scopes: ["work"] },
];
const portOf = (url: string) => Number(new URL(url).port);
const urlOf = ({ port }: TcpProxy) => `http://127.0.0.1:${port}`;

/** `source`: another version of the nodes. Everything ends with `owned`. */
export async function startSite(owned: AsyncDisposableStack, store: Store, source?: string) {
  const receiver = owned.use(Receiver.start());
  const storeLink = owned.use(new TcpProxy(() => store.port));
  const alerts = {
    channels: { ops: { type: "webhook", url: receiver.url, allowPrivate: true } },
    rules: [{ on: ["node.lost"], channels: ["ops"], group: 500, throttle: "1s" }],
  };
  const rig = owned.use(
    await ClusterRig.on(store, ["a", "b", "c"], {
      key: KEYS.user,
      inline: ["drill"],
      config: { security: { keys }, alerts },
      excludeWhenSlow: true,
      sourceOf: () => source,
      storeOf: (name) =>
        name === "c" ? store.url.replace(`:${store.port}`, `:${storeLink.port}`) : store.url,
    }),
  );
  await rig.untilBalanced();
  const [a, b, c] = rig.nodes as [RigNode, RigNode, RigNode];
  const workerLink = owned.use(new TcpProxy(() => portOf(c.process.url)));
  const backends = [b.process.url, urlOf(workerLink)];
  followReadiness(owned, backends);
  const requests = owned.use(await Balancer.start(backends));
  requests.streams = true;
  const spread = { isOn: false, turn: 0 };
  const connections = owned.use(
    new TcpProxy(() => portOf(backends.at(spread.isOn ? spread.turn++ % backends.length : -1)!)),
  );
  return {
    rig,
    a,
    c,
    storeLink,
    workerLink,
    /** Of the two load balancers in front of b and c. */
    urls: { requests: requests.url, connections: urlOf(connections) },
    /** Until then, all connections lead to c. */
    spreadConnections: () => void (spread.isOn = true),
    /** What `orrery nodes`, the doctor and the alerts say. */
    async told(): Promise<string[]> {
      const args = ["--store", store.url, "--http", "127.0.0.1:0"];
      const findings = await Array.fromAsync(examine({ args, env: {}, readFile: () => undefined }));
      return [
        (await runCli("nodes", "--url", a.process.url, "--key", KEYS.user)).out,
        findings.filter(({ subject }) => subject === "nodes").map(({ message }) => message).join(
          "\n",
        ),
        receiver.requests.map(({ body }) =>
          (body["data"] as { last: { message: string } }).last.message
        ).join("\n"),
      ];
    },
  };
}

/** Keeps the second of the backends among them only while it is ready. */
function followReadiness(owned: AsyncDisposableStack, backends: string[]): void {
  const url = backends[1]!;
  const checking = (async () => {
    for (; !owned.disposed; await pause(1_000)) {
      const isReady = await fetch(`${url}/readyz`, { signal: AbortSignal.timeout(2_000) })
        .then(async (answer) => (await answer.text(), answer.ok)).catch(() => false);
      backends.splice(1, 1, ...isReady ? [url] : []);
    }
  })();
  owned.defer(() => checking);
}
