/**
 * RuleCases: runs each row of the table as a job, and compares.
 * @module
 */
import assert from "node:assert/strict";
import type { Program } from "../program.ts";
import { type Job, say, type Scene } from "../scene.ts";
import { PREFIX, type Rule } from "./rule.ts";
import { TABLE } from "./table.ts";

const RETRY = { attempts: 4, backoff: "fixed", base: "50ms" };
const NOTICE = /^ReplayWarning:|idempotency key has changed|only created when|was still running/;

function changeOf({ error }: Job): string | undefined {
  const { name, details } = (error ?? {}) as { name?: string; details?: { change?: string } };
  return name === "ReplayMismatchError" ? details?.change ?? "a broken rule" : undefined;
}

/** Accepts the changes that the rule expects. Returns the job when it has ended or stays held, and what has held it. */
async function follow(scene: Scene, id: string, { holds = [], ends }: Rule) {
  const changes: string[] = [];
  while (true) {
    const isHeldAnew = (job: Job) =>
      job.state === "retrying" && ![undefined, changes.at(-1)].includes(changeOf(job));
    const job = await scene.reach(id, (job) => job.finishedAt !== null || isHeldAnew(job));
    if (job.finishedAt !== null) return { job, changes };
    if (changes.push(changeOf(job)!) + Number(ends === "held") > holds.length) {
      await scene.api("DELETE", `/job/${id}`);
      return { job, changes };
    }
    await scene.acceptChange(id);
  }
}

async function check(row: Rule, scene: Scene, worker: Program): Promise<void> {
  const named = <Data>(data: Data): Data =>
    JSON.parse(JSON.stringify(data).replaceAll(PREFIX, scene.name("")));
  const { code, ends = "completed", failsIn = 1, answers, result, notices = [] } = row;
  const actions = Array.from(
    { length: RETRY.attempts },
    (_, at) =>
      (code[at] ?? code.at(-1)!).filter(({ attempt = at + 1 }) => attempt === at + 1)
        .map((action) => ({ ...action, attempt: at + 1 })),
  );
  const id = await scene.script(named(actions.flat()), { retry: RETRY });
  if (ends === "not retried" || ends === "not repeated") {
    const { attempt, error } = await scene.ends(id, "failed");
    const found = [attempt, /not retried/.test(error!.message)];
    assert.deepEqual(found, [failsIn, true], error!.message);
    if (ends === "not retried") await scene.retryPastBlock(id);
    else await scene.api("POST", `/job/${id}/retry`);
  }
  const { job, changes } = await follow(scene, id, row);
  // The worker's lines come in order, so after this one none of the job's is on its way.
  await worker.says(await scene.script([say("last")]), "last");

  const log = await scene.log(id);
  if (ends === "not repeated") assert.match(log.join("\n"), /--from-step/);
  const isOrdered = !/"op":"(parallel|settled)"/.test(JSON.stringify(code));
  const textOf = (words: string[]) => (isOrdered ? words : words.toSorted()).join(" ");
  const found = {
    ends: job.finishedAt === null ? "held" : job.state,
    holds: changes,
    ...(ends !== "held" && { attempts: job.attempt }),
    ran: textOf(worker.said(id, { descendants: true }).map(({ text }) => text)),
    ...(answers && { answers: (job.result as unknown[])?.filter((one) => one === !!one) }),
    ...(result && { result: job.result }),
    notices: log.filter((line) => NOTICE.test(line))
      .map((line) => notices.find((one) => one.test(line))?.source ?? line),
  };
  const wanted = {
    ends: ends === "not retried" ? "completed" : ends === "not repeated" ? "failed" : ends,
    holds: named(row.holds ?? []),
    ...(ends !== "held" && { attempts: row.attempts ?? code.length }),
    ran: textOf(row.ran.split(" ")),
    ...(answers && { answers }),
    ...(result && { result }),
    notices: notices.map(({ source }) => source),
  };
  const story = { found, wanted, error: job.error?.message, log };
  assert.deepEqual(found, wanted, JSON.stringify(story, null, 1).replaceAll(/\n {2,}/g, " "));
}

export const RULE_CASES: Record<string, (scene: Scene, worker: Program) => Promise<void>> = Object
  .fromEntries(
    Object.entries(TABLE).flatMap(([topic, rules]) =>
      Object.entries(rules).map(([title, rule]) => [
        `rule: ${topic}: ${title}`,
        (scene: Scene, worker: Program) => check(rule, scene, worker),
      ])
    ),
  );
