/**
 * Prints a program as TypeScript. outside.ts has the functions that it calls.
 * @module
 */
import {
  type Block,
  functionsOf,
  type Loser,
  type Program,
  type Statement,
  type Step,
  type Task,
} from "../program.ts";
import { inLoop, keyOf, type Lines, placeOf, quoted, type Scope, textOf } from "../source.ts";

export function printTypeScript(program: Program): string {
  const scope = { program: program.name, items: [] };
  const lines = functionsOf(program).flatMap(({ name, body }) => [
    `export async function ${name}(ctx: HandlerContext, at: Key) {`,
    functionBody(body, scope),
    "}",
  ]);
  return textOf(lines, "  ");
}

function functionBody(body: Block, scope: Scope): Lines {
  return ["const seen: unknown[] = [];", ...block(body, scope), "return seen;"];
}

function block(statements: Block, scope: Scope): Lines {
  return statements.flatMap((one) => statement(one, scope));
}

function statement(one: Statement, scope: Scope): Lines {
  switch (one.op) {
    case "sleep":
      return [`await ${task(one, scope)};`];
    case "time-out":
      return [`seen.push(await ctx.waitFor("${one.name}", { timeout: 3 }));`];
    case "due":
      return [
        `const ${one.name} = await ctx.step("${one.name}", () => Date.now() + 5);`,
        `await ctx.sleep(${one.name} - Date.now());`,
      ];
    case "loop": {
      const item = `${one.name}Item`;
      const loaded = (value: string) => `await ctx.step("${one.name}", () => ${value})`;
      const items = one.over === "list"
        ? loaded(`[${one.items.join(", ")}]`)
        : `Object.keys(${
          loaded(`new Map([${one.items.map((key) => `[${key}, 1]`).join(", ")}])`)
        })`;
      return [`for (const ${item} of ${items}) {`, block(one.body, inLoop(scope, item)), "}"];
    }
    case "resume": {
      const { name, rounds, body } = one;
      return [
        `for (let ${name} = Number(ctx.lastCheckpoint ?? 0); ${name} < ${rounds}; ${name}++) {`,
        ["const seen: unknown[] = [];", ...block(body, inLoop(scope, name))],
        "}",
      ];
    }
    case "checkpoint":
      return [`await ctx.checkpoint(${one.loop}${one.isNext ? " + 1" : ""});`];
    case "each": {
      const { name, size, concurrency } = one;
      const child = `"${scope.program}_${name}"`;
      const items = one.source === "list"
        ? `jobs(${child}, ${size}, ${keyOf(scope)})`
        : `cursor(${child}, ${placeOf(name, scope)})`;
      return [
        `const ${name} = await ctx.callEach("run", ${items}, { concurrency: ${concurrency} });`,
        `seen.push(${name}.total, ${name}.failed);`,
        `seen.push(await ctx.step("${name}", () => close(${name}, ${placeOf(name, scope)})));`,
      ];
    }
    case "all":
      return [
        "seen.push(await Promise.all([",
        one.branches.flatMap((body) => ["(async () => {", functionBody(body, scope), "})(),"]),
        "]));",
      ];
    case "late":
      return [
        `const ${one.name} = ${task(one.task, scope)};`,
        ...block(one.body, scope),
        `seen.push(await ${one.name});`,
      ];
    case "race": {
      const winner = task(one.winner, scope);
      const racers = [
        ...one.losers.map((each) => loser(each, scope)),
        one.isWrapped ? wrapped(winner) : winner,
      ];
      return ["seen.push(await Promise.race([", racers.map((racer) => `${racer},`), "]));"];
    }
    case "close-race": {
      const { name } = one;
      const winner = `await Promise.race(${name}.map((racer, index) => racer.then(() => index)))`;
      return [
        `const ${name} = [`,
        one.racers.map((racer) => `${task(racer, scope)},`),
        "];",
        `saw(${winner}, ${placeOf(name, scope)});`,
        `seen.push(await Promise.all(${name}));`,
      ];
    }
    case "continue": {
      const next = `return ctx.continueAsNew({ run: "${scope.program}", at: ["next"] });`;
      return ["if (!hasContinued(at)) {", [...block(one.body, scope), next], "}"];
    }
    case "if-continued":
      return ["if (hasContinued(at)) {", block(one.body, scope), "}"];
    case "try": {
      const { caught, last } = one;
      const endings = {
        "go on": `seen.push(${caught?.isRead ? "reasonOf(error)" : '"caught"'});`,
        rethrow: "throw error;",
        wrap: "throw new Error(`gave up: ${reasonOf(error)}`, { cause: error });",
      };
      return [
        "try {",
        block(one.body, scope),
        ...caught
          ? ["} catch (error) {", [...block(caught.body, scope), endings[caught.then]]]
          : [],
        ...last ? ["} finally {", block(last, scope)] : [],
        "}",
      ];
    }
    default:
      return [`seen.push(await ${task(one, scope)});`];
  }
}

function task(one: Task, scope: Scope): string {
  switch (one.op) {
    case "step":
      return step(one, scope);
    case "sleep":
      return `ctx.sleep(${one.ms}${one.name ? `, { name: "${one.name}" }` : ""})`;
    case "signal":
      return `ctx.waitFor("${one.name}"${one.hasTimeout ? ', { timeout: "1h" }' : ""})`;
    case "call": {
      const tags = one.tags.length > 0 ? `, tags: new Set([${quoted(one.tags)}])` : "";
      const payload = `{ run: "${scope.program}_${one.name}", at: [${keyOf(scope)}]${tags} }`;
      return `ctx.call("run", ${payload}${one.isNamed ? `, { name: "${one.name}" }` : ""})`;
    }
  }
}

function step({ name, isNamedByItem, attempts, hasUndo }: Step, scope: Scope): string {
  const title = isNamedByItem && scope.items.length > 0
    ? `\`${name} ${scope.items.map((item) => `\${${item}}`).join(" ")}\``
    : `"${name}"`;
  const options = [
    ...attempts ? [`retry: { attempts: ${attempts}, base: "2ms" }`] : [],
    ...hasUndo ? ['undo: "undo"'] : [],
  ];
  const rest = options.length > 0 ? `, { ${options.join(", ")} }` : "";
  return `ctx.step(${title}, () => act(${placeOf(name, scope)})${rest})`;
}

function loser(one: Loser, scope: Scope): string {
  if (one.op === "hour") return `ctx.sleep("1h", { name: "${one.name}" })`;
  if (one.op === "signal") return task(one, scope);
  const parts = one.of.map((part) => loser(part, scope)).join(", ");
  return one.op === "function" ? wrapped(parts) : `Promise.${one.op}([${parts}])`;
}

function wrapped(promise: string): string {
  return `(async () => await ${promise})()`;
}
