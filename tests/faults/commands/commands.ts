/**
 * Commands: the requests that change jobs, flows and queues, each with what it may do and what it must.
 * @module
 */
import type { Licence } from "./promises.ts";
import { HEIR, HOUR_MS, type Job, jobFor, KEY, pathOf, QUEUE, type Scene } from "./scene.ts";
import type { Json } from "./site.ts";

export interface Command {
  readonly line: string;
  readonly body?: Json | undefined;
  /** The jobs that it is about. */
  readonly targets: readonly Job[];
  /** Absent: it starts no job, and changes no job's state. */
  readonly may?: readonly Licence[] | undefined;
  /** The fields that its job has afterwards. */
  readonly shows?: Json | undefined;
  /** Its job must not start for so long, ms. */
  readonly delayMs?: number;
  /** It adds this to a list. */
  readonly item?: string;
  /** It is meant to take the subject's parent away. */
  readonly detaches?: true;
}

/** Undefined: the scene has nothing for this command. */
export type Maker = (scene: Scene) => Command | undefined;
type ForJob = (job: Job, scene: Scene) => Omit<Command, "targets">;

const RETRY: readonly Licence[] = ["repeat", "hurry"];
const DELETE: readonly Licence[] = ["delete", "cancel"];

const post =
  (verb: string, may?: readonly Licence[], body?: Json, shows?: Json): ForJob => (job) => ({
    line: `POST ${pathOf(job)}/${verb}`,
    body,
    may,
    shows,
  });
const patch = (body: Json, may?: readonly Licence[], shows: Json = body): ForJob => (job) => ({
  line: `PATCH ${pathOf(job)}`,
  body,
  may,
  shows,
});
const edited = ({ payload }: Job) => ({ payload: { ...payload, edited: true } });

/** These go to the subject, and to the job that it waits for. */
const FOR_BOTH: Record<string, ForJob> = {
  "cancel": (job) => ({
    line: `DELETE ${pathOf(job)}`,
    may: ["cancel"],
    shows: { state: "cancelled" },
  }),
  "run": post("run", ["hurry"]),
  "retry": post("retry", RETRY),
  "resume from": post("retry", RETRY, { resumeFlow: true }),
  "complete": post("complete", ["cancel", ...RETRY], { result: 7, dropSubmissions: true }, {
    state: "completed",
    result: 7,
  }),
  "purge": post("purge", ["delete"]),
  "move away": patch({ concurrencyKey: "eve" }, []),
  "move back": patch({ queue: QUEUE, concurrencyKey: KEY }, []),
};

const FOR_SUBJECT: Record<string, ForJob> = {
  "revoke": post("revoke", ["cancel"]),
  "restart": (job, scene) => post("retry", RETRY, { fromStart: true, ...edited(job) })(job, scene),
  "rerun": post("retry", RETRY, {
    fromStep: "charge [key order]",
    fromTurn: 1,
    rerunId: "r",
  }),
  "accept the change of": post("retry", RETRY, { acceptChange: true }),
  "signal": post("signal/go?key=k", [], {}),
  "drop the signals of": (job) => ({ line: `DELETE ${pathOf(job)}/signal/go?key=k&olderThan=1s` }),
  "delay": (job, scene) => ({ ...patch({ delay: "10m" }, [], {})(job, scene), delayMs: 600_000 }),
  "reschedule": (job, scene) => ({
    ...patch({ runAt: new Date(scene.site.nowMs + 3 * HOUR_MS).toISOString() }, [], {})(job, scene),
    delayMs: 3 * HOUR_MS,
  }),
  "advance": patch({ delay: 0 }, ["hurry"], {}),
  "requeue": patch({ queue: "shop.side" }, []),
  "edit": (job, scene) => patch({ priority: 8, tags: ["vip", "new"], ...edited(job) })(job, scene),
  "limit": patch(
    { timeout: "1d", idleTimeout: "1d", expires: "1d", retry: { attempts: 20 } },
    undefined,
    {},
  ),
  "amend": (job, scene) => {
    const shown = { ...edited(job), status: "seen" };
    const body = {
      ...shown,
      checkpoint: null,
      log: ["seen"],
      retention: { completed: "30d", failed: "30d" },
    };
    return post("amend", undefined, body, shown)(job, scene);
  },
  "free the key of": post("amend", undefined, { releaseUniqueKey: true }),
  "park": post("amend", [], { awaitParents: true }),
};

