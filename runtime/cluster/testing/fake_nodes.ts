/**
 * Nodes whose members and network a test provides.
 * @module
 */
import type { InstanceId, NodeName } from "../../ids.ts";
import type { Handler } from "../../transport/port.ts";
import { Nodes } from "../nodes_driver.ts";
import type { Peer } from "../peer.ts";

export interface FakeNetwork {
  others(): readonly (Partial<Peer> & { readonly boot: InstanceId })[];
  /** Nodes that have a session, but that gossip has not brought. */
  readonly unseen?: readonly { readonly boot: InstanceId }[];
  readonly isOnlyNode?: boolean;
  /** Gets every kind of call. */
  ask(to: InstanceId, channel: string, body: unknown): Promise<unknown>;
  serve(channel: string, answer: (body: unknown, from: InstanceId) => unknown): void;
}

export function fakeNodes(
  self: string,
  { others, unseen = [], isOnlyNode = false, ask, serve }: FakeNetwork,
): Nodes {
  const peerOf = (given: ReturnType<typeof others>[number]): Peer => ({
    name: given.boot.charAt(0) as NodeName,
    state: "alive",
    meta: { slots: 1, roles: ["gateway", "worker"], draining: false },
    load: null,
    ...given,
  });
  const send = (...call: Parameters<typeof ask>) => ask(...call).then(() => {}, () => {});
  return new Nodes(self as InstanceId, {
    peers: () => others().map(peerOf).filter(({ state }) => state !== "dead" && state !== "left"),
    isOnlyNode,
    isAlive: () => true,
    versions: () => [...others(), ...unseen].map((one) => ({ node: peerOf(one).name })),
    calls: {
      ask,
      askUntilHandled: send,
      tell: send,
      serve: (channel, handle) =>
        serve(channel, (body, boot) => handle(body, { boot } as Parameters<Handler>[1])),
    },
  });
}
