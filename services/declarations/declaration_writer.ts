/**
 * DeclarationWriter: stores what handlers declare, and creates or changes their schedules.
 *
 * Intuition: every node does this whenever the handlers change, and the first one's write makes the others' needless.
 * A schedule carries the revision of the declaration that made it, so a node that is behind can't undo a change.
 * The schedule of a handler that is gone is neither deleted nor paused here: it may only be restarting.
 *
 * Invariant: declaration.W1. A schedule that was made through the API, or that another handler declares, is not changed.
 * Not here: which version is in force (actors/declaration/declaration.ts).
 * @module
 */
import {
  CONFIRM_EVERY_MS,
  DECLARATION_KIND,
  declarationId,
  draftOfDeclaration,
} from "../../actors/declaration/behaviour.ts";
import {
  decide,
  type Declaration,
  firstDeclaration,
  type Owner,
  ownerKey,
  ROLLBACK_AFTER_MS,
  type Sighting,
} from "../../actors/declaration/declaration.ts";
import type { LiveDeclaration, LiveVersion } from "../../actors/declaration/live.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import { decodeSchedule, draftOfSchedule } from "../../actors/schedule/codec.ts";
import { scheduleActorId } from "../../actors/schedule/ids.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import type { ScheduleState } from "../../actors/schedule/state.ts";
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { askSchedule } from "../schedules/ask_schedule.ts";
import { type Declarations, ownerOfSchedule } from "./declarations.ts";
import { watchForMissingDeadlines } from "./missing_deadlines.ts";

/** The pause after a write that failed or had to wait, ms. */
const RETRY_AFTER_MS = 1_000;
/** How often a schedule is tried again that lacks something, such as a calendar, ms. */
const UNUSABLE_RETRY_MS = 10_000;

/** One schedule of a handler. */
export interface DeclaredSchedule {
  readonly id: string;
  readonly spec: ScheduleSpec;
  readonly paused: boolean;
}

export interface DeclarationWriterDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly system: Pick<
    ActorSystem,
    "create" | "ref" | "read" | "readAll" | "find" | "tallies" | "labelCounts"
  >;
  readonly declarations: Declarations;
  /** Each schedule of a handler, or why it can't be used now. */
  readonly schedulesOf: (declared: LiveVersion) => readonly (DeclaredSchedule | string)[];
  /** False while the cluster has nodes whose handlers aren't known yet. */
  readonly mayWrite: () => boolean;
  /** True while there are no other nodes. */
  readonly isAlone: () => boolean;
}

/** One per node. */
export class DeclarationWriter {
  readonly #deps: DeclarationWriterDeps;
  readonly #checkDeadlines: () => Promise<void>;
  /** By owner: the revision whose schedule is known to be stored, and the last problem that was logged. */
  #notes = new Map<string, { applied?: number; problem?: string }>();
  /** Since when something has been gone (monotonic, ms), in the last pass and in this one. */
  #goneBefore = new Map<string, number>();
  #gone = new Map<string, number>();
  #next: { readonly atMs: number; readonly timer: Timer } | undefined;
  #passes: Promise<void> | undefined;
  #again = false;

  constructor(deps: DeclarationWriterDeps) {
    this.#deps = deps;
    this.#checkDeadlines = watchForMissingDeadlines(deps);
  }

  get isBusy(): boolean {
    return this.#passes !== undefined;
  }

  /** Writes what has changed. Never rejects: what fails is tried again later. */
  write(): Promise<void> {
    this.#again = true;
    return this.#passes ??= this.#run();
  }

  /** Tells whether a problem of this handler's declaration was logged. */
  hasProblem(owner: Owner): boolean {
    return this.#notes.get(ownerKey(owner))?.problem !== undefined;
  }

  /** Checks all schedules again, because one of them was deleted. */
  scheduleDeleted(): void {
    this.#notes.clear();
    void this.write();
  }

