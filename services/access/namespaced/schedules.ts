/**
 * NamespacedSchedules: the schedules whose jobs go to queues of some namespaces, as if there were no others.
 *
 * Invariants: access.N1–access.N3 as of namespaced jobs, in jobs.ts. A schedule that is deleted by one and made again by
 * another between a look and a change may be changed by who looked: a change of milliseconds in an id that
 * both use.
 * @module
 */
import { jobsOf, withEachJob } from "../../../actors/schedule/run/run.ts";
import type { ScheduleSpec } from "../../../actors/schedule/spec.ts";
import type {
  FiredOutcome,
  Preview,
  ScheduleOutcome,
  SchedulePage,
  ScheduleRecord,
  ScheduleService,
} from "../../schedules/service.ts";
import { covers } from "../permissions.ts";
import { assertInNamespaces } from "./jobs.ts";
import { visiblePage } from "./visible_page.ts";

type Missing = { readonly kind: "missing" };

const TAKEN = { kind: "refused", why: "a schedule with this id exists" } as const;

/** The part of `schedules` that belongs to `namespaces`. */
export class NamespacedSchedules implements ScheduleService {
  constructor(
    private readonly schedules: ScheduleService,
    private readonly namespaces: readonly string[],
  ) {}

  async create(spec: ScheduleSpec, id: string | null): ReturnType<ScheduleService["create"]> {
    for (const { queue } of jobsOf(spec)) assertInNamespaces(this.namespaces, queue);
    return await this.schedules.create(this.#withNamespacedSubmissions(spec), id);
  }

  /** One that is there is replaced; none is created, which refuses one that came meanwhile (access.N2). */
  async replace(id: string, spec: ScheduleSpec): ReturnType<ScheduleService["replace"]> {
    for (const { queue } of jobsOf(spec)) assertInNamespaces(this.namespaces, queue);
    const there = await this.schedules.get(id);
    if (there !== undefined) {
      if (this.#isVisible(there)) {
        return await this.schedules.replace(id, this.#withNamespacedSubmissions(spec));
      }
      return TAKEN;
    }
    const outcome = await this.schedules.create(this.#withNamespacedSubmissions(spec), id);
    if (outcome.kind === "created") return { kind: "done", record: outcome.record, created: true };
    if (outcome.kind === "taken") return TAKEN;
    return outcome;
  }

  async get(id: string): Promise<ScheduleRecord | undefined> {
    const record = await this.schedules.get(id);
    return record !== undefined && this.#isVisible(record) ? record : undefined;
  }

  async list(query: Parameters<ScheduleService["list"]>[0]): Promise<SchedulePage> {
    return await visiblePage(query, {
      read: (step) => this.schedules.list({ ...step, within: this.namespaces }),
      isVisible: (record) => this.#isVisible(record),
    });
  }

  pause(id: string, note: string | null): Promise<ScheduleOutcome> {
    return this.#ifVisible(id, () => this.schedules.pause(id, note));
  }

  resume(id: string): Promise<ScheduleOutcome> {
    return this.#ifVisible(id, () => this.schedules.resume(id));
  }

  remove(id: string): Promise<ScheduleOutcome> {
    return this.#ifVisible(id, () => this.schedules.remove(id));
  }

  trigger(id: string, unlessRunSinceMs?: number): Promise<FiredOutcome> {
    return this.#ifVisible(id, () => this.schedules.trigger(id, unlessRunSinceMs));
  }

  backfill(
    id: string,
    range: Parameters<ScheduleService["backfill"]>[1],
  ): Promise<FiredOutcome> {
    return this.#ifVisible(id, () => this.schedules.backfill(id, range));
  }

  async next(
    id: string,
    options: Parameters<ScheduleService["next"]>[1],
  ): ReturnType<ScheduleService["next"]> {
    return await this.get(id) === undefined ? undefined : await this.schedules.next(id, options);
  }

  /** Nothing stored is looked at. */
  preview(
    spec: Parameters<ScheduleService["preview"]>[0],
    options: Parameters<ScheduleService["preview"]>[1],
  ): Preview {
    return this.schedules.preview(spec, options);
  }

  async occurrences(
    id: string,
    query: Parameters<ScheduleService["occurrences"]>[1],
  ): ReturnType<ScheduleService["occurrences"]> {
    if (await this.get(id) === undefined) return undefined;
    return await this.schedules.occurrences(id, query);
  }

  async #ifVisible<Outcome>(
    id: string,
    change: () => Promise<Outcome>,
  ): Promise<Outcome | Missing> {
    return await this.get(id) === undefined ? { kind: "missing" } : await change();
  }

  /** What its jobs submit goes nowhere else either. */
  #withNamespacedSubmissions(spec: ScheduleSpec): ScheduleSpec {
    return withEachJob(spec, (job) => ({ ...job, namespaces: this.namespaces }));
  }

  #isVisible({ schedule }: ScheduleRecord): boolean {
    return jobsOf(schedule.spec).every(({ queue }) => covers(this.namespaces, queue));
  }
}
