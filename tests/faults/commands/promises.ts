/**
 * Promises: checks docs/guarantees.md against the jobs that the API shows and the calls of their handlers.
 * @module
 */
import {
  expect,
  HEIR,
  heldUndosOf,
  isExhausted,
  isOpen,
  type Job,
  QUEUE,
  type Scene,
  type Start,
} from "./scene.ts";

/** A job says after a second that it waits for a slot. */
const SETTLE_MS = 1_200;
/** The jobs of one flow that take their places together do so in this order. */
const LISTED = ["parent", "first", "second"];

/** What a command may do, beyond letting jobs start whose reasons to wait are gone. */
export type Licence = "cancel" | "delete" | "hurry" | "repeat";

/** What has happened between two readings of the jobs. */
export interface Interval {
  readonly before: ReadonlyMap<string, Job>;
  readonly after: ReadonlyMap<string, Job>;
  readonly starts: readonly Start[];
}

/** The items of a collected job; none for other jobs. */
export function itemsOf(job: Pick<Job, "payload"> | undefined): readonly string[] {
  return Array.isArray(job?.payload) ? job.payload : [];
}

/** A job that has inherited its key takes its place when it is due. */
function isTooEarly({ keyInherited, startedAt, runAt }: Job, nowMs: number): boolean {
  return keyInherited === true && startedAt === null && Date.parse(runAt ?? "") > nowMs;
}

export class Promises {
  /** The jobs' places in their ordered keys. Those of one interval are equal. */
  readonly #places = new Map<string, { readonly key: string; readonly place: number }>();
  #intervals = 0;
  /** When the last check ended, ms. */
  #readAtMs = 0;
  #pausesBefore = new Map<string, number>();

  constructor(private readonly scene: Scene) {}

  /** Lets the node come to rest, and checks all that has happened since the last call. */
  async check(
    may: readonly Licence[] = [],
    { isSetUp = false, replaced }: { isSetUp?: boolean; replaced?: string | undefined } = {},
  ): Promise<Interval> {
    const { scene } = this;
    const byId = () => new Map(scene.jobs.map((job) => [job.id, job]));
    const before = byId();
    await this.#settle();
    for (const { id, completedBy } of scene.jobs) if (completedBy) scene.returned.add(id);
    const starts = scene.starts.splice(0);
    const interval = { before, after: byId(), starts };
    for (const start of starts) this.#checkStart(start, interval, may);
    this.#checkOrder(interval, { isSetUp, isRetry: may.includes("repeat"), replaced });
    for (const job of scene.jobs) this.#checkJob(job, before.get(job.id), may);
    this.#checkLists(interval);
    for (const id of before.keys()) {
      this.scene.check(interval.after.has(id) || may.includes("delete"), "lost", `${id} is gone`);
    }
    if (scene.find("parent")?.state === "completed") scene.hasParent = false;
    const subject = interval.after.get("subject");
    // Whoever retries it later knows that its parent is gone.
    if (subject?.finishedAt && !scene.find("parent")) scene.hasParent = false;
    const isFree = before.get("subject")?.upfront?.waiting && isOpen(subject) &&
      !subject.upfront?.waiting;
    scene.check(!isFree || !scene.hasParent, "parents", "subject no longer waits for its parent");
    this.#pausesBefore = new Map(scene.pauses);
    this.#readAtMs = scene.site.nowMs;
    return interval;
  }

