/**
 * Keys: the promises about unique, debounced and throttled jobs, checked by their commits and the answers to
 * submitters.
 *
 * Intuition: ids of jobs with the same key begin with its hash; the answers tell which key that is.
 * @module
 */
import type { DedupRule } from "../../actors/unique/spec.ts";
import type { Commit } from "../record/events.ts";
import type { Ledger } from "../record/ledger.ts";
import type { Checker } from "./checker.ts";

/** A job of a key: `<hash>@<id>`, or `<hash>.<number>` if the client has chosen its id. Their children have a slash. */
const KEYED = /^([udt][A-Za-z0-9_-]{43})[@.][^/]*$/;

/** unique.Q1, unique.Q4. */
export const unique: Checker = {
  name: "unique",
  proves:
    "of a unique key one job has begun or may, and one waits for it, whoever submits, and where",
  watch: ({ fail, ledger }) => ({
    see: (event) => {
      if (event.kind !== "inserted" && event.kind !== "moved") return;
      const [, hash] = KEYED.exec(event.id) ?? [];
      if (hash === undefined || !hash.startsWith("u")) return;
      const { job } = event.after;
      if (job.finishedAtMs !== null) return;
      const other = jobsOf(ledger, hash).find(({ snapshot: { id }, job: other }) =>
        id !== event.id && other.finishedAtMs === null &&
        (other.waiting === "key") === (job.waiting === "key")
      );
      if (!other) return;
      const what = job.waiting === "key" ? "waits for its key too" : "has its key";
      fail(event.id, `${other.snapshot.id} ${what}, and is ${other.job.state}`);
    },
  }),
};

/** unique.Q3. */
export const throttled: Checker = {
  name: "throttled",
  proves: "the due times of two jobs of a throttled key lie its period apart",
  watch: ({ fail, ledger }) => {
    const gates = new Map<string, number>();
    return {
      see: (event) => {
        if (event.kind !== "keyed" || event.job === null || event.gate.mode !== "throttle") return;
        const [, hash] = KEYED.exec(event.job) ?? [];
        if (hash !== undefined) gates.set(hash, event.gate.everyMs);
      },
      atRest: () => {
        for (const [hash, everyMs] of gates) {
          const due = jobsOf(ledger, hash).map(({ job }) => job.spec.runAtMs).sort((a, b) => a - b);
          const near = due.findIndex((atMs, at) => at > 0 && atMs - due[at - 1]! < everyMs);
          if (near > 0) fail(null, `${hash}: due at ${due[near - 1]} and ${due[near]}`);
        }
      },
    };
  },
};

/** unique.Q2, submit.U3. */
export const covered: Checker = {
  name: "covered",
  proves:
    "a submission with a key that was taken is what its job was to run, and a job of that key ran after it",
  watch: ({ fail, ledger }) => {
    const taken: { hash: string; gate: DedupRule; sentAtMs: number }[] = [];
    return {
      see: (event) => {
        if (event.kind !== "keyed" || event.job === null) return;
        const [, hash] = KEYED.exec(event.job) ?? [];
        if (hash === undefined) return fail(event.job, "is no job of a key");
        const { gate, sentAtMs, outcome, payload, job } = event;
        if (outcome !== "accepted" && outcome !== "merged") return;
        const isKept = ledger.jobs.get(job)?.commits.some((one) =>
          one.job.spec.payload === payload
        );
        if (isKept !== true) fail(job, `was never to run ${payload}, which was ${outcome}`);
        taken.push({ hash, gate, sentAtMs });
      },
      atRest: () => {
        for (const { hash, gate, sentAtMs } of taken) {
          const ran = [...ledger.jobs.values()].some(({ id, attempts }) =>
            KEYED.exec(id)?.[1] === hash &&
            [...attempts.values()].some(({ begunAtMs }) => begunAtMs.some((ms) => ms >= sentAtMs))
          );
          if (!ran) fail(null, `${gate.key}: nothing ran after the submission at ${sentAtMs} ms`);
        }
      },
    };
  },
};

/** The latest commit of each job of a key. */
function jobsOf(ledger: Ledger, hash: string): Commit[] {
  return [...ledger.jobs.values()].flatMap(({ id, commits }) =>
    KEYED.exec(id)?.[1] === hash ? commits.slice(-1) : []
  );
}
