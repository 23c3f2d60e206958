/**
 * Transition: what one message makes of an incident: whether it is open, and what its channels are told.
 *
 *     quiet ──threshold reached──▶ firing ──nothing wrong any more, or no news──▶ resolved ──event──▶ firing …
 *
 *     a channel:  nothing ──gathered──▶ told firing ──throttled──▶ told firing again … ──▶ told resolved
 *
 * Intuition: events move the incident; then each channel is compared with it, and told what it does not know.
 * A channel is told by one job at a time: while that is under way, whatever happens is gathered, and
 * told as one when it is over. So a receiver that was away hears the latest, in order, and once.
 *
 * Invariants:
 *   alert.IN1. An event counts once, as far as its id is remembered.
 *   alert.IN2. Each episode is told to each channel, unless it began and ended in silence, and its end to whoever was
 *       told.
 *   alert.IN3. One job at a time tells a channel: what is told later arrives later.
 *   alert.IN5. A channel was told when the job that tells it has completed. One that failed is followed by another,
 *        after a while, for as long as there is something to tell.
 *   alert.IN4. Nothing is told before `notifyAtMs`, and no update within the throttle of what was told before.
 * @module
 */
import type { ReducerContext, Step } from "../../../runtime/actor/behaviour.ts";
import { ARM_AHEAD_MS } from "../../../runtime/limits.ts";
import type { Draft } from "../../../runtime/snapshot.ts";
import { draftOfJob } from "../../job/codec.ts";
import type { BeginTrace } from "../../job/job_trace.ts";
import { deliveryJob } from "../delivery/job.ts";
import type { AlertEvent, AlertKind, AlertStatus } from "../event.ts";
import { fingerprint, notificationId } from "../ids.ts";
import type { Sample } from "../notification.ts";
import type { AlertRule } from "../rule.ts";
import { silentUntil } from "../silence.ts";
import { channelsTold } from "./channels_told.ts";
import type { IncidentEffect, IncidentReply, JobEnds } from "./messages.ts";
import { notificationOf, programSample } from "./notification_of.ts";
import { addedTo, evaluateRate, stepsWithin } from "./rate.ts";
import {
  type ChannelState,
  CHECK_JOBS_EVERY_MS,
  INCIDENT_KEPT_MS,
  type IncidentState,
  nextRecheckMs,
  OPEN_KEPT_MAX,
  RENOTIFY_AFTER_MS,
  SEEN_CHARS,
  SEEN_KEPT_MAX,
} from "./state.ts";

/** What a reducer of the incident returns. */
export type IncidentStep = Step<IncidentState, IncidentReply, IncidentEffect>;

/** The world around one message; `rule` undefined: it was deleted, or no longer covers the incident. */
export interface IncidentContext {
  readonly context: Pick<ReducerContext, "id" | "nowMs" | "nextVersion">;
  readonly rule: AlertRule | undefined;
  readonly rules: readonly AlertRule[];
  /** The installation's name. */
  readonly installation: string | undefined;
  /** Absent: what is told is not traced. */
  readonly beginTrace?: BeginTrace | undefined;
}

/** These report a recovery only for a job that was affected. Schedules and nodes also report that all is well. */
const ABOUT_JOBS: ReadonlySet<AlertKind> = new Set([
  "job.failed",
  "sla.start",
  "sla.finish",
  "sla.cancel",
]);

const NOT_NOTIFIED: ChannelState = { told: null, episode: 0, count: 0, atMs: 0, job: null };

/** One message's work on one incident. */
export class IncidentTransition {
  #state: IncidentState;
  readonly #inserts: Omit<Draft, "shard">[] = [];
  readonly #effects: IncidentEffect[] = [];

  constructor(private readonly before: IncidentState, private readonly scene: IncidentContext) {
    this.#state = before;
  }

