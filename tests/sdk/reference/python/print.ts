/**
 * Prints a program as Python, with `def` or `async def`. outside.py has the functions that it calls.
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
  waitsOf,
} from "../program.ts";
import { inLoop, keyOf, type Lines, placeOf, quoted, type Scope, textOf } from "../source.ts";

export function printPython(program: Program, { isAsync }: { readonly isAsync: boolean }): string {
  const printer = new Printer(isAsync);
  const scope = { program: program.name, items: [] };
  const lines = functionsOf(program).flatMap(({ name, body }) =>
    printer.function(`${name}(ctx, at)`, body, scope)
  );
  return textOf(lines, "    ");
}

class Printer {
  readonly #await: string;
  /** The beginning of the names of the functions in outside.py that must be awaited. */
  readonly #async: string;

  constructor(private readonly isAsync: boolean) {
    this.#await = isAsync ? "await " : "";
    this.#async = isAsync ? "async_" : "";
  }

  function(head: string, body: Block, scope: Scope): Lines {
    return [
      `${this.isAsync ? "async " : ""}def ${head}:`,
      ["seen = []", ...this.#block(body, scope), "return seen"],
    ];
  }

  #block(statements: Block, scope: Scope, list = "seen"): Lines {
    return statements.flatMap((one) => this.#statement(one, scope, list));
  }

  #statement(one: Statement, scope: Scope, list: string): Lines {
    const wait = this.#await;
    const keep = (value: string) => `${list}.append(${value})`;
    switch (one.op) {
      case "sleep":
        return [`${wait}${this.#task(one, scope)}`];
      case "time-out":
        return [
          "try:",
          [keep(`${wait}ctx.wait_for("${one.name}", timeout=ms(3))`)],
          "except orrery.SignalTimeoutError:",
          [keep("None")],
        ];
      case "due":
        return [
          `${one.name} = ${wait}ctx.step("${one.name}", lambda: time.time() + 0.005)`,
          `${wait}ctx.sleep(timedelta(seconds=${one.name} - time.time()))`,
        ];
      case "loop": {
        const item = `${one.name}_item`;
        const items = one.over === "list"
          ? `[${one.items.join(", ")}]`
          : `{${one.items.map((key) => `${key}: 1`).join(", ")}}`;
        return [
          `for ${item} in ${wait}ctx.step("${one.name}", lambda: ${items}):`,
          this.#block(one.body, inLoop(scope, item)),
        ];
      }
      case "resume":
        return [
          `for ${one.name} in range(ctx.last_checkpoint or 0, ${one.rounds}):`,
          ["unused = []", ...this.#block(one.body, inLoop(scope, one.name), "unused")],
        ];
      case "checkpoint":
        return [`${wait}ctx.checkpoint(${one.loop}${one.isNext ? " + 1" : ""})`];
      case "each": {
        const { name, size, concurrency } = one;
        const [child, place] = [`"${scope.program}_${name}"`, placeOf(name, scope)];
        const items = one.source === "list"
          ? `jobs(${child}, ${size}, ${keyOf(scope)})`
          : `${this.#async}cursor(${child}, ${place})`;
        return [
          `${name} = ${wait}ctx.call_each("run", ${items}, concurrency=${concurrency})`,
          keep(`[${name}.total, ${name}.failed]`),
          keep(`${wait}ctx.step("${name}", ${this.#async}close, ${name}, ${place})`),
        ];
      }
      case "all": {
        // A branch may outlive its round of a loop, so it gets the items as arguments.
        const heads = one.branches.map((_, at) => `${one.name}_${at}(${keyOf(scope)})`);
        const names = heads.map((head) => head.split("(")[0]).join(", ");
        return [
          ...one.branches.flatMap((body, at) => this.function(heads[at]!, body, scope)),
          keep(
            this.isAsync
              ? `await asyncio.gather(${heads.join(", ")})`
              : `in_threads([${names}], ${keyOf(scope)})`,
          ),
        ];
      }
      case "late":
        return [
          `${one.name} = ${this.#started(one.task, scope)}`,
          ...this.#block(one.body, scope),
          keep(this.#resultOf(one.name)),
        ];
      case "race": {
        if (!this.isAsync) {
          const losers = one.losers.flatMap(waitsOf).map((each) => this.#loser(each, scope));
          const racers = [...losers, this.#started(one.winner, scope)];
          return [`${one.name} = ctx.first(`, listed(racers), ")", keep(`${one.name}.result()`)];
        }
        const winner = this.#task(one.winner, scope);
        const losers = one.losers.map((each) => this.#loser(each, scope));
        const racers = [...losers, one.isWrapped ? `through(${winner})` : winner];
        return [`${one.name} = await race(`, listed(racers), ")", keep(one.name)];
      }
      case "close-race": {
        const { name } = one;
        const winner = this.isAsync ? `await first_of(${name})` : `ctx.first(*${name})`;
        return [
          `${name} = [`,
          listed(one.racers.map((racer) => this.#started(racer, scope))),
          "]",
          `saw(${name}.index(${winner}), ${placeOf(name, scope)})`,
          keep(`[${this.#resultOf("racer")} for racer in ${name}]`),
        ];
      }
      case "continue": {
        const next = `return ctx.continue_as_new({"run": "${scope.program}", "at": ["next"]})`;
        return ["if not has_continued(at):", [...this.#block(one.body, scope), next]];
      }
      case "if-continued":
        return ["if has_continued(at):", this.#block(one.body, scope)];
      case "try": {
        const { caught, last } = one;
        const endings = {
          "go on": keep(caught?.isRead ? "str(error)" : '"caught"'),
          rethrow: "raise",
          wrap: 'raise RuntimeError(f"gave up: {error}") from error',
        };
        const handling = caught && [...this.#block(caught.body, scope), endings[caught.then]];
        return [
          "try:",
          this.#block(one.body, scope),
          ...handling ? ["except Exception as error:", handling] : [],
          ...last ? ["finally:", this.#block(last, scope)] : [],
        ];
      }
      default:
        return [keep(`${wait}${this.#task(one, scope)}`)];
    }
  }

  /** `start`: the prefix of the methods that don't block. */
  #task(one: Task, scope: Scope, start = ""): string {
    switch (one.op) {
      case "step":
        return `ctx.step(${this.#step(one, scope)})`;
      case "sleep":
        return `ctx.${start}sleep(ms(${one.ms})${one.name ? `, name="${one.name}"` : ""})`;
      case "signal":
        return `ctx.${start}wait_for("${one.name}"${one.hasTimeout ? ', timeout="1h"' : ""})`;
      case "call": {
        const tags = one.tags.length > 0 ? `, "tags": {${quoted(one.tags)}}` : "";
        const payload = `{"run": "${scope.program}_${one.name}", "at": [${keyOf(scope)}]${tags}}`;
        return `ctx.${start}call("run", ${payload}${one.isNamed ? `, name="${one.name}"` : ""})`;
      }
    }
  }

  /** The arguments of `ctx.step`. */
  #step({ name, isNamedByItem, attempts, hasUndo }: Step, scope: Scope): string {
    const title = isNamedByItem && scope.items.length > 0
      ? `f"${name} ${scope.items.map((item) => `{${item}}`).join(" ")}"`
      : `"${name}"`;
    const retry = attempts ? `, retry={"attempts": ${attempts}, "base": "2ms"}` : "";
    const undo = hasUndo ? ', undo="undo"' : "";
    return `${title}, ${this.#async}act, ${placeOf(name, scope)}${retry}${undo}`;
  }

  #started(one: Task, scope: Scope): string {
    if (this.isAsync) return `asyncio.create_task(${this.#task(one, scope)})`;
    if (one.op === "step") return `POOL.submit(ctx.step, ${this.#step(one, scope)})`;
    return this.#task(one, scope, "start_");
  }

  #resultOf(started: string): string {
    return this.isAsync ? `await ${started}` : `${started}.result()`;
  }

  #loser(one: Loser, scope: Scope): string {
    const start = this.isAsync ? "" : "start_";
    if (one.op === "hour") return `ctx.${start}sleep("1h", name="${one.name}")`;
    if (one.op === "signal") return this.#task(one, scope, start);
    const combine = { all: "asyncio.gather", race: "race", function: "through" }[one.op];
    return `${combine}(${one.of.map((part) => this.#loser(part, scope)).join(", ")})`;
  }
}

function listed(values: readonly string[]): Lines {
  return values.map((value) => `${value},`);
}
