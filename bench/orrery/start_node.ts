/**
 * StartNode: a whole node inside the benchmark's process, without HTTP.
 *
 * The only place where the benchmark uses the composition root.
 * @module
 */
import { loadConfig } from "../../config/load.ts";
import type { ScheduleService } from "../../services/schedules/service.ts";
import type { FlowService } from "../../services/flows/service.ts";
import type { JobService } from "../../services/jobs/service.ts";
import { startNode as startEmbedded } from "../../node.ts";
import type { Log } from "../../runtime/telemetry/log.ts";

/** A node in this process. */
export interface EmbeddedNode {
  /** The address of its API, which is only used for metrics. */
  readonly url: string;
  readonly jobs: JobService;
  readonly schedules: ScheduleService;
  readonly flows: FlowService;
  /** Drains and closes everything. */
  close(): Promise<void>;
}

/** Everything else has its default, `synchronous=FULL` included. */
export interface EmbeddedOptions {
  /** The store's URL, as `--store` takes it. */
  readonly store: string;
  readonly handlersDir: string;
  readonly slots: number;
  /** Whether metrics are on; absent: the default. */
  readonly metrics?: boolean;
}

/** Starts a node; resolves when it is ready. */
export async function startNode(options: EmbeddedOptions): Promise<EmbeddedNode> {
  const loaded = loadConfig({
    args: [
      ...["--http", "127.0.0.1:0", "--store", options.store],
      ...["--handlers", options.handlersDir, "--slots", String(options.slots)],
    ],
    env: {},
    readFile: () => undefined,
  });
  if (loaded.kind !== "config") throw new Error(`configuration: ${JSON.stringify(loaded)}`);
  const { metrics = loaded.config.telemetry.metrics } = options;
  const config = { ...loaded.config, telemetry: { metrics } };
  const node = await startEmbedded({ config, log });
  await node.ready;
  const { url, jobs, schedules, flows } = node;
  return { url, jobs, schedules, flows, close: () => node.stop() };
}

/** Standard output is used for the protocol, so the node's log goes to standard error. */
const log: Log = (level, message, fields) => {
  if (level !== "debug" && level !== "info") console.error(level, message, fields);
};
