/**
 * Prints a program as Python, with `def` or `async def`. outside.py has the functions that it calls.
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
  waitsOf,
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
  name: 'type(error).__name__ == "Declined"',
  class: "isinstance(error, Declined)",
  field: "error.status == 402",
  "nested field": 'error.response["data"]["status"] == 402',
};

export function printPython(program: Program, { isAsync }: { readonly isAsync: boolean }): string {
  const printer = new Printer(isAsync);
  const scope = scopeOf(program);
  const lines = functionsOf(program).flatMap(({ name, body }) =>
    printer.function(`${name}(ctx, at)`, body, scope)
  );
  return textOf(lines, "    ");
}

class Printer {
  readonly #await: string;
  /** The beginning of the names of the functions in outside.py that must be awaited. */
  readonly #async: string;
  /** The list that takes results. A block has no variables of its own, so it can't always be `seen`. */
  #list = "seen";

  constructor(private readonly isAsync: boolean) {
    this.#await = isAsync ? "await " : "";
    this.#async = isAsync ? "async_" : "";
  }

  function(head: string, body: Block, scope: Scope): Lines {
    return [
      `${this.isAsync ? "async " : ""}def ${head}:`,
      needsFacts(body) ? [`facts = ask("facts", place="${scope.program}").result()`] : [],
      [...this.#into("seen", body, scope), "return seen"],
    ];
  }

  #into(list: string, body: Block, scope: Scope): Lines {
    const outer = this.#list;
    this.#list = list;
    const lines = [`${list} = []`, ...this.#block(body, scope)];
    this.#list = outer;
    return lines;
  }

  #block(statements: Block, scope: Scope): Lines {
    return statements.flatMap((one) => this.#statement(one, scope));
  }

  #statement(one: Statement, scope: Scope): Lines {
    const wait = this.#await;
    const keep = (value: string) => `${this.#list}.append(${value})`;
    const key = "key" in one ? options(one, scope) : "";
    switch (one.op) {
      case "sleep":
        return [`${wait}${this.#task(one, scope)}`];
      case "time-out":
        return [
          "try:",
          [keep(`${wait}ctx.wait_for("${one.name}", timeout=ms(3)${key})`)],
          "except orrery.SignalTimeoutError:",
          [keep("None")],
        ];
      case "due":
        return [
          `${one.name} = ${wait}ctx.step("${one.name}", lambda: time.time() + 0.005${key})`,
          `${wait}ctx.sleep(timedelta(seconds=${one.name} - time.time())${key})`,
        ];
      case "loop": {
        const item = `${one.name}_item`;
        const items = one.over === "list"
          ? `[${one.items.join(", ")}]`
          : `{${one.items.map((key) => `${key}: 1`).join(", ")}}`;
        return [
          `for ${item} in ${wait}ctx.step("${one.name}", lambda: ${items}${key}):`,
          this.#block(one.body, inLoop(scope, item)),
        ];
      }
      case "unordered": {
        // The order of a set changes only with the process.
        const items = quoted(one.items);
        const all = {
          set: `{${items}}`,
          map: `dict.fromkeys(shuffled(${items}))`,
          turned: `turned(facts, "${scope.program}", ${items})`,
        };
        return this.#rounds(one, all[one.over], scope);
      }
      case "resume":
        return [
          "first = ctx.last_checkpoint",
          ...this.#block(one.first, scope),
          ...this.#rounds(one, `range(first or 0, ${one.rounds})`, scope),
        ];
      case "walk": {
        const first = one.by === "cursor" ? "ctx.current_step().cursor" : "ctx.last_checkpoint";
        const rest = options(one, scope, { retry: retry(one.attempts) });
        return [
          `${this.isAsync ? "async " : ""}def do_${one.name}():`,
          this.#rounds(one, `range(${first} or 0, ${one.rounds})`, scope),
          `${wait}ctx.step("${one.name}", do_${one.name}${rest})`,
        ];
      }
      case "checkpoint": {
        const save = one.by === "cursor" ? "ctx.current_step().save_cursor" : "ctx.checkpoint";
        const value = `${one.loop}${one.isNext ? " + 1" : ""}`;
        if (one.by !== "step") return [`${wait}${save}(${value})`];
        return [`${wait}ctx.step("save", ${save}, ${value}${key})`];
      }
      case "every":
        return [`if ${one.loop} % ${one.every} == 0:`, this.#block(one.body, scope)];
      case "postpone":
        return [`if is_busy(facts, ${placeOf(one.name, scope)}):`, ['ctx.postpone("1s")']];
      case "submit": {
        const payload = `{"run": "${scope.program}_${one.name}", "at": [${keyOf(scope)}]}`;
        return [`${wait}ctx.submit("run", ${payload})`];
      }
      case "decide":
        return this.#either(IS_DECLINED[one.by], one, scope);
      case "edit": {
        const patched = one.isPatched ? `, lambda: ctx.patched("${one.name}")` : "";
        return this.#either(`takes_new_way(facts, "${scope.program}"${patched})`, one, scope);
      }
      case "each": {
        const { name, size, concurrency, maxFailures } = one;
        const [child, place] = [`"${scope.program}_${name}"`, placeOf(name, scope)];
        const items = one.source === "list"
          ? `jobs(${child}, ${size}, ${keyOf(scope)})`
          : `${this.#async}cursor(${child}, ${place})`;
        const limits = listOf({ concurrency, max_failures: maxFailures }, "=");
        return [
          `${name} = ${wait}ctx.call_each("${scope.handler}", ${items}, ${limits}${key})`,
          keep(`[${name}.total, ${name}.failed]`),
          keep(`${wait}ctx.step("${name}", ${this.#async}close, ${name}, ${place}${key})`),
        ];
      }
      case "all": {
        // A branch may outlive its round of a loop, so it gets the items as arguments.
        const heads = one.branches.map((_, at) => `${one.name}_${at}(${keyOf(scope)})`);
        const names = heads.map((head) => head.split("(")[0]).map((name) =>
          one.limiter === undefined
            ? name
            : `${this.#async}limited("${scope.program}", ${one.limiter}, ${name})`
        );
        const join = one.settles ? "settled" : one.cancels ? "in_task_group" : "asyncio.gather";
        const calls = names.map((name) => `${name}(${keyOf(scope)})`).join(", ");
        return [
          ...one.branches.flatMap((body, at) => this.function(heads[at]!, body, scope)),
          keep(
            this.isAsync
              ? `await ${join}(${calls})`
              : `in_threads([${names.join(", ")}], ${keyOf(scope)})`,
          ),
        ];
      }
      case "linger":
        return [this.isAsync ? "await asyncio.sleep(LINGER_S)" : "time.sleep(LINGER_S)"];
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

  #rounds({ name, body }: { name: string; body: Block }, items: string, scope: Scope): Lines {
    return [`for ${name} in ${items}:`, this.#into("got", body, inLoop(scope, name))];
  }

  #either(test: string, { yes, no }: { yes: Block; no: Block }, scope: Scope): Lines {
    const way = (body: Block) => body.length > 0 ? this.#block(body, scope) : ["pass"];
    return [`if ${test}:`, way(yes), "else:", way(no)];
  }

  /** `start`: the prefix of the methods that don't block. */
  #task(one: Task, scope: Scope, start = ""): string {
    const rest = (others: Options) => options(one, scope, others);
    switch (one.op) {
      case "step":
        if (one.isBare) return `${this.#async}act(${placeOf(one.name, scope)})`;
        return `ctx.step(${this.#step(one, scope)})`;
      case "sleep":
        return `ctx.${start}sleep(ms(${one.ms})${rest({ name: one.name && `"${one.name}"` })})`;
      case "signal": {
        const given = { timeout: one.hasTimeout && '"1h"', keyless_signals: one.key && "True" };
        return `ctx.${start}wait_for("${one.name}"${rest(given)})`;
      }
      case "call": {
        const tags = one.tags.length > 0 ? `, "tags": {${quoted(one.tags)}}` : "";
        const payload = `{"run": "${scope.program}_${one.name}", "at": [${keyOf(scope)}]${tags}}`;
        const others = { name: one.isNamed && `"${one.name}"`, undo: one.hasUndo && '"undo"' };
        return `ctx.${start}call("${scope.handler}", ${payload}${rest(others)})`;
      }
    }
  }

  /** The arguments of `ctx.step`. */
  #step(one: Step, scope: Scope): string {
    const { name, isNamedByItem, attempts, hasUndo } = one;
    const title = isNamedByItem && scope.items.length > 0
      ? `f"${one.title ?? name} ${scope.items.map((item) => `{${item}}`).join(" ")}"`
      : `"${one.title ?? name}"`;
    const last = one.takesLast ? `, ${this.#list}[-1]` : "";
    const rest = options(one, scope, { retry: retry(attempts), undo: hasUndo && '"undo"' });
    const action = one.postpones ? `act_or_postpone, ctx, "${one.postpones}"` : "act";
    return `${title}, ${this.#async}${action}, ${placeOf(name, scope)}${last}${rest}`;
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
    if (one.op === "hour") {
      return `ctx.${start}sleep("1h", name="${one.name}"${options(one, scope)})`;
    }
    if (one.op === "signal") return this.#task(one, scope, start);
    const combine = { all: "asyncio.gather", race: "race", function: "through" }[one.op];
    return `${combine}(${one.of.map((part) => this.#loser(part, scope)).join(", ")})`;
  }
}

/** The keyword arguments of a step or wait, after a comma. */
function options(one: Keyed, scope: Scope, others: Options = {}): string {
  const list = listOf({ ...others, key: keyOptionOf(one, scope) }, "=");
  return list && `, ${list}`;
}

function retry(attempts: number | undefined): Options[string] {
  return attempts && `{"attempts": ${attempts}, "base": "2ms"}`;
}

function listed(values: readonly string[]): Lines {
  return values.map((value) => `${value},`);
}
