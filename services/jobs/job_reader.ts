/**
 * JobReader: reads single jobs for any number of requests, of which only a few get a large one at a time.
 *
 * Intuition: a job's size is known only once it is read, and the store answers concurrent reads together. So beyond a
 * few reads, it is asked to leave out large jobs, which wait for their turn. A small one never waits.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import { isLarge, type Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { Turns } from "../../runtime/turns_driver.ts";

/** Concurrent reads of jobs of unknown size, and of large ones. Each may bring 4 MiB. */
export const READS_MAX = { unknown: 16, large: 4 } as const;

export class JobReader {
  readonly #large = new Turns(READS_MAX.large);
  #unknown = 0;

  constructor(private readonly system: Pick<ActorSystem, "read" | "readAll">) {}

  /** Rejects with `Fault`. */
  async read(id: ActorId): Promise<Snapshot | undefined> {
    const read = () => this.system.read(id);
    if (this.#unknown < READS_MAX.unknown) {
      this.#unknown++;
      return await read().finally(() => this.#unknown--);
    }
    const [found] = await this.system.readAll([id], { withoutLarge: true });
    return found && isLarge(found) ? await this.#large.during(read) : found;
  }
}
