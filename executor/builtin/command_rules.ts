/**
 * CommandRules: parses the payload of a `command` job, and checks that its program is allowed. Pure.
 *
 * Intuition: there is no shell, so nothing in the arguments is interpreted. The program must be in the operator's list:
 * a plain name there allows that name, found in the node's own PATH; a path allows exactly that path.
 * @module
 */
import { invalid } from "../../handler/attempt/payload_schema.ts";
import type { SecretRef } from "../../runtime/secrets/source.ts";
import { record, secretRef, textsAndSecrets } from "./payload.ts";

/** A parsed payload. */
export interface CommandPayload {
  readonly program: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Variables whose values are secrets that the payload names. */
  readonly secretEnv: Readonly<Record<string, SecretRef>>;
  readonly cwd: string | undefined;
  readonly stdin: string | SecretRef | undefined;
}

const ARGS_MAX = 1_000;
/**
 * Variables by which loaders, shells and interpreters run code, or find another program: with them, an allowed program
 * could be made to run any other.
 */
const CODE_VARIABLES =
  /^(PATH|LD_.*|DYLD_.*|GCONV_PATH|BASH_ENV|BASH_FUNC_.*|ENV|SHELLOPTS|BASHOPTS|PS4|IFS|PROMPT_COMMAND|ZDOTDIR|NODE_OPTIONS|NODE_PATH|DENO_.*|PYTHON.*|PERL.*|RUBY.*|LUA_.*|JAVA_TOOL_OPTIONS|_JAVA_OPTIONS|JDK_JAVA_OPTIONS|CLASSPATH|GIT_.*|EDITOR|VISUAL|PAGER|ORRERY_.*)$/;

/** A program that the operator does not allow. Not retried. */
class CommandRefusedError extends Error {
  override readonly name = "CommandRefusedError";
  readonly retryable = false;
}

/** Parses `{argv, env?, cwd?, stdin?}` and checks the program against `allow`. */
export function readCommandPayload(payload: unknown, allow: readonly string[]): CommandPayload {
  const { argv, env, cwd, stdin } = record("command", payload);
  if (
    !Array.isArray(argv) || argv.length === 0 || argv.length > ARGS_MAX ||
    !argv.every((arg) => typeof arg === "string" && !arg.includes("\0"))
  ) {
    throw invalid(`command: \`argv\` must be a list of 1 to ${ARGS_MAX} strings`);
  }
  const [program, ...args] = argv as [string, ...string[]];
  if (!allow.includes(program) || program.includes("/") && !program.startsWith("/")) {
    throw new CommandRefusedError(
      `the program ${JSON.stringify(program)} is not in executors.command.allow`,
    );
  }
  return {
    program,
    args,
    ...readEnv(env),
    cwd: optionalText(cwd, "cwd"),
    stdin: typeof stdin === "object" && stdin !== null
      ? withoutUser(secretRef(stdin, "command: `stdin`"), "`stdin`")
      : optionalText(stdin, "stdin"),
  };
}

function readEnv(value: unknown): Pick<CommandPayload, "env" | "secretEnv"> {
  const { texts: env, secrets: secretEnv } = textsAndSecrets(value, "command: env");
  for (const [name, ref] of Object.entries(secretEnv)) withoutUser(ref, `env: \`${name}\``);
  const unknown = Object.keys(secretEnv).map((name) => [name, ""] as const);
  for (const [name, text] of [...Object.entries(env), ...unknown]) {
    if (!/^[A-Za-z_][A-Za-z0-9_]*$/.test(name) || text.includes("\0")) {
      throw invalid(
        `command: \`env\` contains ${JSON.stringify(name)}, which is not a valid variable name`,
      );
    }
    if (CODE_VARIABLES.test(name)) {
      throw new CommandRefusedError(
        `the variable ${name} may not be set: it can run other programs`,
      );
    }
  }
  return { env, secretEnv };
}

/** A program gets a secret without additions. */
function withoutUser(ref: SecretRef, what: string): SecretRef {
  if (ref.user === null) return ref;
  throw invalid(`command: ${what}: \`user\` is for HTTP headers`);
}

function optionalText(value: unknown, field: string): string | undefined {
  if (value === undefined || value === null) return undefined;
  if (typeof value !== "string") throw invalid(`command: \`${field}\` must be a string`);
  return value;
}
