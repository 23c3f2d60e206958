/**
 * Migrate: `import` from another scheduler: opens the source, imports its entries, and prints the report.
 * @module
 */
import { namedZone } from "../../actors/schedule/recurrence/zone.ts";
import { TextError } from "../../runtime/files/text.ts";
import { checkedSingleUrl } from "../../runtime/store/redis/link/single_url.ts";
import { queueNameOf } from "../../sdk/typescript/bullmq/names.ts";
import { nameOf } from "../../sdk/typescript/foreign.ts";
import { EXIT, type ExitCode, type ProgramPlan } from "../command.ts";
import { connect } from "../connection.ts";
import { FileError } from "../../services/import/file_error.ts";
import { Progress } from "../progress.ts";
import type { World } from "../world.ts";
import { type Entry, SourceUnreachable } from "./entry.ts";
import { Importer } from "./importer.ts";
import { Report } from "./report.ts";
import { bullMqEntries } from "./sources/bullmq.ts";
import { crontabEntries } from "./sources/crontab.ts";
import { pgBossEntries } from "./sources/pg_boss.ts";
import { sidekiqEntries } from "./sources/sidekiq.ts";
import { solidQueueEntries } from "./sources/solid_queue.ts";

type Source = "crontab" | "sidekiq" | "solid-queue" | "bullmq" | "pg-boss";

const FILE_SOURCES: readonly Source[] = ["crontab", "sidekiq", "solid-queue"];

/** Far more than any file of schedules has. */
const FILE_CHARS_MAX = 1024 * 1024;

/** Imports what the operand names. */
export async function migrate(source: Source, plan: ProgramPlan, world: World): Promise<ExitCode> {
  const { values, json } = plan;
  if (values.timezone !== undefined) namedZone(values.timezone);
  const report = new Report(values["dry-run"] === true);
  const importer = new Importer(connect(plan, world), report, {
    wallMs: world.wallMs,
    tag: `import:${source}`,
    idPrefix: idPrefixOf(source, plan),
    onlyQueue: onlyQueueOf(source, plan),
    overwrites: values.overwrite === true,
    keepsQueues: values["keep-queues"] === true,
  });
  const progress = new Progress(world);
  let read = 0;
  try {
    for await (const entry of await entriesOf(source, plan, world)) {
      if (entry.kind !== "in-use") await importer.add(entry);
      else if (report.dryRun || values.force === true) report.note(source, [entry.text]);
      else {
        world.complain(`nothing was imported: ${entry.text}\nUse --force to import anyway.`);
        return EXIT.refused;
      }
      progress.show({ done: ++read, total: null, note: `${read} read` });
    }
    await importer.end();
  } catch (error) {
    progress.end();
    if (error instanceof FileError || error instanceof TextError) {
      throw new Error(`${plan.operands[0]}: ${error.message}`);
    }
    if (read > 0 && !report.dryRun) {
      world.complain(`stopped with ${report.summary()}; run the same command again to continue`);
    }
    if (!(error instanceof SourceUnreachable)) throw error;
    world.complain(error.message);
    return EXIT.unreachable;
  }
  progress.end();
  world.print(json ? JSON.stringify(report) : report.text());
  return report.skipped.length === 0 ? EXIT.done : EXIT.refused;
}

function idPrefixOf(source: Source, { values }: Pick<ProgramPlan, "values">): string {
  return values["id-prefix"] ?? `${source}:`;
}

/** With a file, `--queue` says where the jobs go, and leaves out no entry. */
function onlyQueueOf(source: Source, { values }: Pick<ProgramPlan, "values">): string | undefined {
  const { queue, prefix } = values;
  if (queue === undefined || FILE_SOURCES.includes(source)) return undefined;
  return values["keep-ids"] ? queueNameOf(queue, prefix) : nameOf(queue);
}

async function entriesOf(
  source: Source,
  { operands: [operand = "-"], values }: ProgramPlan,
  world: World,
): Promise<Iterable<Entry> | AsyncIterable<Entry>> {
  const { timezone, queue, name, prefix, user, home } = values;
  const idPrefix = idPrefixOf(source, { values });
  const keepIds = values["keep-ids"];
  const options = { idPrefix, timezone, queue, name, prefix, keepIds, nowMs: world.wallMs() };
  const text = operand.includes("://") ? operand : await textOf(operand, world);
  switch (source) {
    case "crontab": {
      if (user === undefined && /(^|\/)(etc\/crontab$|cron\.d\/)/.test(operand)) {
        throw new FileError(
          "has a user field in each line: use --user NAME to import one user's lines",
        );
      }
      const login = user ?? world.env("LOGNAME");
      const ownHome = login === world.env("LOGNAME") ? world.env("HOME") : undefined;
      const secretNames = values["secret-variable"];
      return crontabEntries(text, { ...options, user, login, home: home ?? ownHome, secretNames });
    }
    case "sidekiq":
      return await sidekiqEntries(text, options);
    case "solid-queue":
      return await solidQueueEntries(text, options);
    case "bullmq":
      return bullMqEntries(new URL(checkedSingleUrl(urlOf(text, "redis").href)), options);
    case "pg-boss":
      return pgBossEntries(urlOf(text, "postgres"), options);
  }
}

async function textOf(path: string, world: World): Promise<string> {
  const input = await world.openFile(path);
  if ("workbook" in input) throw new FileError("is a workbook or an archive, not text");
  let whole = "";
  for await (const { text } of input.pieces) {
    whole += text;
    if (whole.length > FILE_CHARS_MAX) {
      throw new FileError(`has more than ${FILE_CHARS_MAX} characters: import it in parts`);
    }
  }
  return whole;
}

/** The message doesn't repeat the text: it may hold a password. */
function urlOf(text: string, scheme: string): URL {
  const url = URL.parse(text.trim());
  if (url?.protocol.startsWith(scheme)) return url;
  throw new Error(
    `the store's URL is invalid: use ${scheme}://USER:PASSWORD@HOST:PORT/DATABASE, and ` +
      "percent-encode special characters in the password, such as %23 for #",
  );
}
