/**
 * ManualShell: runs the manual's `curl` and `orrery` commands in this process, because a process for each would take
 * longer than all the examples. It knows only what they need, and throws at anything else that a shell would interpret.
 * @module
 */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { PROCESS_WORLD } from "../../cli/process_world.ts";

/** A comment, a continued line, a line's end, a word with quoted parts, or a character that a shell interprets. */
const TOKEN = /#.*|\\\n|\n|(?:'[^']*'|[\w@%+=:,./-])+|\S/g;

/** The words of each command. */
export function commandsOf(script: string): string[][] {
  const commands: string[][] = [[]];
  for (const [token] of script.matchAll(TOKEN)) {
    if (token === "\n") commands.push([]);
    else if (token.startsWith("#") || token === "\\\n") continue;
    else if (/^[^\w@%+=:,./-]$/.test(token)) throw new Error(`${token} needs quotes in ${script}`);
    else commands.at(-1)!.push(token.replaceAll("'", ""));
  }
  return commands.filter((words) => words.length > 0);
}

/** What a script runs against. */
export interface ShellTarget {
  readonly url: string;
  readonly fetch: typeof fetch;
  /** What the page says that its commands may warn of. */
  readonly warning?: RegExp;
}

/** Runs the commands, and returns the output of each. Each must succeed without a warning. */
export async function runScript(script: string, target: ShellTarget): Promise<string[]> {
  const outputs: string[] = [];
  for (const [program, ...args] of commandsOf(script)) {
    assert.ok(program === "curl" || program === "orrery", `can't run ${program}`);
    outputs.push(await (program === "curl" ? curl : orrery)(args, target));
  }
  return outputs;
}

async function curl(args: string[], { url, fetch }: ShellTarget): Promise<string> {
  const headers = new Headers();
  let address = "", method, body;
  for (let word = args.shift(); word !== undefined; word = args.shift()) {
    if (word === "-X") method = args.shift();
    else if (word === "-d") body = args.shift();
    else if (word === "-H") headers.append(...args.shift()!.split(/: (.*)/, 2) as [string, string]);
    else if (word.startsWith(`${url}/`)) address = word;
    else assert.match(word, /^-[is]$/);
  }
  if (body !== undefined && !headers.has("content-type")) {
    headers.set("content-type", "application/x-www-form-urlencoded");
  }
  method ??= body === undefined ? "GET" : "POST";
  const response = await fetch(address, { method, headers, body: body ?? null });
  const text = await response.text();
  assert.ok(response.ok && !/"(warnings|errors)":/.test(text), `${method} ${address}: ${text}`);
  return text;
}

async function orrery(args: string[], { url, fetch, warning }: ShellTarget): Promise<string> {
  const printed: string[] = [];
  const complaints: string[] = [];
  const code = await execute(args, {
    ...PROCESS_WORLD,
    status: null,
    env: (name) => name === "ORRERY_URL" ? url : undefined,
    fetch,
    print: (line) => void printed.push(line),
    complain: (line) => void (warning?.test(line) ? printed : complaints).push(line),
  }, { version: "1" });
  assert.deepEqual({ args, code, complaints }, { args, code: 0, complaints: [] });
  return printed.join("\n");
}