  /** These happened (alert.IN1). */
  events(events: readonly AlertEvent[]): void {
    for (const event of events) {
      const mark = fingerprint(event.id).slice(0, SEEN_CHARS);
      if (this.#state.seen.includes(mark)) continue;
      // Every successful run of a schedule is reported; most of them are no news and need no commit.
      if (event.status === "resolved" && !this.#awaits(event)) continue;
      this.#set({ seen: [...this.#state.seen, mark].slice(-SEEN_KEPT_MAX) });
      if (event.status === "firing") this.#fired(event);
      else this.#recovered(event);
    }
  }

  /** So many jobs ended: what a failure rate is reckoned from. */
  ends(counts: { readonly ok: number; readonly failed: number }): void {
    const { rule, context } = this.scene;
    if (rule === undefined) return;
    const { windowMs } = rule.threshold;
    this.#set({ rate: addedTo(this.#state.rate, counts, { nowMs: context.nowMs, windowMs }) });
  }

  /** These jobs, which were to tell channels, are over; what `failed` has told nobody (alert.IN5). */
  jobsEnded(jobIds: readonly string[], { failed = [], keys = {} }: JobEnds): void {
    for (const [name, { job, ...channel }] of Object.entries(this.#state.channels)) {
      if (job === null || !jobIds.includes(job.id)) continue;
      if (failed.includes(job.id)) {
        const failedAtMs = this.scene.context.nowMs;
        this.#channel(name, { ...channel, failedAtMs, failedJobId: job.id, job: null });
        continue;
      }
      const { keys: earlier, ...others } = channel;
      // What was told before keys were noted is under one that nobody knows.
      const isNoted = job.tells === "firing" &&
        (earlier !== undefined || channel.told !== "firing");
      const all = isNoted ? [...earlier ?? [], keys[job.id] ?? []].flat() : [];
      const known = all.length > 0 && { keys: [...new Set(all)] };
      this.#channel(name, { ...others, ...known, told: job.tells, job: null });
    }
  }

  /** Asks how these jobs ended. */
  lookAt(jobIds: readonly string[]): void {
    this.#effects.push({ kind: "look", jobIds });
  }

  /** Somebody says that it is over. */
  close(note: string | null): void {
    if (this.#state.status !== "firing") return;
    this.#resolve(this.#sample(note === null ? "closed manually" : `closed manually: ${note}`));
    this.#set({ quieted: true });
  }

  /** Asks which jobs that tell channels are over, when it is time to. */
  checkJobs(): void {
    const { lookAtMs } = this.#state;
    const { nowMs } = this.scene.context;
    if (lookAtMs === null || nowMs < lookAtMs) return;
    this.#effects.push({ kind: "look", jobIds: this.#jobs });
    this.#set({ lookAtMs: nowMs + CHECK_JOBS_EVERY_MS });
  }

  /** Asks whether the subjects of a lasting incident are still affected. */
  recheck(): void {
    const { status, lasts, subject, open, last } = this.#state;
    if (status !== "firing" || lasts !== true || last === null) return;
    this.#effects.push({
      kind: "recheck",
      alert: subject.kind,
      subjects: open,
      sinceMs: last.atMs,
    });
  }

  /** Silent until then; null: no longer. */
  silence(untilMs: number | null, note: string | null): void {
    this.#set({ silence: untilMs === null ? null : { untilMs, note } });
  }

  /** The step to what was noted down; no commit when nothing was. */
  step(): IncidentStep {
    this.#evaluate();
    this.#notifyChannels();
    this.#plan();
    const reply = { kind: "done" } as const;
    if (sameState(this.#state, this.before)) {
      return { state: this.before, reply, effects: this.#effects };
    }
    const carries = this.#inserts.length > 0 && { carries: { inserts: this.#inserts } };
    return { state: this.#state, reply, effects: this.#effects, ...carries };
  }

  #fired(event: AlertEvent): void {
    const { rule, context } = this.scene;
    if (rule === undefined) return;
    const { count, windowMs } = rule.threshold;
    const since = context.nowMs - windowMs;
    const recent = [...this.#state.recent.filter((ms) => ms > since), context.nowMs].slice(-count);
    this.#set({ recent, lastAtMs: context.nowMs });
    this.#addOpen(event.subject);
    if (event.lasts === true) this.#set({ lasts: true });
    if (this.#state.status !== "firing") {
      if (recent.length < count) return;
      this.#open();
      this.#set({ count: recent.length - 1 });
    }
    const sample = sampleOf(event);
    this.#set({
      count: this.#state.count + 1,
      first: this.#state.first ?? sample,
      last: sample,
    });
    this.#noteSent(event);
  }

  /** Channels that a node has told by itself (outage/) only need to hear of the end. */
  #noteSent({ sent, atMs }: AlertEvent): void {
    if (sent === undefined) return;
    const { episode, count, channels, openedAtMs } = this.#state;
    this.#set({ openedAtMs: Math.min(openedAtMs, atMs) });
    for (const [name, known] of Object.entries(sent.to)) {
      // What that job tells may have arrived before or after, so the channel is told anew (alert.IN3).
      if (channels[name]?.job) continue;
      this.#channel(name, { ...known, told: "firing", episode, count, atMs, job: null });
      // PagerDuty, the one receiver with keys, takes no text with an end, and adds this to the open incident.
      if (sent.isOutdated && known.keys !== undefined) this.#send(name, "firing");
    }
  }

  #addOpen(subject: string): void {
    const { open, openMore } = this.#state;
    const known = open.filter((one) => one !== subject);
    const cut = Math.max(0, known.length + 1 - OPEN_KEPT_MAX);
    this.#set({ open: [...known.slice(cut), subject], openMore: openMore + cut });
  }

  /** Tells whether this recovery is that of a subject. A job that isn't known by name is one of `openMore`. */
  #awaits({ kind, subject }: AlertEvent): boolean {
    const { open, openMore } = this.#state;
    return open.includes(subject) || openMore > 0 && ABOUT_JOBS.has(kind);
  }

