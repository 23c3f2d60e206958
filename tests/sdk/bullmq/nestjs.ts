/**
 * Nestjs: an application on `@nestjs/bullmq` with the package `orrery-bullmq` in place of BullMQ, as the guide has it.
 * @module
 */
import assert from "node:assert/strict";
import { basename } from "node:path";
import { ManualExamples } from "../../support/manual_examples.ts";

const PACKAGES = {
  "@nestjs/bullmq": "12.0.2",
  "@nestjs/common": "12.9.0",
  "@nestjs/core": "12.9.0",
  "@types/node": "26.6.13",
  "reflect-metadata": "0.2.2",
  "rxjs": "7.8.2",
  "typescript": "6.0.3",
};
const COMPILER_OPTIONS = {
  module: "nodenext",
  target: "es2022",
  types: ["node"],
  strict: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
};
const APPLICATION = `import "reflect-metadata";
import { Injectable, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import * as nest from "@nestjs/bullmq";
import { Queue, UnrecoverableError } from "bullmq";
import type { Job } from "bullmq/dist/esm/classes/job";

const seen: string[] = [];
let end = () => {};
const ended = new Promise<void>((resolve) => end = resolve);
const note = (line: string) => seen.push(line) === 3 && end();

@nest.Processor("mail", { concurrency: 2 })
class Mailer extends nest.WorkerHost {
  async process(job: Job<{ to: string }, string>) {
    if (job.name === "never") throw new UnrecoverableError("no address");
    if (job.attemptsMade === 0) throw new Error("busy");
    return "sent to " + job.data.to;
  }

  @nest.OnWorkerEvent("failed")
  onFailed(job: Job) {
    note(job.name + " " + job.failedReason);
  }
}

@nest.QueueEventsListener("mail")
class Watcher extends nest.QueueEventsHost {
  @nest.OnQueueEvent("completed")
  onCompleted({ jobId, returnvalue }: { jobId: string; returnvalue: string }) {
    note(jobId + " " + returnvalue);
  }
}

@Injectable()
class Signups {
  constructor(@nest.InjectQueue("mail") readonly queue: Queue<{ to: string }>) {}

  // @ts-expect-error: the types are there, and not "any".
  wrong = () => this.queue.add("welcome", { ot: "ann" });
}

@Module({
  imports: [
    nest.BullModule.forRoot({
      connection: { host: "redis", port: 6379, retryStrategy: (times) => times * 100 },
      defaultJobOptions: { attempts: 3 },
    }),
    nest.BullModule.registerQueue({ name: "mail" }),
  ],
  providers: [Mailer, Watcher, Signups],
})
class Application {}

void NestFactory.createApplicationContext(Application, { logger: false }).then(async (app) => {
  await app.get(Watcher).queueEvents.waitUntilReady();
  await app.get(Signups).queue.add("welcome", { to: "ann" }, { jobId: "ann-" + process.argv[2] });
  await app.get(Signups).queue.add("never", { to: "" });
  await ended;
  await app.close();
  console.log(seen.sort().join("; "));
});
`;

/** Compiles it with the types of its libraries checked, and runs it as CommonJS and as an ES module. */
export async function checkNestjs(
  { dir, tarball, url }: { readonly dir: string; readonly tarball: string; readonly url: string },
  run: (program: string, ...args: string[]) => Promise<string>,
): Promise<void> {
  const manifest = JSON.parse(new ManualExamples("migrating/bullmq.md").block("overrides"));
  Object.assign(manifest.dependencies, PACKAGES);
  await Deno.copyFile(tarball, `${dir}/${basename(tarball)}`);
  const files = {
    "package.json": JSON.stringify(manifest),
    "tsconfig.json": JSON.stringify({ compilerOptions: COMPILER_OPTIONS }),
    "common.cts": APPLICATION,
    "module.mts": APPLICATION,
  };
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(`${dir}/${name}`, text);
  }
  await run("npm", "install", "--ignore-scripts", "--no-package-lock");
  await run("node", "node_modules/typescript/bin/tsc");
  for (const [file, id] of [["common.cjs", "1"], ["module.mjs", "2"]] as const) {
    assert.equal(
      await run("env", `ORRERY_URL=${url}`, "node", file, id),
      `ann-${id} sent to ann; never no address; welcome busy\n`,
    );
  }
}
