/**
 * InitTemplates: the files and scripts that `orrery init` writes for JavaScript and TypeScript.
 * @module
 */

const handlerOf = (payloadType = "") =>
  `import { defineJob } from "orrery";

export default defineJob({
  name: "hello",
  retry: { attempts: 3, base: "10s" },
  async run(ctx, { to }${payloadType}) {
    // Once a step has finished, a retry gets its stored result.
    const greeting = await ctx.step("greet", () => \`Hello, \${to}!\`);
    ctx.log(greeting);
    return { greeting };
  },
});
`;

const testOf = (folder: string) =>
  `import assert from "node:assert/strict";
import { test } from "node:test";
import { createTestNode } from "orrery/testing";
import hello from "../${folder}/hello.mjs";

test("hello greets", async () => {
  const node = createTestNode({ handlers: [hello] });
  const job = await node.client.submit("hello", { to: "world" });
  assert.deepEqual(await job.result(), { greeting: "Hello, world!" });
});
`;

const WORKER = `import { createWorker } from "orrery/worker";
import hello from "./jobs/hello.mjs";

const worker = createWorker({
  url: process.env.ORRERY_URL ?? "http://127.0.0.1:8080",
  key: process.env.ORRERY_KEY,
  handlers: [hello],
  // An attempt fails if it stores no step, checkpoint or progress for this long.
  idleTimeout: "10m",
});
await worker.start();
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => worker.stop());
console.log(\`Submit a job: npx --no-install orrery submit hello '{"to": "world"}'\`);
`;

export interface Template {
  readonly files: Readonly<Record<string, string>>;
  /** By name, what the other files need of one that the project already has with another text. */
  readonly needs?: Readonly<Record<string, string>>;
  /** For `package.json`; absent: the project has none. */
  readonly scripts?: Readonly<Record<string, string>>;
  /** Says how to go on. */
  readonly usage: string;
  /** Tells a coding assistant where handlers go, and what runs them. */
  readonly layout: string;
}

const SCRIPTS = { dev: "orrery dev", test: "node --test" };

/** The node runs the handler, in a sandbox. */
export const FOR_NODE: Template = {
  files: { "handlers/hello.mjs": handlerOf(), "test/hello.test.mjs": testOf("handlers") },
  scripts: SCRIPTS,
  usage: "`npx --no-install orrery dev` starts a node, `node --test` runs the test.",
  layout:
    `Handlers are files in \`handlers/\`, and the node runs them in a sandbox. A handler can use the
network, files or environment variables only as far as its \`permissions\` allow, such as
\`permissions: { net: ["api.example.com"] }\`. Tests don't check that.`,
};

const workerLayout = (worker: string) =>
  `Handlers are files in \`jobs/\`, and the worker in \`${worker}\` runs them. Add each new handler to the
worker's \`handlers\`, or its jobs will wait. Restart the worker after a change.`;

/** The handler is outside of `handlers/`, or the node would run it itself. */
export const FOR_WORKER: Template = {
  files: {
    "jobs/hello.mjs": handlerOf(),
    "worker.mjs": WORKER,
    "test/hello.test.mjs": testOf("jobs"),
  },
  scripts: { ...SCRIPTS, worker: "node worker.mjs" },
  usage:
    "`npx --no-install orrery dev` starts a node, `node worker.mjs` the worker, and `node --test` runs the test.",
  layout: workerLayout("worker.mjs"),
};

const TSCONFIG = `{
  "compilerOptions": {
    "module": "nodenext",
    "target": "es2022",
    "types": ["node"],
    "strict": true,
    "skipLibCheck": true,
    "noEmit": true
  }
}
`;

/** By itself, Node.js runs only TypeScript without enums, decorators and parameter properties. */
const TSX = "node --import tsx";
const TYPESCRIPT_SCRIPTS = {
  ...SCRIPTS,
  test: `${TSX} --test test/*.test.mts`,
  worker: `${TSX} worker.mts`,
  // An existing tsconfig.json may make tsc write JavaScript beside the sources.
  check: "tsc --noEmit",
};

/** `.mts` is a module whatever `package.json` says, and every `tsconfig.json` allows importing it as `.mjs`. */
export const FOR_TYPESCRIPT_WORKER: Template = {
  files: {
    "jobs/hello.mts": handlerOf(": { to: string }"),
    "worker.mts": WORKER,
    "test/hello.test.mts": testOf("jobs").replace('submit("hello"', "submit(hello"),
    "tsconfig.json": TSCONFIG,
  },
  needs: {
    "tsconfig.json": "To check the new files, it must include jobs/, test/ and worker.mts, and " +
      'allow await outside of functions, as "module": "nodenext" with "target": "es2022" does',
  },
  scripts: TYPESCRIPT_SCRIPTS,
  usage: `The project needs the packages \`tsx\`, \`typescript\` and \`@types/node\` from npm.
\`npx --no-install orrery dev\` starts a node, and \`${TYPESCRIPT_SCRIPTS.worker}\` the worker.
\`${TYPESCRIPT_SCRIPTS.test}\` runs the test, and
\`npx --no-install ${TYPESCRIPT_SCRIPTS.check}\` checks types.`,
  layout: workerLayout("worker.mts"),
};
