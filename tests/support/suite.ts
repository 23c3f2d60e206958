/**
 * Suite: many steps against one node or one cluster, which is started once for all of them.
 *
 * Starting nodes takes most of the time of a test with real processes, so steps share one if they do not affect each
 * other. Each uses jobs and queues of its own.
 * @module
 */
import { isInstalled } from "../../tools/programs.ts";
import { Client } from "./client.ts";
import { ClusterRig, type RigOptions } from "./cluster_rig.ts";
import type { NodeProcess } from "./node_process.ts";
import { Workspace, type WorkspaceOptions } from "./workspace.ts";

/** The context of a step. */
export interface SuiteContext {
  readonly workspace: Workspace;
  /** The present node; `restart` replaces it. */
  readonly node: () => NodeProcess;
  readonly client: Client;
  /** Starts a node on the same store in place of the ended one. */
  readonly start: () => Promise<void>;
  /** Ends the node by `signal`, and starts another on the same store. */
  readonly restart: (signal: Deno.Signal) => Promise<void>;
}

/** One step. */
export type SuiteStep = (context: SuiteContext) => Promise<void>;

/** Registers a test that runs `steps` one after another on one node. */
export function nodeSuite(
  name: string,
  options: WorkspaceOptions,
  steps: Readonly<Record<string, SuiteStep>>,
): void {
  Deno.test(name, async (test) => {
    await using workspace = await Workspace.create(options);
    const running = { node: await workspace.start() };
    const start = async () => void (running.node = await workspace.start());
    const context: SuiteContext = {
      workspace,
      start,
      node: () => running.node,
      client: new Client(() => running.node.url),
      restart: async (signal) => {
        await running.node.end(signal);
        await start();
      },
    };
    for (const [step, run] of Object.entries(steps)) await test.step(step, () => run(context));
  });
}

/** Steps by their names, in their order. */
export type ClusterSteps = Readonly<Record<string, (rig: ClusterRig) => Promise<void>>>;

/** Registers a test that runs `steps` one after another on one cluster; each leaves it complete for the next one. */
export function clusterSuite(
  name: string,
  { names, ...options }: RigOptions & { readonly names: readonly string[] },
  steps: ClusterSteps,
): void {
  Deno.test(name, { ignore: !isInstalled("redis-server") }, async (test) => {
    await using rig = await ClusterRig.start(names, options);
    await rig.untilAgreed();
    for (const [step, run] of Object.entries(steps)) await test.step(step, () => run(rig));
  });
}
