/**
 * Files: what `deno task docs` makes from the code. A unit test fails while one of them is out of date.
 * @module
 */
import { referenceSections, schemaFileText } from "../../config/reference.ts";
import { GENERATED_FILES } from "../api_types/generated.ts";
import { withPart } from "./marks.ts";
import { commandTables, logEventTables, metricTable } from "./tables.ts";

type Text = () => string | Promise<string>;

export const ROOT: URL = new URL("../../", import.meta.url);

/** Their texts, by their paths in the repository. */
export const FILES: Readonly<Record<string, Text>> = {
  ...page("docs/reference/configuration.md", "fields", referenceSections),
  ...page("docs/reference/commands.md", "commands", commandTables),
  ...page("docs/reference/metrics.md", "metrics", metricTable),
  ...page("docs/reference/logs.md", "events", logEventTables),
  "docs/cluster.schema.json": schemaFileText,
  ...GENERATED_FILES,
};

/** A page that is written by hand, except for one part. */
function page(path: string, name: string, part: Text): Record<string, Text> {
  const read = () => Deno.readTextFileSync(new URL(path, ROOT));
  return { [path]: async () => withPart(read(), name, await part()) };
}
