/**
 * Ways: how a worker reaches a cluster. Each leads to one node at first, and offers another after `failOver`.
 * @module
 */
import { TcpProxy } from "../../support/tcp_proxy.ts";
import type { Scene } from "./scene.ts";

export interface Way {
  readonly urls: readonly string[];
  /** What is under way stays with the first node. */
  failOver(): void;
}

/** The addresses of two nodes. */
interface Ends {
  readonly first: string;
  readonly other: string;
}

export const WAYS: Record<string, (scene: Scene, ends: Ends) => Way | Promise<Way>> = {
  /** A worker begins at a random address. The one that it uses stays with the first node. */
  async "a list of addresses"(scene, { first, other }) {
    const targets = [[first], [first]];
    const balancers = await Promise.all(targets.map((nodes) => scene.balancer(nodes)));
    let used = 0;
    balancers.forEach((balancer, at) => {
      balancer.streams = true;
      balancer.holds = ({ body }) => void (JSON.parse(body).poll && (used = at));
    });
    return { urls: balancers.map(({ url }) => url), failOver: () => targets[1 - used]![0] = other };
  },

  /** As with a Kubernetes Service, open connections stay where they are. */
  "a balancer of connections"(scene, { first, other }) {
    let target = first;
    const { port } = scene.own(new TcpProxy(() => Number(new URL(target).port)));
    return { urls: [`http://127.0.0.1:${port}`], failOver: () => target = other };
  },

  async "a balancer of requests that buffers"(scene, { first, other }) {
    const nodes = [first];
    const { url } = await scene.balancer(nodes);
    return { urls: [url], failOver: () => nodes[0] = other };
  },
};
