/**
 * Prints a program as TypeScript. outside.ts has the functions that it calls.
 * @module
 */
import {
  type Block,
  functionsOf,
  type Keyed,
  type Loser,
  type Program,
  type Statement,
  type Step,
  type Task,
  type Trait,
} from "../program.ts";
import {
  inLoop,
  keyOf,
  keyOptionOf,
  type Lines,
  listOf,
  needsFacts,
  type Options,
  placeOf,
  quoted,
  type Scope,
  scopeOf,
  textOf,
} from "../source.ts";

const IS_DECLINED: Readonly<Record<Trait, string>> = {
  name: 'error.name === "Declined"',
  class: "error instanceof Declined",
  field: "error.status === 402",
  "nested field": "error.response?.data?.status === 402",
};

export function printTypeScript(program: Program): string {
  const scope = scopeOf(program);
  const lines = functionsOf(program).flatMap(({ name, body }) => [
    `export async function ${name}(ctx: HandlerContext, at: Key) {`,
    needsFacts(body) ? [`const facts = await factsOf("${name}");`] : [],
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
      return [`seen.push(await ctx.waitFor("${one.name}"${options(one, scope, { timeout: 3 })}));`];
    case "due":
      return [
        `const ${one.name} = await ctx.step("${one.name}", () => Date.now() + 5${
          options(one, scope)
        });`,
        `await ctx.sleep(${one.name} - Date.now()${options(one, scope)});`,
      ];
    case "loop": {
      const item = `${one.name}Item`;
      const loaded = (value: string) =>
        `await ctx.step("${one.name}", () => ${value}${options(one, scope)})`;
      const items = one.over === "list"
        ? loaded(`[${one.items.join(", ")}]`)
        : `Object.keys(${
          loaded(`new Map([${one.items.map((key) => `[${key}, 1]`).join(", ")}])`)
        })`;
      return [`for (const ${item} of ${items}) {`, block(one.body, inLoop(scope, item)), "}"];
    }
    case "unordered": {
      const items = one.over === "turned"
        ? `turned(facts, "${scope.program}", ${quoted(one.items)})`
        : `shuffled(${quoted(one.items)})`;
      const all = one.over === "set"
        ? `new Set(${items})`
        : `new Map(${items}.map((key) => [key, 1])).keys()`;
      return [`for (const ${one.name} of ${all}) {`, round(one, scope), "}"];
    }
    case "resume":
      return [
        "const first = ctx.lastCheckpoint;",
        ...block(one.first, scope),
        ...rounds(one, "first", scope),
      ];
    case "walk":
      return [
        `await ctx.step("${one.name}", async () => {`,
        rounds(one, one.by === "cursor" ? "ctx.currentStep().cursor" : "ctx.lastCheckpoint", scope),
        `}${options(one, scope, { retry: retry(one.attempts) })});`,
      ];
    case "checkpoint": {
      const method = one.by === "cursor" ? "currentStep().saveCursor" : "checkpoint";
      const save = `ctx.${method}(${one.loop}${one.isNext ? " + 1" : ""})`;
      if (one.by !== "step") return [`await ${save};`];
      return [`await ctx.step("save", () => ${save}${options(one, scope)});`];
    }
    case "every":
      return [`if (${one.loop} % ${one.every} === 0) {`, block(one.body, scope), "}"];
    case "postpone":
      return [`if (isBusy(facts, ${placeOf(one.name, scope)})) ctx.postpone("1s");`];
    case "submit": {
      const payload = `{ run: "${scope.program}_${one.name}", at: [${keyOf(scope)}] }`;
      return [`await ctx.submit("run", ${payload});`];
    }
    case "decide":
      return either(IS_DECLINED[one.by], one, scope);
    case "edit": {
      const patched = one.isPatched ? `, () => ctx.patched("${one.name}")` : "";
      return either(`takesNewWay(facts, "${scope.program}"${patched})`, one, scope);
    }
    case "each": {
      const { name, size, concurrency, maxFailures } = one;
      const child = `"${scope.program}_${name}"`;
      const items = one.source === "list"
        ? `jobs(${child}, ${size}, ${keyOf(scope)})`
        : `cursor(${child}, ${placeOf(name, scope)})`;
      const [rest, key] = [options(one, scope, { concurrency, maxFailures }), options(one, scope)];
      return [
        `const ${name} = await ctx.callEach("${scope.handler}", ${items}${rest});`,
        `seen.push(${name}.total, ${name}.failed);`,
        `seen.push(await ctx.step("${name}", () => close(${name}, ${
          placeOf(name, scope)
        })${key}));`,
      ];
    }
    case "all": {
      const [open, close] = one.limiter === undefined
        ? ["(", ")()"]
        : [`limited("${scope.program}", ${one.limiter}, `, ")"];
      return [
        `seen.push(await ${one.settles ? "settled" : "Promise.all"}([`,
        one.branches.flatMap((body) => [
          `${open}async () => {`,
          functionBody(body, scope),
          `}${close},`,
        ]),
        "]));",
      ];
    }
    case "linger":
      return ["await linger();"];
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

function rounds(loop: Statement & { op: "resume" | "walk" }, first: string, scope: Scope): Lines {
  const { name } = loop;
  const head = `for (let ${name} = ${first} ?? 0; ${name} < ${loop.rounds}; ${name}++) {`;
  return [head, round(loop, scope), "}"];
}

function round({ name, body }: { name: string; body: Block }, scope: Scope): Lines {
  return ["const seen: unknown[] = [];", ...block(body, inLoop(scope, name))];
}

function either(test: string, { yes, no }: { yes: Block; no: Block }, scope: Scope): Lines {
  return [`if (${test}) {`, block(yes, scope), "} else {", block(no, scope), "}"];
}

/** The last argument of a step or wait, with its comma. */
function options(one: Keyed, scope: Scope, others: Options = {}): string {
  const list = listOf({ ...others, key: keyOptionOf(one, scope) }, ": ");
  return list && `, { ${list} }`;
}

function retry(attempts: number | undefined): Options[string] {
  return attempts && `{ attempts: ${attempts}, base: "2ms" }`;
}

function task(one: Task, scope: Scope): string {
  switch (one.op) {
    case "step":
      return step(one, scope);
    case "sleep":
      return `ctx.sleep(${one.ms}${options(one, scope, { name: one.name && `"${one.name}"` })})`;
    case "signal":
      return `ctx.waitFor("${one.name}"${
        options(one, scope, {
          timeout: one.hasTimeout && '"1h"',
          keylessSignals: one.key && "true",
        })
      })`;
    case "call": {
      const tags = one.tags.length > 0 ? `, tags: new Set([${quoted(one.tags)}])` : "";
      const payload = `{ run: "${scope.program}_${one.name}", at: [${keyOf(scope)}]${tags} }`;
      const others = { name: one.isNamed && `"${one.name}"`, undo: one.hasUndo && '"undo"' };
      return `ctx.call("${scope.handler}", ${payload}${options(one, scope, others)})`;
    }
  }
}

function step(one: Step, scope: Scope): string {
  const { name, isNamedByItem, attempts, hasUndo } = one;
  const action = `act(${placeOf(name, scope)}${one.takesLast ? ", seen.at(-1)" : ""})`;
  if (one.isBare) return action;
  const title = isNamedByItem && scope.items.length > 0
    ? `\`${one.title ?? name} ${scope.items.map((item) => `\${${item}}`).join(" ")}\``
    : `"${one.title ?? name}"`;
  const rest = options(one, scope, { retry: retry(attempts), undo: hasUndo && '"undo"' });
  const work = one.postpones ? `orPostpone(ctx, "${one.postpones}", ${action})` : action;
  return `ctx.step(${title}, () => ${work}${rest})`;
}

function loser(one: Loser, scope: Scope): string {
  if (one.op === "hour") return `ctx.sleep("1h"${options(one, scope, { name: `"${one.name}"` })})`;
  if (one.op === "signal") return task(one, scope);
  const parts = one.of.map((part) => loser(part, scope)).join(", ");
  return one.op === "function" ? wrapped(parts) : `Promise.${one.op}([${parts}])`;
}

function wrapped(promise: string): string {
  return `(async () => await ${promise})()`;
}
