/**
 * InitRules: the `AGENTS.md` that `orrery init` writes, from which coding assistants learn what a handler must keep to.
 *
 * It is committed with the project, so it names no path outside of that.
 * @module
 */
import type { Template } from "./init_templates.ts";

export const JAVASCRIPT_RULES = `## Rules for handlers

- **A job runs at least once**, and even a step can run twice, so make every effect safe to repeat.
  Give other services \`ctx.idempotencyKey\`, or in a step \`ctx.currentStep().idempotencyKey\`.
- **A retry or a wait runs the handler again from its first line.** Only \`ctx.step(name, fn)\` keeps
  a result. In a handler with steps or waits, do all I/O in steps. Read the clock and random
  numbers there too. Take data out of a step only as its return value.
- **Use each step's name once**, or give each use another \`key\`, as in a loop:
  \`ctx.step("send", fn, { key: user.id })\`. Unfinished jobs have stored these names, so don't
  rename, remove, reorder or insert steps of a deployed handler without \`ctx.patched\`.
- **Wait with \`ctx.sleep\`, \`ctx.waitFor\` or \`ctx.call\`**, never inside a step. Create follow-up jobs
  with \`ctx.submit\`; they start only when this job has completed.
- **Payloads, results and the results of steps are JSON**, of at most 2 MiB by default. A \`Date\`
  comes back as text. Put ids into payloads, and no secrets.
- **Pass \`ctx.signal\` to whatever waits**, such as \`fetch\`. It aborts at a timeout, a cancellation
  or a shutdown. Code that ignores it can go on beside the job's next attempt.
- **Throw to fail.** The job is retried as its \`retry\` says, with three attempts by default. An
  error with \`retryable: false\`, or one that \`retry.notOn\` lists, fails the job at once. After a
  429, call \`ctx.postpone\`, which uses no attempt.
- **Test each handler with \`createTestNode\`** from \`orrery/testing\`, and let it fail once too. The
  clock is virtual: \`await node.pass("3d")\` takes no real time. If the handler waits for a real
  server, pass \`patienceMs: 10_000\`.

## The manual

Orrery's API is not that of BullMQ, Inngest or Temporal, so look it up instead of guessing. Begin
with \`node_modules/orrery/llms.txt\`, which lists the pages in \`node_modules/orrery/docs/\`. If Orrery
was installed with pip, that folder is in \`site-packages/orrery_server/\`. If it was installed with
\`npm install -g\`, \`npm root -g\` prints the folder. In a clone of Orrery, read \`docs/README.md\`.

**Never install \`orrery\` by name:** on npm and PyPI that is another project. For the same reason,
always give \`npx\` the flag \`--no-install\`.
`;

export function rulesFor({ layout, usage }: Template, rules: string): string {
  return `# Background jobs with Orrery\n\n${layout}\n\n${usage}\n\n${rules}`;
}
