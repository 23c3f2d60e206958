/**
 * Site: an installation on an empty store, which measures the rows of one group.
 *
 * @module
 */
import { Installation, type Parts } from "../application/installation.ts";
import type { Build } from "../application/project.ts";
import { type StoreName, STORES } from "../application/stores.ts";
import { movedBytes } from "../harness/processor_time.ts";
import { PROFILED_ENV, recordProfile } from "../harness/profile.ts";
import type { RowRound, RowSide } from "./program/requests.ts";
import type { Programs } from "./program/app.ts";

/** What one unit of a row costs. */
export interface Cost {
  /** Processor time of all processes. */
  readonly us: number;
  readonly nodeUs: number;
  /** Read and written by the store's server, or by the node if the store is a file. */
  readonly bytes: number;
}

export interface SiteOptions {
  readonly side: RowSide;
  readonly store: StoreName;
  readonly build: Build;
  readonly language: Programs["language"];
  /** The file for a profile of the node. It keeps the last round. */
  readonly profile: string | undefined;
}

/** Linux counts processor time in steps of 10 ms, so a row is repeated until it has taken this long. */
const ENOUGH_MS = 400;
const ROUNDS_MAX = 5;
/** The receivers of webhooks are on this machine. */
const CONFIG = { webhooks: { allowPrivate: true } };

export class Site implements AsyncDisposable {
  static async start(options: SiteOptions): Promise<Site> {
    const { side, build, language, profile } = options;
    await using parts = new AsyncDisposableStack();
    const scratch = await Deno.makeTempDir({ dir: build.project, prefix: "width-" });
    parts.defer(() => Deno.remove(scratch, { recursive: true }));
    await Deno.writeTextFile(`${scratch}/config.json`, JSON.stringify(CONFIG));
    const store = {
      ...parts.use(await STORES[options.store]()),
      flags: ["--config", `${scratch}/config.json`],
    };
    const env = profile === undefined ? {} : PROFILED_ENV;
    const installation = parts.use(
      await Installation.start(side === "orrery" ? "worker" : side, store, { build, env }),
    );
    await installation.hold();
    await installation.workers[0]!.ask("serveRows", side);
    const programs = { project: build.project, scratch, ...language && { language } };
    return new Site(installation, options, programs, parts.move());
  }

  private constructor(
    private readonly installation: Installation,
    private readonly options: SiteOptions,
    private readonly programs: Programs,
    private readonly parts: AsyncDisposableStack,
  ) {}

  async measure(row: Pick<RowRound, "group" | "name" | "size">): Promise<Cost> {
    const { installation, programs, options: { side, profile } } = this;
    const [node] = installation.nodes;
    const sum = { units: 0, ms: 0, nodeMs: 0, bytes: 0 };
    for (let round = 0; round < ROUNDS_MAX && sum.ms < ENOUGH_MS; round++) {
      await installation.producer.ask("prepareRow", { ...row, side, programs });
      await using _recording = node && profile ? recordProfile(node.pid, profile) : undefined;
      const [before, bytesBefore] = [installation.processorMs(), this.#bytes()];
      sum.units += await installation.producer.ask("run");
      const after = installation.processorMs();
      sum.bytes += this.#bytes() - bytesBefore;
      sum.ms += totalOf(after) - totalOf(before);
      sum.nodeMs += after.nodes - before.nodes;
    }
    const { units, ms, nodeMs, bytes } = sum;
    return { us: 1_000 * ms / units, nodeUs: 1_000 * nodeMs / units, bytes: bytes / units };
  }

  #bytes(): number {
    const { store, nodes } = this.installation;
    return movedBytes(store.pids[0] ?? nodes[0]!.pid);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.parts.disposeAsync();
  }
}

function totalOf(parts: Parts): number {
  return Object.values(parts).reduce((sum, ms) => sum + ms);
}
