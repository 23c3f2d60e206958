/**
 * Stretch: neighbours in a list that can be submitted together, with the same result as one after another.
 *
 * They share no key and no id, so no outcome depends on another. And they take the same way to the store, so none
 * overtakes another. Signals may share a key, because they wait in its line.
 * @module
 */
import { isItem } from "../../../actors/job/collect/list.ts";
import { hasSignal } from "../../../actors/unique/spec.ts";
import type { JobService, Submission } from "../../../services/jobs/service.ts";
import { namedId } from "../../../services/jobs/submit/submission.ts";

export class Stretch {
  readonly #names = new Set<string>();
  #way: string | undefined;

  constructor(private readonly jobs: Pick<JobService, "isOrdered">) {}

  /** Adds the next submission; false: it must begin a new stretch. The first is always taken. */
  takes({ spec, naming }: Submission): boolean {
    const { queue, concurrencyKey } = spec;
    const gate = naming.kind === "gated" ? naming.gate : undefined;
    const id = naming.kind === "gated" ? naming.id : namedId(naming);
    const isOrdered = concurrencyKey !== null && this.jobs.isOrdered(queue);
    const way = `${gate?.mode} ${id !== undefined} ${isOrdered} ${isItem(spec)} ${hasSignal(gate)}`;
    const names: string[] = [];
    if (gate !== undefined && !hasSignal(gate)) names.push(`key ${gate.key}`);
    if (id !== undefined) names.push(`id ${id}`);
    if (isOrdered) names.push(`order ${queue}/${concurrencyKey}`);
    if (way !== (this.#way ??= way) || names.some((name) => this.#names.has(name))) return false;
    for (const name of names) this.#names.add(name);
    return true;
  }
}
