/**
 * The package as npm's users get it: packed in a fresh clone, installed into an empty folder, and used there: a node, the command line,
 * the client and tests of handlers, in Node. The installed files are read-only, and install scripts don't run.
 * @module
 */
import assert from "node:assert/strict";
import { freePort } from "../../bench/harness/redis.ts";
import { isInstalled } from "../../tools/programs.ts";
import { findRuntime, RUNTIMES } from "../../tools/runtimes.ts";
import { VERSION } from "../../runtime/version.ts";
import {
  checkBundles,
  checkDefinitionUses,
  checkModuleKinds,
} from "../support/installed_library.ts";
import { OtlpCollector } from "../support/otlp_collector.ts";
import { brokenLinks, readPages } from "../../tools/manual_links.ts";
import { manualsOf, SERVER } from "../../tools/manuals.ts";
import { checkNestjs } from "./bullmq/nestjs.ts";
import { checkOldTypescript } from "./bullmq/old_typescript.ts";
import { BUILD, NewMachine, readyUrl } from "./new_machine.ts";
import { checkNextjs, NEXT_PACKAGES } from "./nextjs.ts";
import { checkBundledCommand, checkBundledTestNode } from "./packaged_bundles.ts";
import { checkTestNode } from "./packaged_test_node.ts";
import { checkSentry, SENTRY_PACKAGE } from "./sentry.ts";
import { assertSmokePassed, javaScriptSmoke, onEachRuntime } from "./smoke.ts";
import { followTypescriptRecipe } from "./typescript_recipe.ts";

const CLIENT = `import { createClient } from "orrery/client";
const job = await createClient({ url: process.argv[2] }).submit("greet", { to: "Node" });
console.log(await job.result());`;
/** Parts of a test node that could use what Deno has and Node.js lacks. */
const TEST_NODE = `import { createTestNode } from "orrery/testing";
const { client, pass } = createTestNode();
await client.submitMany(Array(3).fill({ name: "noop" }));
await pass("2m");
const { cursor } = await client.jobs({ limit: 2 });
const { jobs } = await client.jobs({ limit: 2, cursor });
console.log(jobs.length, (await client.history()).total.completed);
await client.queues.put("accounts", { perKey: { ordered: true } });
const ordered = await client.submit("noop", {}, { queue: "accounts", concurrencyKey: "a" });
await ordered.result();
console.log((await ordered.get()).state);`;
/** A workflow that fails once, with all that a test may ask of it. */
const WORKFLOW_TEST = `import { createTestNode } from "orrery-sdk/testing";
let [runs, charges] = [0, 0];
async function order(ctx) {
  await ctx.step("charge", () => ++charges);
  if (ctx.attempt === 1) throw new Error("once");
  await ctx.sleep("30d");
  ctx.log("approved by", await ctx.waitFor("approval"));
  await ctx.progress(50);
  await ctx.submit("mail", { to: "ann" });
  return await ctx.call("echo", "shipped");
}
const middleware = [(ctx, next) => (runs++, next())];
const { client } = createTestNode({ handlers: [{ name: "order", run: order }], middleware });
const job = await client.submit("order");
await job.signal("approval", "bob");
console.log(await job.result(), charges, runs > 2, (await job.logs()).lines[0].text.slice(-15));
console.log((await client.jobs({ name: "mail" })).jobs[0].payload.to);`;
const WORKFLOW_OUTPUT = "shipped 1 true approved by bob\nann\n";
/** The node's first answer is lost, on a connection that was used before. */
const LOST_CANCEL = `import { once } from "node:events";
import { connect, createServer } from "node:net";
import { createClient } from "orrery-sdk/client";
let deletes = 0;
const proxy = createServer((near) => {
  const far = connect(new URL(process.argv[2]).port, "127.0.0.1");
  let isLost = false;
  near.on("data", (data) => (isLost = /^DELETE/.test(data) && ++deletes === 1, far.write(data)));
  far.on("data", (data) => isLost ? near.destroy() : near.write(data));
  for (const socket of [near, far]) socket.on("error", () => {});
}).listen(0, "127.0.0.1");
await once(proxy, "listening");
const client = createClient({ url: "http://127.0.0.1:" + proxy.address().port });
const job = await client.submit("noop", null, { delay: "1h" });
console.log((await job.cancel()).state + " " + deletes);
process.exit();`;
/** As Jest loads it. */
const COMMON_JS_TEST = `const { JobNotCompletedError } = require("orrery/client");
const { createTestNode } = require("orrery/testing");
const { defineJob } = require("orrery/worker");
const handlers = [defineJob({ name: "no", run: () => Promise.reject(new Error("no")) })];
createTestNode({ handlers }).client.submit("no").then((job) => job.result())
  .catch((error) => console.log(error instanceof JobNotCompletedError));`;
