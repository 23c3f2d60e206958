/**
 * Streams: opens the streams of jobs for a node's readers. All readers of one job share a watch.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import { Turns } from "../../runtime/turns_driver.ts";
import type { StreamReader, StreamWish } from "./events.ts";
import { LineCache } from "./line_cache.ts";
import { WatchingReader } from "./reader_driver.ts";
import { StreamWatch, type WatchDeps } from "./watch_driver.ts";

/** Reads of earlier lines that are under way at once. Each may bring 1 MiB. */
const LOADS_MAX = 32;

export class Streams {
  readonly #deps: WatchDeps;
  readonly #watches = new Map<ActorId, StreamWatch>();

  constructor(deps: Omit<WatchDeps, "cache" | "loads">) {
    this.#deps = { ...deps, cache: new LineCache(), loads: new Turns(LOADS_MAX) };
  }

  /** Undefined: there is no such job. Rejects with `Fault`. */
  async open(id: ActorId, wish: StreamWish): Promise<StreamReader | undefined> {
    const watch = this.#watches.getOrInsertComputed(id, () => new StreamWatch(id, this.#deps));
    const reader = new WatchingReader(watch, wish, () => {
      if (!watch.isUnused) return;
      watch.close();
      this.#watches.delete(id);
    });
    try {
      // The caller may have just retried the job, or come from a node that knew more.
      await watch.refresh();
      await reader.assertReadable();
    } catch (error) {
      reader.close();
      throw error;
    }
    if (reader.job !== undefined) return reader;
    reader.close();
    return undefined;
  }
}