  /** Reads the jobs when none has started for a moment, and only those run that hang on purpose. */
  async #settle(): Promise<void> {
    const { scene } = this;
    for (let round = 0;; round++) {
      expect(round < 50, "progress", "a job keeps running");
      const known = scene.starts.length;
      await scene.site.pass(SETTLE_MS);
      if (scene.starts.length > known) continue;
      scene.jobs = await scene.read();
      if (scene.jobs.every(({ state, payload }) => state !== "running" || payload.role === "hog")) {
        return;
      }
    }
  }

  #checkStart(start: Start, { before, starts }: Interval, may: readonly Licence[]): void {
    const { scene } = this;
    const { id, atMs } = start;
    const old = before.get(id);
    this.scene.check(
      !old?.finishedAt || may.includes("repeat"),
      "repeated",
      `${id} ran after its end`,
    );
    this.scene.check(
      !old || !isExhausted(old) || may.includes("repeat"),
      "held",
      `${id} ran without a retry`,
    );
    const shownMs = isOpen(old) && old.waitingFor.length === 0 && Date.parse(old.runAt ?? "") || 0;
    const dueMs = Math.max(scene.times.get(id) ?? 0, may.includes("hurry") ? 0 : shownMs);
    this.scene.check(atMs >= dueMs, "early", `${id} started ${dueMs - atMs} ms before its time`);
    for (const [pause, untilMs] of scene.pauses) {
      const [kind, name] = pause.split(" ");
      const isMeant = [start.queue, start.name, start.concurrencyKey].includes(name!) &&
        (kind !== "cooldown" || start.queue === QUEUE);
      const isPaused = atMs < Math.min(untilMs, this.#pausesBefore.get(pause) ?? 0);
      this.scene.check(!isMeant || !isPaused, "paused", `${id} started during the ${pause}`);
    }
    if (!["subject", "f/subject"].includes(id)) return;
    const later = starts.slice(starts.indexOf(start)).map(({ payload }) => payload.role);
    const isParentDone = scene.returned.has(scene.find("parent")?.id ?? "") &&
      !later.includes("parent");
    this.scene.check(
      !scene.hasParent || isParentDone,
      "parents",
      `${id} started before its parent`,
    );
    const wasHeld = isOpen(before.get("holder")) && isOpen(old) && old.startedAt === null;
    const isHeld = wasHeld && (isOpen(scene.find("holder")) || later.includes("holder"));
    this.scene.check(
      !isHeld,
      "unique",
      `${id} started before the job that has its unique key had ended`,
    );
  }

  #checkOrder(
    { before, after, starts }: Interval,
    { isSetUp, isRetry, replaced }: {
      isSetUp: boolean;
      isRetry: boolean;
      replaced: string | undefined;
    },
  ): void {
    const now = ++this.#intervals;
    // Children, and jobs that a handler submits through a client, run within their parent's turn.
    const keyOf = ({ id, queue, concurrencyKey }: Start | Job) =>
      this.scene.isOrdered && queue === QUEUE && !id.includes("/~call-") && id !== HEIR
        ? concurrencyKey
        : null;
    for (const job of after.values()) {
      const [{ id }, key, old] = [job, keyOf(job), before.get(job.id)];
      const isBack = old !== undefined &&
        (!isOpen(old) || old.upfront?.waiting || isTooEarly(old, this.#readAtMs));
      const keepsTurn = isOpen(old) && old.startedAt !== null &&
        old.waiting?.reason !== "key-order" && this.#places.has(id);
      if (key === null || job.upfront?.waiting || isTooEarly(job, this.scene.site.nowMs)) {
        if (!keepsTurn || key !== this.#places.get(id)?.key) this.#places.delete(id);
      } else if (
        old === undefined || keyOf(old) !== key || isBack && !keepsTurn || id === replaced
      ) {
        const within = isSetUp ? (LISTED.indexOf(job.payload.role) + 1) / 10 : 0;
        this.#places.set(id, { key, place: now + within });
      }
    }
    starts.forEach((start, at) => {
      const own = this.#places.get(start.id);
      if (own?.key !== keyOf(start)) return;
      for (const [id, { key, place }] of this.#places) {
        if (key !== own.key || place >= own.place) continue;
        if (after.get(id)?.upfront?.waiting || before.get(id)?.upfront?.waiting) continue;
        // A retry that was sent twice can run a job twice, in two places.
        const runsLater = !isRetry && starts.slice(at).some((one) => one.id === id);
        this.scene.check(
          !isOpen(after.get(id)) && !runsLater,
          "order",
          `${start.id} overtook ${id}`,
        );
      }
    });
  }

  #checkLists({ before, after, starts }: Interval): void {
    const { scene } = this;
    const all = scene.jobs.flatMap(itemsOf);
    scene.check(new Set(all).size === all.length, "items", `some are doubled: ${all}`);
    for (const [id, job] of after) {
      const [old, items] = [itemsOf(before.get(id)), itemsOf(job)];
      const isKept = old.every((item, at) => items[at] === item);
      scene.check(isKept, "items", `${id} had ${old}, and has ${items}`);
      for (const got of starts.filter((start) => start.id === id).map(itemsOf)) {
        scene.check(`${got}` === `${items}`, "items", `${id} got ${got}, and has ${items}`);
      }
    }
  }

  #checkCancelAfter(job: Job, old: Job | undefined): void {
    const { scene } = this;
    const { cancelAfter = Infinity, cancelAt } = job.sla ?? {};
    const atMs = Date.parse(cancelAt ?? "") || Infinity;
    const check = (holds: boolean, what: string) =>
      scene.check(holds, "deadline", `${job.id} ${what}`);
    if (job["finishedAt"] === null) {
      check(atMs > scene.site.nowMs - SETTLE_MS, "has outlived its cancelAfter");
      const hasNoTime = cancelAfter < Infinity && atMs === Infinity;
      // Of a job that waits for its turn and for its unique key, only the former is shown.
      const waitsForKey =
        /^its unique key is blocked|same key has not finished/.test(job.waiting?.detail ?? "") ||
        job.waiting?.reason === "key-order" && typeof job["uniqueKey"] === "string";
      const follows = waitsForKey || job.waiting?.reason === "flow-parents";
      check(!hasNoTime || follows, "has no time for its cancelAfter");
      const isRetried = old !== undefined && !isOpen(old);
      check(!isRetried || atMs >= this.#readAtMs + cancelAfter, "has not got its time again");
    } else if (isOpen(old) && job.state === "cancelled" && job["cancelledBy"] === "(deadline)") {
      check(Date.parse(String(job["finishedAt"])) > atMs, "was cancelled before its time");
      check(job.error?.name === "JobDeadlineExceeded", "doesn't name its deadline");
    }
  }

  /** Undos begin at once, unless their job has ended before its turn, and that has not come yet. */
  #checkUndos(job: Job): void {
    if (heldUndosOf(job) === 0) return;
    const { scene } = this;
    const place = this.#places.get(job.id);
    const isBehind = scene.jobs.some((other) => {
      const ahead = this.#places.get(other.id);
      return other !== job && place !== undefined && ahead?.key === place.key &&
        ahead.place <= place.place &&
        (other.undos.some(({ state }) => state === "running") || isOpen(other));
    });
    scene.check(isBehind, "undos", `those of ${job.id} don't begin`);
  }

  #checkJob(job: Job, old: Job | undefined, may: readonly Licence[]): void {
    const { id, state, error } = job;
    if (job.upfront?.waiting && job.startedAt === null) {
      this.scene.check(
        !job.sla?.breached.length,
        "late",
        `${id} is late while it waits for its parent`,
      );
    }
    if (isOpen(job) && state !== "running") {
      const isExplained = job.waiting !== null || job.waitingFor.length > 0 || isExhausted(job) ||
        Date.parse(job.runAt ?? "") > this.scene.site.nowMs - SETTLE_MS;
      this.scene.check(isExplained, "unexplained", `${id} waits, and doesn't say why`);
    }
    this.#checkCancelAfter(job, old);
    this.#checkUndos(job);
    if (state === old?.state) return;
    if (state === "completed") {
      this.scene.check(
        this.scene.returned.has(id),
        "lost",
        `${id} has completed without its handler`,
      );
    } else if (error?.name === "JobExpired") {
      this.scene.check(
        !old?.upfront?.waiting,
        "expired",
        `${id} expired while it waited for its parent`,
      );
    } else if (state === "cancelled" && job["cancelledBy"] !== "(deadline)") {
      // A callback that is to run again gives way to that of its flow's next run.
      const isReplaced = id.includes("/~callback") &&
        (may.includes("repeat") || old?.waiting?.reason === "flow-parents");
      const isOrphan = may.includes("delete") && job["cancelledBy"] === "(purged parent)";
      // A child goes with its parent, when that fails or begins anew.
      this.scene.check(
        may.includes("cancel") || job.submittedBy || isReplaced || isOrphan,
        "cancelled",
        `nobody has cancelled ${id}`,
      );
    } else if (state === "failed") {
      const isOwn = /as planned|cancelled|deleted|maxPostponements/.test(error!.message) ||
        job.delivery === "at-most-once";
      const isToHold = (job["retry"] as { exhausted?: string }).exhausted === "hold";
      this.scene.check(!isToHold, "held", `${id} has failed instead of being held`);
      this.scene.check(isOwn, "failed", `${id} has failed: ${error!.message}`);
    }
  }
}