/** `orrery/bullmq`, as CommonJS and as an ES module. */
const bullMqUse = (name: string) =>
  `async function use({ Queue, Worker }) {
  const connection = { url: process.argv[1] };
  const worker = new Worker("classes", () => "ran", { connection });
  const job = await new Queue("classes", { connection }).add("any");
  return await job.waitUntilFinished().finally(() => worker.close());
}
use(require("${name}/bullmq")).then(async (first) => console.log(first, await use(await import("${name}/bullmq"))));`;
const HANDLER = `import { greet } from "greet";
import { defineJob } from "orrery";
import "@/service";
export default defineJob({ name: "greet", run: (_ctx, { to }: { to: string }) => greet(to) });`;
/** With these, the handler needs both compilers. */
const TSCONFIG = `{"compilerOptions": {"paths": {"@/*": ["./src/*"]},
  "experimentalDecorators": true, "emitDecoratorMetadata": true}}`;

/** `--install-links`: installs as from a registry, not as a link to the folder. Engine warnings are errors. */
const INSTALL = ["--engine-strict", "--ignore-scripts", "--install-links", "--prefer-offline"];

/** A local package for the project, so that only Orrery's packages come from a registry. */
async function writeProject(dir: string): Promise<void> {
  await Deno.mkdir(`${dir}/greet`, { recursive: true });
  await Deno.mkdir(`${dir}/handlers`);
  await Deno.mkdir(`${dir}/src`);
  const files = {
    "package.json": '{"type": "module"}',
    "greet/package.json": '{"name": "greet", "version": "1.0.0", "main": "index.js"}',
    "greet/index.js": "exports.greet = (to) => `Hello, ${to}!`;",
    "handlers/greet.ts": HANDLER,
    "tsconfig.json": TSCONFIG,
    "src/service.ts": "const note = () => {};\n@note class Service {}",
    "paging.js": TEST_NODE,
    "client.js": CLIENT,
    "common.cjs": COMMON_JS_TEST,
  };
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(`${dir}/${name}`, text);
  }
}

/** Every file of a folder, with a stamp that changes when it is written. */
async function stampsOf(machine: NewMachine, dir: string): Promise<string> {
  return await machine.run(dir, "find", ".", "-printf", "%p %s %T@\n");
}

