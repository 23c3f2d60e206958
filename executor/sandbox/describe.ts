/**
 * Describe: imports handler files in a sandbox, one after another, and reports the exports and the code of each.
 *
 * Intuition: reading a definition means running the file's top level, which is untrusted code. Each file is reported
 * before it runs, so that the host knows which one hangs. When this code begins, Deno has already downloaded the files'
 * imports: from here on, the files themselves take the time.
 *
 * Not here: checking the results (handler/description.ts), time-outs (host/describer.ts).
 * @module
 */
import { reportOf } from "../../handler/attempt/error_report.ts";
import { encodeJson, scheduleAsJson } from "../../handler/attempt/json.ts";
import { isSchema, SCHEMA_MARK } from "../../handler/attempt/payload_schema.ts";
import { withMarks } from "../../handler/attempt/retry_classes.ts";
import type { RawDescription } from "../../handler/description.ts";
import { fileExports } from "../catalog/file_exports.ts";
import type { HandlerCode } from "../catalog/handler_code.ts";
import type { DescribeResult } from "../pool/protocol.ts";
import { type FileImport, importFile, useCompiled } from "../modules/compiled_modules.ts";
import { softenEnvironment } from "./environment.ts";
import type { ModuleOptions } from "../modules/module_hooks.ts";
import { noteModules } from "../modules/recorded_modules.ts";
import { redirectOutput } from "./output.ts";
import { lockDown } from "./lock_down.ts";

/** The sandbox's messages: a file's own code begins, its result, and the end of all. */
export type DescribeMessage =
  | { readonly kind: "describing"; readonly url: string }
  | { readonly kind: "described"; readonly url: string; readonly result: DescribeResult }
  | { readonly kind: "describe-ended" };

/** Longest JSON text of one field of a definition. */
const FIELD_CHARS_MAX = 16 * 1024;

/** The host's only message. */
export interface DescribeSettings extends ModuleOptions {
  /** Names of the environment variables that the files may read. */
  readonly variables: readonly string[];
  /** The modules that were compiled beforehand. */
  readonly code: HandlerCode;
}

/** Describes `files`. */
export function describeFiles(files: readonly FileImport[]): void {
  const start = (event: unknown) =>
    describeAll(files, (event as MessageEvent<DescribeSettings>).data);
  addEventListener("message", start, { once: true });
}

async function describeAll(
  files: readonly FileImport[],
  settings: DescribeSettings,
): Promise<void> {
  const scope = globalThis as unknown as { postMessage(message: DescribeMessage): void };
  const post = scope.postMessage.bind(scope);
  redirectOutput({ line: () => {}, text: () => {} });
  lockDown();
  softenEnvironment(settings.variables);
  // Errors in a file's timers and promises come too late to matter for its definition.
  for (const type of ["unhandledrejection", "error"]) {
    addEventListener(type, (event) => event.preventDefault());
  }
  const codeOf = noteModules(settings.code, settings);
  await useCompiled(settings.code);
  for (const file of files) {
    const [url] = file;
    post({ kind: "describing", url });
    post({ kind: "described", url, result: await describe(file, codeOf) });
  }
  post({ kind: "describe-ended" });
}

async function describe(
  file: FileImport,
  codeOf: ReturnType<typeof noteModules>,
): Promise<DescribeResult> {
  const [url] = file;
  try {
    const raw = fileExports(await importFile(file)).handlers.map(({ definition, exportedAs }) => ({
      ...rawDescription(definition),
      ...(exportedAs !== undefined && { exportedAs }),
    }));
    return { kind: "described", raw, code: codeOf(url) };
  } catch (error) {
    return { kind: "failed", error: reportOf(error), code: codeOf(url) };
  }
}

/** A definition's plain fields, and the type of `run`. Getters may throw: the caller catches. */
function rawDescription(definition: unknown): RawDescription {
  if (typeof definition !== "object" || definition === null) {
    const exportType = definition === null ? "null" : typeof definition;
    return { exportType, runType: "undefined", fields: {} };
  }
  const fields: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(definition)) {
    if (field === "schema" && isSchema(value)) fields[field] = SCHEMA_MARK;
    else if (field === "schedule" && value !== undefined) fields[field] = scheduleAsJson(value);
    else if (field === "retry" && value !== undefined) fields[field] = plain(withMarks(value));
    else if (field !== "run" && value !== undefined) fields[field] = plain(value);
  }
  return {
    exportType: "object",
    runType: typeof (definition as { run?: unknown }).run,
    fields,
  };
}

/** `value` as JSON sees it; `[function]` and similar texts for values that JSON cannot hold. */
function plain(value: unknown): unknown {
  try {
    const options = {
      charsMax: FIELD_CHARS_MAX,
      what: "a field",
      lost() {},
      readBack: { bigint: false },
      nonFinite: () => "null",
    };
    return typeof value === "function" || typeof value === "symbol"
      ? `[${typeof value}]`
      : JSON.parse(encodeJson(value, options));
  } catch {
    return `[${typeof value}]`;
  }
}