  #recovered(event: AlertEvent): void {
    const { status, open: before, openMore: more } = this.#state;
    const open = before.filter((subject) => subject !== event.subject);
    const openMore = open.length === before.length ? more - 1 : more;
    // Those without a name can't be checked, so they get `resolveAfter` from the latest recovery.
    this.#set({ open, openMore, ...openMore > 0 && { lastAtMs: this.scene.context.nowMs } });
    const over = open.length === 0 && openMore === 0;
    if (!over || status !== "firing") return;
    this.#resolve(sampleOf(event));
    if (event.closes) this.#set({ quieted: true });
  }

  /** A new episode. */
  #open(): void {
    const { nowMs } = this.scene.context;
    this.#set({
      status: "firing",
      episode: this.#state.episode + 1,
      openedAtMs: nowMs,
      resolvedAtMs: null,
      quieted: undefined,
      notifyAtMs: nowMs + (this.scene.rule?.gatherMs ?? 0),
      count: 0,
      first: null,
    });
  }

  #resolve(last: Sample): void {
    const { nowMs } = this.scene.context;
    this.#set({ status: "resolved", resolvedAtMs: nowMs, open: [], openMore: 0, recent: [], last });
    if (this.#state.lasts === true) this.#set({ lasts: false });
  }

  /** Moves on by itself: by the rate of failures, and when there was no news for long. */
  #evaluate(): void {
    const { context: { nowMs }, rule } = this.scene;
    const { subject, status } = this.#state;
    if (rule === undefined) {
      if (status === "firing") {
        this.#resolve(this.#sample("its rule was deleted, or no longer covers it"));
        this.#set({ quieted: true });
      }
      return;
    }
    if (subject.kind === "failure-rate") this.#evaluateRate(rule);
    if (this.#state.status === "firing" && nowMs >= this.#quietAtMs(rule)) {
      const minutes = Math.round(rule.resolveAfterMs / 60_000);
      this.#resolve(
        this.#sample(`there were no new events for ${minutes} min, but the cause may remain`),
      );
      this.#set({ quieted: true });
    }
  }

  /** When it is taken for over unless there is news of it, ms. Only subjects with a name can be checked. */
  #quietAtMs({ resolveAfterMs }: AlertRule): number {
    const { lasts, lastAtMs, open, openMore } = this.#state;
    return lasts === true && (open.length > 0 || openMore === 0)
      ? Infinity
      : lastAtMs + resolveAfterMs;
  }

  #evaluateRate(rule: AlertRule): void {
    const { nowMs } = this.scene.context;
    const rate = stepsWithin(this.#state.rate, { nowMs, windowMs: rule.threshold.windowMs });
    if (rate.length < this.#state.rate.length) this.#set({ rate });
    const verdict = evaluateRate(rate, rule.threshold);
    const sample = this.#sample(verdict.text);
    if (verdict.high) {
      if (this.#state.status !== "firing") {
        this.#open();
        this.#set({ first: sample, count: 1 });
      }
      this.#set({ last: sample, lastAtMs: nowMs });
    } else if (this.#state.status === "firing") this.#resolve(sample);
  }

  #sample(message: string): Sample {
    return programSample(this.#state, { message, nowMs: this.scene.context.nowMs });
  }

  /** Tells each channel what it does not know yet (alert.IN2–alert.IN4, alert.IN6). */
  #notifyChannels(): void {
    const { rule, rules, context: { nowMs } } = this.scene;
    const { subject: about, channels, status, episode, notifyAtMs } = this.#state;
    const names = rule === undefined ? [] : channelsTold(rule, { about, rules });
    for (const [name, { told, job, failedAtMs }] of Object.entries(channels)) {
      // It heard of it by rules that are no longer: so it does of its end, as far as it can be reached.
      const isLeft = !names.includes(name) && told === "firing" && failedAtMs === undefined;
      if (isLeft && job === null && status === "resolved") this.#send(name, "resolved");
    }
    if (rule === undefined || episode === 0 || nowMs < notifyAtMs) return;
    for (const name of names) {
      const channel = this.#state.channels[name] ?? NOT_NOTIFIED;
      if (channel.job === null) this.#notify(name, channel, rule);
    }
  }

  #notify(name: string, channel: ChannelState, { throttleMs }: AlertRule): void {
    const { status, episode, count } = this.#state;
    const { nowMs } = this.scene.context;
    if (nowMs < this.#retryAtMs(channel)) return; // (alert.IN5)
    const silent = this.#silentUntil !== null;
    if (status === "firing") {
      const more = channel.told !== "firing" || channel.episode < episode || count > channel.count;
      const early = channel.told === "firing" && nowMs < channel.atMs + throttleMs;
      if (more && !silent && !early) this.#send(name, "firing");
    } else if (channel.told === "firing") this.#send(name, "resolved");
    else if (channel.episode < episode || channel.failedAtMs !== undefined) {
      if (silent) this.#channel(name, { ...channel, episode });
      else this.#send(name, "firing");
    }
  }

  /** When a channel that could not be told may be tried again, ms: at once when there is a new episode to tell of. */
  #retryAtMs({ failedAtMs, episode }: ChannelState): number {
    return failedAtMs === undefined || episode < this.#state.episode
      ? 0
      : failedAtMs + RENOTIFY_AFTER_MS;
  }

  #send(name: string, tells: AlertStatus): void {
    const { context: { id, nowMs, nextVersion }, beginTrace } = this.scene;
    const known = this.#state.channels[name] ?? NOT_NOTIFIED;
    // Whoever was told of it hears of its end by the same name.
    const { installation } = known.told === "firing" ? known : this.scene;
    const named = installation !== undefined && { installation };
    const { bornAtMs, episode, count } = this.#state;
    const mark = `${bornAtMs.toString(36)}-${nextVersion.toString(36)}-${this.#inserts.length}`;
    const job = notificationId(id, mark);
    const asEpisode = known.told === "firing" ? known.asEpisode : undefined;
    const notification = {
      ...notificationOf(this.#state, { id, tells, nowMs }),
      ...named,
      episode: asEpisode ?? episode,
    };
    const knownBy = tells === "resolved" && known.keys !== undefined && { keys: known.keys };
    const made = deliveryJob({ channel: name, notice: notification, ...knownBy }, {
      nowMs,
      observer: id,
    });
    const origin = { operation: "alert", jobId: job, cause: notification.last.trace } as const;
    const spec = { ...made, ...beginTrace?.({ ...origin, name: made.name, queue: made.queue }) };
    this.#inserts.push(draftOfJob(spec, { id: job, nowMs }));
    const { told, keys } = known;
    const now = { episode, count, atMs: nowMs, job: { id: job, tells } };
    const kept = {
      ...(keys !== undefined && { keys }),
      ...(asEpisode !== undefined && { asEpisode }),
    };
    this.#channel(name, { told, ...now, ...named, ...kept });
  }

  /** Says when it must look at itself again. */
  #plan(): void {
    const lookAtMs = this.#jobs.length === 0
      ? null
      : this.#state.lookAtMs ?? this.scene.context.nowMs + CHECK_JOBS_EVERY_MS;
    this.#set({ lookAtMs });
    const moments = [...this.#moments()].filter((ms) =>
      ms > this.scene.context.nowMs && ms !== Infinity
    );
    // A wake-up may come ahead of its time.
    const wakeAtMs = moments.length === 0 ? null : Math.min(...moments) + ARM_AHEAD_MS;
    this.#set({ wakeAtMs });
  }

  *#moments(): Generator<number> {
    const { rule } = this.scene;
    const { status, notifyAtMs, lastAtMs, lookAtMs, count, channels, rate } = this.#state;
    if (lookAtMs !== null) yield lookAtMs;
    if (rule === undefined) return;
    const [oldest] = rate;
    if (oldest !== undefined) yield oldest[0] + rule.threshold.windowMs + 1;
    if (status === "quiet") return;
    yield notifyAtMs;
    for (const channel of Object.values(channels)) {
      const againAtMs = this.#retryAtMs(channel);
      const untold = status === "firing" || channel.told === "firing" ||
        channel.failedAtMs !== undefined;
      if (untold && againAtMs < lastAtMs + INCIDENT_KEPT_MS) yield againAtMs;
    }
    if (status === "resolved") return;
    yield this.#quietAtMs(rule);
    if (this.#state.lasts === true) yield nextRecheckMs(this.#state, this.scene.context.nowMs);
    const silentUntilMs = this.#silentUntil;
    if (silentUntilMs !== null) yield silentUntilMs;
    for (const channel of Object.values(channels)) {
      if (count > channel.count && channel.told !== null) yield channel.atMs + rule.throttleMs;
    }
  }

  get #silentUntil(): number | null {
    const { context: { nowMs }, rule } = this.scene;
    const untilMs = this.#state.silence?.untilMs ?? 0;
    const ranged = silentUntil(rule?.silence ?? [], nowMs) ?? 0;
    const ends = Math.max(untilMs, ranged);
    return ends > nowMs ? ends : null;
  }

  get #jobs(): readonly string[] {
    return Object.values(this.#state.channels).flatMap(({ job }) => job === null ? [] : [job.id]);
  }

  #channel(name: string, channel: ChannelState): void {
    this.#set({ channels: { ...this.#state.channels, [name]: channel } });
  }

  #set(patch: Partial<IncidentState>): void {
    this.#state = { ...this.#state, ...patch };
  }
}

function sampleOf({ subject, message, atMs, trace }: AlertEvent): Sample {
  return { subject, message, atMs, ...(trace !== undefined && { trace }) };
}

function sameState(one: IncidentState, other: IncidentState): boolean {
  return (Object.keys(one) as (keyof IncidentState)[]).every((key) => one[key] === other[key]);
}