/** Each goes to the subject alone, and to all jobs in several batches. */
const IN_BULK: Record<string, [verb: string, may?: readonly Licence[], terms?: Json]> = {
  "cancel": ["cancel", ["cancel"]],
  "run": ["run", ["hurry"]],
  "retry": ["retry", RETRY],
  "restart on time": ["retry", RETRY, { fromStart: true, keepTime: true }],
  "resume": ["retry", RETRY, { resumeFlow: true, spread: "1m" }],
  "rerun": ["retry", RETRY, { fromStep: "charge [key order]", onlyItems: true }],
  "accept changes": ["retry", RETRY, { acceptChange: true }],
  "repair": ["retry", RETRY, { fromStep: "all", onlyFailed: true }],
  "purge": ["purge", ["delete"]],
  "erase": ["purge", ["delete"], { descendants: true, limit: undefined }],
  "empty": ["purge", DELETE, { queued: true }],
  "dismiss": ["dismiss"],
  "restore": ["restore"],
};

const onFlow = (line: string, may: readonly Licence[]): Maker => (scene) =>
  scene.find("parent") && { line, may, targets: scene.jobs };
const onQueue = (line: string, body: Json): Maker => () => ({ line, body, may: [], targets: [] });

const OTHERS: Record<string, Maker> = {
  "cancel the flow": onFlow("DELETE /flow/f", ["cancel"]),
  "retry the flow": onFlow("POST /flow/f/retry", RETRY),
  "revoke in the flow": onFlow("POST /flow/f/revoke?key=subject", []),
  "detach": (scene) =>
    scene.find("parent") &&
    {
      line: "DELETE /flow/f/parents?job=subject&parent=parent",
      may: [],
      targets: [],
      detaches: true,
    },
  "cancel by key": ({ request }) =>
    request.unique === undefined
      ? undefined
      : { line: `DELETE /jobs/unique?key=u&queue=${QUEUE}`, may: ["cancel"], targets: [] },
  "submit again": ({ request, jobs }) =>
    (request.unique ?? request.debounce ?? request.throttle) === undefined
      ? undefined
      : { line: "POST /job", body: request, may: ["hurry", ...DELETE], targets: jobs },
  "submit another": () => {
    const job = jobFor("another", { concurrencyKey: KEY });
    return { line: "POST /jobs/batch", body: { submissions: [{ job }] }, may: [], targets: [] };
  },
  "submit from a job": () => ({
    line: "POST /job",
    body: jobFor("another", { id: HEIR, parentKey: KEY }),
    may: [],
    targets: [],
  }),
  "submit for later": ({ site }) => {
    const runAt = new Date(site.nowMs + HOUR_MS).toISOString();
    return {
      line: "POST /job",
      body: jobFor("another", { concurrencyKey: KEY, runAt, keepPlace: true, keyInherited: true }),
      may: [],
      targets: [],
    };
  },
  // A real one would end the order of the keys, which the checker takes as given.
  "reset the queue": ({ isOrdered }) => ({
    line: `POST /queue/${QUEUE}/reset`,
    body: isOrdered ? { dryRun: true } : undefined,
    may: [],
    targets: [],
  }),
  "hold the queue": onQueue(`PUT /queue/${QUEUE}/cooldown`, { for: "1m", hold: "h" }),
};

const subjectOf = (scene: Scene) => scene.find("subject");
const blockerOf = (scene: Scene) => scene.find("parent", "holder", "child", "ahead");

function toJob(make: ForJob, choose: typeof subjectOf): Maker {
  return (scene) => {
    const job = choose(scene);
    return job && { ...make(job, scene), targets: [job] };
  };
}

export const COMMANDS: Readonly<Record<string, Maker>> = Object.fromEntries([
  ...Object.entries({ ...FOR_BOTH, ...FOR_SUBJECT }).map((
    [name, make],
  ) => [`${name} it`, toJob(make, subjectOf)]),
  ...Object.entries(FOR_BOTH).map((
    [name, make],
  ) => [`${name} its blocker`, toJob(make, blockerOf)]),
  ...Object.entries(IN_BULK).flatMap(([name, [verb, may, terms]]) => {
    const line = `POST /jobs/${verb}`;
    const byId: ForJob = ({ id }) => ({ line, may, body: { ids: [id], ...terms } });
    const all: Maker = ({ jobs, request }) => {
      // A dry run sees only within one batch that two jobs would need the same unique key.
      const limit = verb === "retry" && request.unique
        ? undefined
        : Math.max(1, Math.floor(jobs.length / 2));
      return { line, may, body: { all: true, limit, ...terms }, targets: jobs };
    };
    return [
      [`${name} by id`, toJob(byId, subjectOf)],
      [`${name} all`, all],
      ...(terms?.queued ? [[`${name} its blocker`, toJob(byId, blockerOf)]] : []),
    ];
  }),
  ...Object.entries(OTHERS),
]);