  async #run(): Promise<void> {
    // Lets the changes of this turn gather, and `#passes` be set.
    await Promise.resolve();
    while (this.#again) {
      this.#again = false;
      await this.#pass();
    }
    this.#passes = undefined;
  }

  async #pass(): Promise<void> {
    const { declarations, clock, mayWrite } = this.#deps;
    [this.#goneBefore, this.#gone] = [this.#gone, new Map()];
    if (!mayWrite()) return this.#writeIn(RETRY_AFTER_MS);
    const live = [...declarations.live()];
    this.#notes = new Map(live.map(ownerKey).map((key) => [key, this.#notes.get(key) ?? {}]));
    for (const one of live) {
      try {
        const stored = await this.#store(one);
        if (stored !== undefined) await this.#applySchedules(stored, one);
      } catch (error) {
        this.#report(one, error instanceof Error ? error.message : String(error));
        this.#writeIn(RETRY_AFTER_MS);
      }
    }
    await this.#checkDeadlines().catch(() => this.#writeIn(UNUSABLE_RETRY_MS));
    if (declarations.forgetExpired(clock.wallMs()) > 0) this.#writeIn(CONFIRM_EVERY_MS);
  }

  /** The stored declaration after this sighting; undefined: there is none, or it can't be written now. */
  async #store(live: LiveDeclaration): Promise<Declaration | undefined> {
    const { declarations, clock, system } = this.#deps;
    const nowMs = clock.wallMs();
    const known = declarations.stored(live);
    const before = known ?? firstDeclaration(live, nowMs);
    const isMissed = live.versions.every(({ version }) => version !== before.version) &&
      this.#hasBeenGone(`${ownerKey(live)} ${before.revision}`, live);
    const sighting: Sighting = {
      live: live.versions.map(({ version, queue, options }) => ({ version, queue, options })),
      missed: isMissed ? before.revision : undefined,
    };
    const isConfirmed = nowMs - before.confirmedAtMs < CONFIRM_EVERY_MS;
    if (decide(before, sighting, nowMs) === before && isConfirmed) return known;
    const ref = system.ref<Sighting, null>(DECLARATION_KIND, declarationId(live));
    let outcome = await ref.ask(sighting);
    if (outcome.kind === "missing") {
      await system.create(draftOfDeclaration(firstDeclaration(live, nowMs)));
      outcome = await ref.ask(sighting);
    }
    if (outcome.kind !== "replied") return void this.#writeIn(RETRY_AFTER_MS);
    const stored = declarations.apply(outcome.snapshot);
    // Another node has seen a version that this one hasn't: the wait for a rollback begins.
    if (live.versions.every(({ version }) => version !== stored.version)) {
      this.#writeIn(RETRY_AFTER_MS);
    }
    return stored;
  }

  async #applySchedules({ version, revision }: Declaration, live: LiveDeclaration): Promise<void> {
    const declared = live.versions.find((one) => one.version === version);
    const notes = this.#notes.get(ownerKey(live)) ?? {};
    if (declared?.handler.schedule === undefined || notes.applied === revision) return;
    const schedules = this.#deps.schedulesOf(declared);
    const problems = schedules.filter((one) => typeof one === "string");
    if (problems.length > 0) this.#writeIn(UNUSABLE_RETRY_MS);
    let applied = 0;
    for (const { id, paused, ...schedule } of schedules.filter((one) => typeof one !== "string")) {
      const spec = {
        ...schedule.spec,
        declared: { handler: live.handler, revision, ...(paused && { paused }) },
      };
      const outcome = await this.#put(id, { spec, revision, live });
      if (outcome === "done") applied++;
      if (outcome === "retry") this.#writeIn(RETRY_AFTER_MS);
      if (outcome === "taken") {
        problems.push(
          `the schedule ${id} was made through the API or by another handler: delete ` +
            "it, or declare another id",
        );
      }
    }
    if (applied === schedules.length) notes.applied = revision;
    if (problems.length > 0) this.#report(live, problems.join("; "));
  }

  async #put(
    id: string,
    { spec, revision, live }: { spec: ScheduleSpec; revision: number; live: LiveDeclaration },
  ): Promise<"done" | "retry" | "waiting" | "taken"> {
    const { system, clock, declarations } = this.#deps;
    const snapshot = await system.read(scheduleActorId(id));
    if (snapshot === undefined) {
      const { kind } = await system.create(draftOfSchedule(spec, { id, nowMs: clock.wallMs() }));
      return kind === "created" ? "done" : "retry";
    }
    const there = decodeSchedule(snapshot);
    if (!covers(live.namespaces, there.spec.job.queue)) return "taken";
    let next = spec;
    if (there.state !== "deleted") { // (declaration.W1)
      const owner = ownerOfSchedule(there.spec);
      if (owner === undefined) return "taken";
      if (ownerKey(owner) === ownerKey(live)) {
        const stored = revisionOf(there) ?? 0;
        // 0.10.0 and earlier stored the job without `ownOptions`.
        const isWhole = there.spec.job.ownOptions !== undefined || there.state === "ended";
        if (stored > revision || stored === revision && isWhole) return "done";
        if (stored === revision) next = withJobOf(spec, there);
      } else if (declarations.isDeclared(id, there.spec)) return "taken";
      // Its handler was renamed, or has got another key.
      else if (!this.#hasBeenGone(`${id}@schedule`, live)) return "waiting";
    }
    const command = { kind: "replace", spec: next, ifRevision: revisionOf(there) } as const;
    const outcome = await askSchedule(system, id, command);
    return outcome.kind === "replied" && outcome.reply.kind === "done" ? "done" : "retry";
  }

  /** Tells whether `what` was gone in every pass for long enough that `live` may take its place. */
  #hasBeenGone(what: string, live: LiveDeclaration): boolean {
    const { clock, isAlone } = this.#deps;
    // No deploy is under way when the only node has the handler itself.
    if (isAlone() && live.versions.every(({ key }) => key === undefined)) return true;
    const nowMs = clock.monotonicMs();
    const sinceMs = this.#goneBefore.get(what) ?? nowMs;
    this.#gone.set(what, sinceMs);
    const leftMs = sinceMs + ROLLBACK_AFTER_MS - nowMs;
    if (leftMs > 0) this.#writeIn(leftMs);
    return leftMs <= 0;
  }

  #writeIn(delayMs: number): void {
    const { clock } = this.#deps;
    const atMs = clock.monotonicMs() + delayMs;
    if (this.#next !== undefined && this.#next.atMs <= atMs) return;
    this.#next?.timer.cancel();
    const timer = clock.after(delayMs, () => {
      this.#next = undefined;
      void this.write();
    });
    this.#next = { atMs, timer };
  }

  /** Logs a problem once. */
  #report(live: LiveDeclaration, problem: string): void {
    const notes = this.#notes.get(ownerKey(live)) ?? {};
    if (notes.problem === problem) return;
    notes.problem = problem;
    this.#deps.log("warn", "a handler's declared queue or schedule is not applied", {
      event: "declaration.unapplied",
      handler: live.handler,
      error: problem,
    });
  }
}

function revisionOf({ state, spec }: ScheduleState): number | null {
  return state === "deleted" ? null : spec.declared?.revision ?? null;
}

/** The stored spec with the job of the same declaration. A schedule that a user has resumed isn't paused again. */
function withJobOf({ job }: ScheduleSpec, { state, spec }: ScheduleState): ScheduleSpec {
  const { paused: _, ...unpaused } = spec.declared!;
  return { ...spec, job, ...(state === "active" && { declared: unpaused }) };
}
