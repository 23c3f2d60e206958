/**
 * LooksDriver: reads the jobs that deadlines look for, many at once and without their data. A deadline that gets no
 * answer stays due.
 * @module
 */
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { LOAD_IDS_MAX } from "../../runtime/limits.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { isPurged } from "../job/stored/indexing.ts";
import { jobOfDeadline } from "./ids.ts";
import { type DeadlineMessage, DEADLINES } from "./looks.ts";

interface Asked {
  readonly id: ActorId;
  readonly atMs: number;
}

export class LooksDriver {
  readonly #asked: Asked[] = [];

  constructor(
    private readonly system: Pick<ActorSystem, "readAll" | "ref">,
    /** Holds a deadline back from its next wake-up during its look. */
    private readonly admission: { begin(id: ActorId): boolean; end(id: ActorId): void },
  ) {}

  add(look: Asked): void {
    if (this.admission.begin(look.id)) this.#asked.push(look);
  }

  /** Performs the looks that were added. */
  flush(): void {
    while (this.#asked.length > 0) {
      const some = this.#asked.splice(0, LOAD_IDS_MAX);
      void this.#look(some).catch(reportIfBug)
        .finally(() => some.forEach(({ id }) => this.admission.end(id)));
    }
  }

  async #look(some: readonly Asked[]): Promise<void> {
    const { system } = this;
    const jobs = await system.readAll(some.map(({ id }) => jobOfDeadline(id)), { indexOnly: true });
    await Promise.all(some.map(({ id, atMs }, at) => {
      const found = jobs[at];
      const job = found === undefined || isPurged(found)
        ? null
        : { createdAtMs: found.createdAtMs, expireAtMs: found.index.expireAtMs };
      return system.ref<DeadlineMessage, never>(DEADLINES.kind, id)
        .ask({ kind: "wake", looked: { atMs, job } });
    }));
  }
}
