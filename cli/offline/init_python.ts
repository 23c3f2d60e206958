/**
 * InitPython: the files and rules that `orrery init --python` writes.
 *
 * The test lies in the package, where pytest can import the handler without any settings. A new `pyproject.toml` or
 * `pytest.ini` could hide those that the project has elsewhere.
 * @module
 */
import type { Template } from "./init_templates.ts";

const HANDLER = `from dataclasses import dataclass

import orrery


@dataclass
class Hello:
    to: str


@orrery.handler(timeout="10m", retry={"attempts": 3, "base": "10s"})
def hello(ctx: orrery.Context, payload: Hello) -> str:
    # Once a step has finished, a retry gets its stored result.
    greeting = ctx.step("greet", lambda: f"Hello, {payload.to}!")
    ctx.log(greeting)
    return greeting
`;

const TEST = `from orrery.testing import TestNode

from jobs.hello import Hello, hello


def test_hello_greets() -> None:
    with TestNode() as node:
        job = node.client.submit(hello, Hello(to="world"))
        assert job.result() == "Hello, world!"
`;

export const FOR_PYTHON: Template = {
  files: { "jobs/__init__.py": "", "jobs/hello.py": HANDLER, "jobs/test_hello.py": TEST },
  usage: `\`pytest\` runs the test.
\`orrery dev\` starts a node, and \`orrery-worker jobs\` the worker.
\`orrery submit hello '{"to": "world"}' --follow\` submits a job.`,
  layout:
    `Handlers and tasks are functions in the package \`jobs/\`. The worker finds them in all its modules,
except those whose names begin with \`test_\`. Restart the worker after a change.`,
};

export const PYTHON_RULES = `## Rules for handlers and tasks

- **A handler takes a context and one payload** (\`@orrery.handler\`), and can have steps and waits.
  A task (\`@orrery.task\`) is a plain function, which you submit with \`.delay(…)\`.
- **A job runs at least once**, and even a step can run twice, so make every effect safe to repeat.
  Give other services \`ctx.idempotency_key\`, or in a step \`ctx.current_step().idempotency_key\`.
  A task gets its \`ctx\` from \`orrery.current_context()\`.
- **A retry or a wait runs the handler again from its first line.** Only \`ctx.step(name, fn, *args)\`
  keeps a result. In a handler with steps or waits, do all I/O in steps. Read the clock and random
  numbers there too. Take data out of a step only as its return value.
- **Use each step's name once**, or give each use another \`key\`, as in a loop:
  \`ctx.step("send", send, user, key=user.id)\`. Unfinished jobs have stored these names, so don't
  rename, remove, reorder or insert steps of a deployed handler without \`ctx.patched\`.
- **Wait with \`ctx.sleep\`, \`ctx.wait_for\` or \`ctx.call\`**, never inside a step. \`finally\` and \`with\`
  blocks around a wait run each time that the job is suspended. Create follow-up jobs with
  \`ctx.submit\`; they start only when this job has completed.
- **Payloads and results travel as JSON**, of at most 2 MiB by default, and arrive as their annotated
  types. A step returns parsed JSON, so a dataclass comes back as a \`dict\`. Put ids into payloads,
  and no secrets.
- **Give each handler a \`timeout\`**, or a job that hangs keeps its slot.
- **Give blocking calls a timeout, and call \`ctx.raise_if_stopped()\` in long loops.** Python can't end
  a thread, so a \`def\` function that overruns its \`timeout\` can go on beside the job's next attempt.
- **Raise to fail.** The job is retried as its \`retry\` says, with three attempts by default.
  \`orrery.JobError("…", retryable=False)\`, or an exception that \`not_on\` lists, fails the job at once.
  After a 429, call \`ctx.postpone\`, which uses no attempt.
- **Test each handler with \`TestNode\`** from \`orrery.testing\`, and let it fail once too. The clock
  is virtual: \`node.advance("3d")\` takes no real time.

## The manual

Orrery's API is not that of Celery or Temporal, so look it up instead of guessing. Begin with
\`docs/python/README.md\` in a clone of Orrery. If \`orrery-server\` is installed, the same pages are in
\`site-packages/orrery_server/node_modules/orrery/\`.

**Never install \`orrery\` by name:** on PyPI and npm that is another project. In \`requirements.txt\`,
write the path of the library or of its wheel.
`;
