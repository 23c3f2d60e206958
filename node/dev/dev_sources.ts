/**
 * DevSources: the configuration of `orrery dev`: as of a node, except for its store, its workers and `cluster.json`.
 * @module
 */
import { parseArguments, readEnvironment } from "../../config/flags.ts";
import { CONFIG_FILE_DEFAULT, type ConfigSources } from "../../config/load.ts";

/** The folder of its store, in the project. */
export const OWN_DIR = ".orrery";
const STORE = `sqlite:${OWN_DIR}/dev.db`;
/** Every further one would have to be restarted whenever a file is saved. */
const WORKERS = "1";

/** A node's sources, changed for `orrery dev`; `hasOwnStore`: no flag names another store. */
export function devSources({ args, env, readFile }: ConfigSources): {
  readonly sources: ConfigSources;
  readonly hasOwnStore: boolean;
  /** Says what it ignores of `cluster.json`, if anything. */
  readonly note: string | undefined;
} {
  const flags = parseArguments(args).settings;
  const isNamed = (name: string, settings = flags) =>
    settings.some(({ flag }) => flag.name === name);
  const hasOwnStore = !isNamed("store");
  const own = [
    ...(hasOwnStore ? ["--store", STORE] : []),
    ...(isNamed("workers") ? [] : ["--workers", WORKERS]),
  ];
  // The project's production configuration, with its alert channels, is not meant for development.
  const passesOver = !isNamed("config", [...readEnvironment(env), ...flags]);
  const file = passesOver ? timeoutOfFile(readFile) : undefined;
  // That variable belongs to the store in ORRERY_STORE, and SQLite would refuse it.
  const { ORRERY_ACCEPT_DATA_LOSS: _, ...ofOwnStore } = env;
  return {
    sources: {
      args: [...args, ...own],
      env: hasOwnStore ? ofOwnStore : env,
      readFile: (path) => file && path === CONFIG_FILE_DEFAULT ? file.text : readFile(path),
    },
    hasOwnStore,
    note: file?.note,
  };
}

/** Reduces `cluster.json` to the fields that set the default timeout, so that attempts end as in production. */
function timeoutOfFile(readFile: ConfigSources["readFile"]): { text?: string; note?: string } {
  try {
    const { $schema: _, defaults, handlers, ...others } = JSON.parse(
      readFile(CONFIG_FILE_DEFAULT) ?? "{}",
    );
    const { timeout, idleTimeout, stepsRestartTimeout, ...ofHandlers } = handlers ?? {};
    const ignored = [
      ...Object.keys(others),
      ...Object.keys(ofHandlers).map((name) => `handlers.${name}`),
    ].join(", ");
    const note =
      `orrery dev reads only the handlers' timeout from ${CONFIG_FILE_DEFAULT}, and ignores ${ignored}. ` +
      `To use the whole file, add --config ${CONFIG_FILE_DEFAULT}`;
    // Ignoring the last one would change what `timeout` means, so it is left to be refused.
    const text = JSON.stringify({
      defaults,
      handlers: { timeout, idleTimeout, stepsRestartTimeout },
    });
    return { text, ...(ignored !== "" && { note }) };
  } catch {
    // The parser's message could quote a password.
    return {
      note:
        `orrery dev ignores ${CONFIG_FILE_DEFAULT}, which it can't read: orrery doctor says why`,
    };
  }
}