Deno.test({
  name:
    "the packed package runs jobs, the command line, the client and tests where it is installed",
  ignore: !isInstalled("npm") || !isInstalled("git"),
  async fn(test) {
    // A space and an accent, which a URL that is taken for a path would have encoded.
    const dir = await Deno.makeTempDir({ prefix: "orrery-package- café" });
    await using machine = await NewMachine.create();
    const run = machine.run.bind(machine);
    try {
      const clone = await Deno.realPath(await machine.clone());
      const tarball = `${clone}/artefacts/packages/orrery-${VERSION}.tgz`;
      const sdkTarball = `${clone}/artefacts/packages/orrery-sdk-${VERSION}.tgz`;
      const bullMqTarball = `${clone}/artefacts/packages/orrery-bullmq-${VERSION}.tgz`;
      assert.equal(await run(clone, ...BUILD, "npm"), `${sdkTarball}\n${tarball}\n`);
      assert.equal(await run(clone, ...BUILD, "bullmq"), `${bullMqTarball}\n`);
      await writeProject(dir);
      await run(dir, "npm", "install", ...INSTALL, tarball, "./greet");
      const installed = await stampsOf(machine, `${dir}/node_modules/orrery`);
      const orrery = `${dir}/node_modules/.bin/orrery`;

      await test.step("a node runs a handler that imports a package of the project", async () => {
        await using node = new Deno.Command(orrery, {
          args: ["node", "--http", "127.0.0.1:0"],
          cwd: dir,
          stdin: "null",
          stdout: "piped",
          stderr: "inherit",
        }).spawn();
        const url = await readyUrl(node.stdout);
        const args = ["--url", url, "submit", "greet", '{"to":"you"}', "--id", "one", "--follow"];
        assert.match(await run(dir, orrery, ...args), /completed/);
        assert.match(await run(dir, orrery, "--url", url, "get", "one"), /Hello, you!/);
        assert.equal(await run(dir, "node", "client.js", url), "Hello, Node!\n");
        const read = await fetch(`${url}/files/jobs`, {
          method: "POST",
          headers: { "content-type": "application/json" },
          body: JSON.stringify({ content: btoa("name,to\ngreet,all") }),
        });
        assert.match(await read.text(), /"payload":\{"to":"all"\}/);
        const swaggerUi = await fetch(`${url}/docs/swagger-ui-bundle.js`);
        assert.match(await swaggerUi.text(), /SwaggerUIBundle/);
        const page = await (await fetch(url)).text();
        const parser = await fetch(`${url}/${/dashboard\/\w+\/deps\.js/.exec(page)?.[0]}`);
        assert.match(await parser.text(), /function createParser/);
        assert.doesNotMatch(page, /assets\.js|api_types\.js/);
        await run(dir, orrery, "--url", url, "backup", "backup.db");
      });
      await test.step("it has the manual, with everything that this links to", () => {
        const root = `${dir}/node_modules/orrery`;
        const pages = readPages(root);
        assert.ok(pages.has("README.md") && pages.has("docs/install.md"));
        assert.deepEqual(brokenLinks(root, pages), []);
      });
      await test.step("its llms.txt leads to every page for users", () => {
        const root = `${dir}/node_modules/orrery`;
        const text = Deno.readTextFileSync(`${root}/llms.txt`);
        assert.deepEqual(brokenLinks(root, new Map([["llms.txt", text]])), []);
        const missing = [...manualsOf(readPages(root))]
          .filter(([path, manual]) =>
            path.startsWith("docs/") && (manual === SERVER || manual.needsServer)
          )
          .map(([path]) => path).filter((path) => !text.includes(`](${path})`));
        assert.deepEqual(missing, [SERVER.index]);
      });
      await test.step("its backup is shrunk, with the permissions that the program has", async () => {
        assert.match(await run(dir, orrery, "vacuum", "backup.db"), /2 jobs .* down from/);
      });
      await test.step("the libzmq that it brings is found", async () => {
        const code =
          `import { addonPaths } from "./node_modules/orrery/dist/runtime/transport/zmq/library.js";
          console.log(Deno.statSync(addonPaths()[0]).isFile);`;
        const args = ["eval", "--no-config", "--node-modules-dir=manual", code];
        assert.equal(await run(dir, Deno.execPath(), ...args), "true\n");
      });
      await test.step("with OTEL_DENO and gzip it starts, and compresses a complete trace", async () => {
        await using collector = OtlpCollector.start();
        const gzip = {
          OTEL_EXPORTER_OTLP_COMPRESSION: "gzip",
          OTEL_EXPORTER_OTLP_LOGS_COMPRESSION: "gzip",
        };
        await using node = new Deno.Command(orrery, {
          args: ["node", "--http", "127.0.0.1:0"],
          cwd: dir,
          env: { ...collector.env("a"), OTEL_DENO: "true", ...gzip },
          stdin: "null",
          stdout: "piped",
        }).spawn();
        await run(dir, "node", "client.js", await readyUrl(node.stdout));
        const [attempt] = await collector.until(1, ({ name }) => name === "process default");
        await collector.until(3, ({ traceId }) => traceId === attempt?.traceId);
        assert.equal(collector.requests[0]?.headers.get("content-encoding"), "gzip");
      });
      await test.step("the clients of the brokers that it brings try to connect", async () => {
        const address = `127.0.0.1:${freePort()}`;
        const connections = {
          kafka: { type: "kafka", hosts: [address], namespaces: null },
          amqp: { type: "amqp", hosts: [address], namespaces: null },
          sqs: {
            type: "sqs",
            region: "us-east-1",
            endpoint: `http://${address}`,
            namespaces: null,
          },
        };
        await Deno.writeTextFile(`${dir}/brokers.json`, JSON.stringify({ connections }));
        const { stdout } = await new Deno.Command(orrery, {
          args: ["doctor", "--config", "brokers.json", "--http", "127.0.0.1:0"],
          cwd: dir,
          env: {
            AWS_ACCESS_KEY_ID: "dummy",
            AWS_SECRET_ACCESS_KEY: "dummy",
            AWS_EC2_METADATA_DISABLED: "true",
          },
        }).output();
        for (const name of Object.keys(connections)) {
          assert.match(
            new TextDecoder().decode(stdout),
            RegExp(`connections.${name}.*ECONNREFUSED`),
          );
        }
      });
      await test.step("it explains Plug'n'Play", async () => {
        const asYarn = 'process.versions.pnp = "3"; require(process.argv[1])';
        await assert.rejects(run(dir, "node", "-e", asYarn, orrery), /nodeLinker node-modules/);
      });
      await test.step("init writes a test that passes", async () => {
        await run(dir, orrery, "init");
        await run(dir, "npm", "test");
      });
      await test.step("a test node has pages, a history and ordered jobs in Node.js", async () => {
        assert.equal(await run(dir, "node", "paging.js"), "1 3\ncompleted\n");
      });
      await test.step("a test node runs a worker's handler from CommonJS", async () => {
        assert.equal(await run(dir, "node", "common.cjs"), "true\n");
      });
      await checkBundledTestNode(test, dir, (...command) => run(dir, ...command));
      await using node = new Deno.Command(orrery, {
        args: ["node", "--http", "127.0.0.1:0"],
        cwd: dir,
        stdin: "null",
        stdout: "piped",
      }).spawn();
      const url = await readyUrl(node.stdout);
      await checkBundledCommand(test, { dir, url }, (...command) => run(dir, ...command));
      const library = (dir: string, name: string) => ({
        dir,
        name,
        url,
        node: (...args: string[]) => run(dir, "node", ...args),
      });
      await test.step("client and worker compile and run under each module setting", async () => {
        await checkModuleKinds(library(dir, "orrery"));
      });
      await test.step("orrery-bullmq takes BullMQ's place under @nestjs/bullmq", async () => {
        const app = await machine.emptyFolder();
        await checkNestjs(
          { dir: app, tarball: bullMqTarball, url },
          (...command) => run(app, ...command),
        );
      });
      await test.step("orrery-bullmq compiles with TypeScript 4.8, also by BullMQ's inner paths", async () => {
        const app = await machine.emptyFolder();
        await checkOldTypescript(
          { dir: app, tarball: bullMqTarball },
          (...command) => run(app, ...command),
        );
      });
      await test.step("orrery-sdk has them and the test node without the server", async () => {
        const app = `${dir}/application`;
        await Deno.mkdir(app);
        await Deno.writeTextFile(`${app}/package.json`, "{}");
        await run(app, "npm", "install", ...INSTALL, sdkTarball);
        assert.equal(await run(app, "ls", "node_modules"), "eventsource-parser\norrery-sdk\n");
        await checkModuleKinds(library(app, "orrery-sdk"));
        checkDefinitionUses(library(app, "orrery-sdk"));
        await checkBundles(library(app, "orrery-sdk"));
        const licenses = `${app}/node_modules/orrery-sdk/dist/test_node.LICENSES.txt`;
        assert.doesNotMatch(await Deno.readTextFile(licenses), /^(graphql|nodemailer) /m);
        for (const [name, cwd] of [["orrery", dir], ["orrery-sdk", app]] as const) {
          assert.equal(await run(cwd, "node", "-e", bullMqUse(name), url), "ran ran\n");
        }
        await Deno.writeTextFile(`${app}/workflow.mjs`, WORKFLOW_TEST);
        assert.equal(await run(app, "node", "workflow.mjs"), WORKFLOW_OUTPUT);
        await Deno.writeTextFile(
          `${app}/common.cjs`,
          COMMON_JS_TEST.replaceAll("orrery/", "orrery-sdk/"),
        );
        assert.equal(await run(app, "node", "common.cjs"), "true\n");
      });
      const nodePath = findRuntime(RUNTIMES.find(({ command }) => command === "node")!);
      for (const [name, cwd] of [["orrery", dir], ["orrery-sdk", `${dir}/application`]] as const) {
        await test.step({
          name: `the test node of ${name} passes its own tests on Node.js`,
          ignore: nodePath === undefined,
          fn: () =>
            checkTestNode({ dir: cwd, name, node: (...args) => run(cwd, nodePath!, ...args) }),
        });
      }
      await onEachRuntime(test, ["node", "bun"], async (runtime, program) => {
        await using node = new Deno.Command(runtime.command === "node" ? program : "node", {
          args: [orrery, "node", "--http", "127.0.0.1:0"],
          cwd: await machine.emptyFolder(),
          stdin: "null",
          stdout: "piped",
        }).spawn();
        const url = await readyUrl(node.stdout);
        const app = `${dir}/application`;
        for (const [name, cwd] of [["orrery", dir], ["orrery-sdk", app]] as const) {
          await Deno.writeTextFile(`${cwd}/smoke.mjs`, javaScriptSmoke(name));
          assertSmokePassed(runtime, await run(cwd, program, "smoke.mjs", url));
        }
        assert.equal(await run(app, program, "workflow.mjs"), WORKFLOW_OUTPUT);
        assert.equal(await run(app, program, "common.cjs"), "true\n");
        await Deno.writeTextFile(`${app}/cancel.mjs`, LOST_CANCEL);
        assert.equal(await run(app, program, "cancel.mjs", url), "cancelled 2\n");
      });
      for (const runtime of RUNTIMES.filter(({ command }) => command === "node")) {
        const program = findRuntime(runtime);
        await test.step({
          name: `the recipe for a TypeScript worker works on Node.js ${runtime.version}`,
          ignore: program === undefined,
          fn: () => followTypescriptRecipe(machine, { tarball, node: program! }),
        });
      }
      await test.step("orrery-sdk works with other packages", async (test) => {
        const app = await machine.emptyFolder();
        const packages = [sdkTarball, SENTRY_PACKAGE, ...NEXT_PACKAGES];
        await Deno.writeTextFile(`${app}/package.json`, "{}");
        await run(app, "npm", "install", "--ignore-scripts", "--no-package-lock", ...packages);
        await test.step("Sentry gets failures and spans, but not the worker's requests", () =>
          checkSentry(library(app, "orrery-sdk")));
        await test.step("a production build of Next.js retries, waits and stops", () =>
          checkNextjs(machine, { dir: app, url }));
      });
      assert.equal(await stampsOf(machine, `${dir}/node_modules/orrery`), installed);
    } finally {
      await Deno.remove(dir, { recursive: true });
    }
  },
});
