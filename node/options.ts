/**
 * What a node is started with.
 * @module
 */
import type { Config } from "../config/schema.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import type { NodeSecurityOptions } from "./security.ts";
import type { NodeTraces } from "./traces/node_traces.ts";

export interface NodeOptions {
  readonly config: Config;
  readonly log: Log;
  /** Creates the spans; absent: none. */
  readonly traces?: NodeTraces | undefined;
  /** Called when a drain begins that was requested over HTTP. */
  readonly onDrain?: () => void;
  /** Cancels the start while the store is unreachable; once it is open, use `stop`. */
  readonly giveUp?: AbortSignal;
  /** Reads the present keys of the configuration file; absent: they stay as they are. */
  readonly loadKeys?: NodeSecurityOptions["loadKeys"];
  /** For `orrery dev` on its own store: keys that are gone are no longer required. */
  readonly forgetsKeys?: boolean;
  /** Ids of the nodes that share its HTTP port; absent: the port is its own. */
  readonly siblings?: readonly string[] | undefined;
  /** The node has stopped by itself, because its store belongs to another cluster. */
  readonly onRefused?: () => void;
}
