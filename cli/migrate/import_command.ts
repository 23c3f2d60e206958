/**
 * ImportCommand: `import FILE|URL`: a file of jobs, or what another scheduler holds.
 * @module
 */
import type { ProgramCommand, RunProgram } from "../command.ts";
import type { OptionName } from "../options.ts";
import { importJobs } from "../runs/import_jobs.ts";

/** The options of each source, beside `--source`, `--dry-run` and `--id-prefix`. */
const SOURCE_OPTIONS = {
  "jobs": [
    "name",
    "timezone",
    "decimal",
    "text",
    "column",
    "sheet",
    "batch",
    "again",
    "skip-imported",
    "skip-started",
    "restart-started",
  ],
  "crontab": ["timezone", "queue", "user", "home", "secret-variable", "overwrite"],
  "sidekiq": ["timezone", "overwrite"],
  "solid-queue": ["timezone", "overwrite"],
  "bullmq": [
    "timezone",
    "queue",
    "name",
    "prefix",
    "force",
    "keep-ids",
    "keep-queues",
    "overwrite",
  ],
  "pg-boss": ["queue", "name", "prefix", "force", "keep-queues", "overwrite"],
} as const satisfies Readonly<Record<string, readonly OptionName[]>>;

const SOURCES = Object.keys(SOURCE_OPTIONS) as (keyof typeof SOURCE_OPTIONS)[];
const ALL_OPTIONS = [...new Set(Object.values(SOURCE_OPTIONS).flat())];

const run: RunProgram = async (plan, world) => {
  const { operands: [operand = "-"], values } = plan;
  const source = SOURCES.find((known) => known === (values.source ?? sourceOf(operand)));
  if (source === undefined) throw new Error(`--source takes ${SOURCES.join(", ")}`);
  const own: readonly string[] = SOURCE_OPTIONS[source];
  const stray = ALL_OPTIONS.find((option) => option in values && !own.includes(option));
  if (stray !== undefined) {
    throw new Error(`import does not accept --${stray} with --source ${source}`);
  }
  if (values["keep-ids"] && (values.name ?? values["id-prefix"]) !== undefined) {
    throw new Error("--keep-ids keeps the jobs' names and ids: leave out --name and --id-prefix");
  }
  if (operand.includes("://") && source !== sourceOf(operand)) {
    throw new Error(`the URL does not match --source ${source}`);
  }
  // It would be taken for a file, and printed as one that is missing.
  if (!operand.includes("://") && /:.*@.*:\d|\bpassword=/.test(operand)) {
    throw new Error("give the source as a URL that begins with redis://, rediss:// or postgres://");
  }
  if (source === "jobs") return await importJobs(plan, world);
  const { migrate } = await import("./migrate.ts");
  return await migrate(source, plan, world);
};

/** No message repeats a URL: it may hold a password. */
function sourceOf(operand: string): keyof typeof SOURCE_OPTIONS {
  if (/^rediss?:\/\//.test(operand)) return "bullmq";
  if (/^postgres(ql)?:\/\//.test(operand)) return "pg-boss";
  if (!operand.includes("://")) return "jobs";
  throw new Error("import reads files, and URLs of redis://, rediss:// and postgres://");
}

/** The command. */
export const IMPORT_COMMAND: ProgramCommand = {
  takes: "FILE|URL",
  summary: "import JSON, YAML, CSV, Excel, cron, Sidekiq, Solid Queue, BullMQ or pg-boss",
  options: ["source", "dry-run", "id-prefix", ...ALL_OPTIONS],
  meanings: {
    "dry-run": "show what would be imported and skipped, without importing",
    "id-prefix":
      "prefix for job ids; rows of a file are then known by their lines, not their content",
    name: "handler for all jobs; a column called name then goes into the payload",
    timezone: "time zone for times and rules that don't specify one",
    queue: "import only this BullMQ or pg-boss queue; for a crontab, the queue to use",
  },
  examples: [
    "import jobs.ndjson --id-prefix nightly-2027-01-01-",
    "import customers.csv --name send-invoice --dry-run",
    "import orders.xlsx --sheet March --name ship --column Email=payload.email",
    "import redis://localhost:6379 --timezone UTC --dry-run",
    "import redis://localhost:6379 --timezone UTC --keep-ids",
    "import postgres://app@localhost/shop",
    "import config/schedule.yml --source sidekiq --timezone UTC",
    "import config/recurring.yml --source solid-queue --timezone UTC",
    "import - --source crontab --timezone Europe/Berlin",
  ],
  run,
};
