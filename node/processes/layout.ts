/**
 * Layout: the nodes that one command starts with `node.processes`, and the configuration of each.
 *
 * They are ordinary nodes of a cluster. All read the same flags and files, and differ in id and peer port.
 * @module
 */
import type { Endpoint } from "../../config/endpoint.ts";
import { givenPeer, LOOPBACK_PEER } from "../../config/peer.ts";
import type { Config } from "../../config/schema.ts";

/** The variable in which a process gets its {@link Layout}, as JSON. */
export const LAYOUT_VARIABLE = "ORRERY_PROCESS_LAYOUT";

/** What the supervisor tells a process. */
export interface Layout {
  /** Its position in `nodes`. */
  readonly index: number;
  readonly httpPort: number;
  readonly nodes: readonly {
    readonly id: string;
    readonly peer: Endpoint;
    readonly advertise: Endpoint | null;
  }[];
}

/** Ids and addresses of `count` nodes: ports count up from those configured, and are free ones otherwise. */
export function nodesOf(
  { id, peer, advertise }: Pick<Config["node"], "id" | "peer" | "advertise">,
  { count, freePort }: { readonly count: number; readonly freePort: (host: string) => number },
): Layout["nodes"] {
  const { host, port } = givenPeer({ peer }) ?? LOOPBACK_PEER;
  return Array.from({ length: count }, (_, index) => {
    const own = port === 0 ? freePort(host) : port + index;
    return {
      id: `${id}-${index + 1}`,
      peer: { host, port: own },
      advertise: advertise &&
        { ...advertise, port: advertise.port === 0 ? own : advertise.port + index },
    };
  });
}

/** The configuration of one of the processes. */
export function configOfProcess(config: Config, { index, httpPort, nodes }: Layout): Config {
  const { node } = config;
  // With siblings beside the seeds, a node could join them alone, and never meet another machine.
  const seeds = node.seeds.length > 0 ? node.seeds : nodes.map((one) => one.advertise ?? one.peer);
  const http = { ...node.http, port: httpPort };
  return { ...config, node: { ...node, ...nodes[index], http, seeds } };
}
