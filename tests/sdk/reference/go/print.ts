/**
 * Prints a program as Go. outside.go has the functions that it calls.
 * @module
 */
import {
  type Block,
  type Call,
  functionsOf,
  type Program,
  type Signal,
  type Sleep,
  type Statement,
  type Step,
  type Task,
  type Try,
  waitsOf,
} from "../program.ts";
import { inLoop, keyOf, type Lines, placeOf, quoted, type Scope, textOf } from "../source.ts";

const RETURN_ERROR: Lines = [["return err"], "}"];

export function printGo(program: Program): string {
  const scope = { program: program.name, items: [] };
  const lines = functionsOf(program).flatMap(({ name, body }) => [
    `func ${name}(ctx context.Context, at any, seen *list) error {`,
    functionBody(body, scope),
    "}",
  ]);
  return textOf(lines, "\t");
}

function functionBody(body: Block, scope: Scope): Lines {
  return [...block(body, scope), "return nil"];
}

function block(statements: Block, scope: Scope): Lines {
  return statements.flatMap((one) => statement(one, scope));
}

function checked(call: string): Lines {
  return [`if err := ${call}; err != nil {`, ...RETURN_ERROR];
}

function kept(call: string): Lines {
  return checked(`seen.add(${call})`);
}

function assigned(name: string, call: string): Lines {
  return [`${name}, err := ${call}`, "if err != nil {", ...RETURN_ERROR];
}

function statement(one: Statement, scope: Scope): Lines {
  switch (one.op) {
    case "step":
      return kept(step(one, scope));
    case "sleep":
      return checked(wait(one, scope));
    case "call":
    case "signal":
      return kept(wait(one, scope));
    case "time-out": {
      const call = `orrery.WaitFor[any](ctx, "${one.name}", &orrery.WaitOptions{Timeout: ms(3)})`;
      return [`if _, err := ${call}; !errors.Is(err, orrery.ErrSignalTimeout) {`, ...RETURN_ERROR];
    }
    case "due":
      return [
        ...assigned(one.name, `orrery.Step(ctx, "${one.name}", giving(time.Now().Add(ms(5))))`),
        ...checked(`orrery.Sleep(ctx, "sleep", time.Until(${one.name}))`),
      ];
    case "loop": {
      const { name } = one;
      const [value, items] = one.over === "list" ? [`[]int{${one.items.join(", ")}}`, name] : [
        `map[int]int{${one.items.map((key) => `${key}: 1`).join(", ")}}`,
        `slices.Sorted(maps.Keys(${name}))`,
      ];
      return [
        ...assigned(name, `orrery.Step(ctx, "${name}", giving(${value}))`),
        `for _, ${name}Item := range ${items} {`,
        [`seen.note(${name}Item)`, ...block(one.body, inLoop(scope, `${name}Item`))],
        "}",
      ];
    }
    case "resume": {
      const { name, rounds, body } = one;
      const works = body.some(({ op }) => op === "step" || op === "call");
      return [
        ...assigned("first, _", "orrery.LastCheckpoint[int](ctx)"),
        `for ${name} := first; ${name} < ${rounds}; ${name}++ {`,
        [...works ? ["seen := &list{}"] : [], ...block(body, inLoop(scope, name))],
        "}",
      ];
    }
    case "checkpoint":
      return checked(`orrery.Checkpoint(ctx, ${one.loop}${one.isNext ? "+1" : ""})`);
    case "each": {
      const { name, size, concurrency } = one;
      const [child, place] = [`"${scope.program}_${name}"`, placeOf(name, scope)];
      const items = one.source === "list"
        ? `orrery.Items(jobs(${child}, ${size}, ${keyOf(scope)}))`
        : `cursor(${child}, ${place})`;
      const options = `&orrery.CallEachOptions{Concurrency: ${concurrency}}`;
      return [
        ...assigned(name, `job.CallEach(ctx, ${items}, ${options})`),
        `seen.note(${name}.Total, ${name}.Failed)`,
        ...kept(`orrery.Step(ctx, "${name}", closing(${name}, ${place}))`),
      ];
    }
    case "all":
      return [
        "if err := seen.add(together(",
        one.branches.flatMap((
          body,
        ) => ["func(seen *list) error {", functionBody(body, scope), "},"]),
        ")); err != nil {",
        ...RETURN_ERROR,
      ];
    case "late":
      return [
        `${one.name} := ${started(one.task, scope)}`,
        ...block(one.body, scope),
        ...kept(`${one.name}.Get(ctx)`),
      ];
    case "race": {
      const losers = one.losers.flatMap(waitsOf).map((loser) =>
        loser.op === "hour"
          ? `orrery.StartSleep(ctx, "${loser.name}", time.Hour)`
          : started(loser, scope)
      );
      return [
        `${one.name} := ${started(one.winner, scope)}`,
        ...kept(`orrery.First(ctx, ${losers.join(", ")}, ${one.name})`),
        ...kept(`${one.name}.Get(ctx)`),
      ];
    }
    case "close-race": {
      const { name, racers } = one;
      const names = racers.map((_, at) => `${name}Racer${at}`);
      return [
        ...racers.map((racer, at) => `${names[at]} := ${started(racer, scope)}`),
        ...assigned(name, `orrery.First(ctx, ${names.join(", ")})`),
        `saw(${name}, ${placeOf(name, scope)})`,
        ...names.flatMap((racer) => kept(`${racer}.Get(ctx)`)),
      ];
    }
    case "continue": {
      const next = `return orrery.ContinueAsNew(payload{Run: "${scope.program}", At: "next"})`;
      return ["if !hasContinued(at) {", [...block(one.body, scope), next], "}"];
    }
    case "if-continued":
      return ["if hasContinued(at) {", block(one.body, scope), "}"];
    case "try":
      return attempt(one, scope);
  }
}

/** `catch` is a test of the body's error, and `finally` a deferred function. */
function attempt({ body, caught, last }: Try, scope: Scope): Lines {
  const endings = {
    "go on": `seen.note(${caught?.isRead ? "reasonOf(failure)" : '"caught"'})`,
    rethrow: "return failure",
    wrap: 'return fmt.Errorf("gave up: %w", failure)',
  };
  const handled: Lines = caught === undefined ? block(body, scope) : [
    "if failure := func() error {",
    functionBody(body, scope),
    "}(); failure != nil {",
    [...block(caught.body, scope), endings[caught.then]],
    "}",
  ];
  if (last === undefined) return handled;
  return [
    "if err := func() error {",
    ["defer func() error {", functionBody(last, scope), "}()", ...handled, "return nil"],
    "}(); err != nil {",
    ...RETURN_ERROR,
  ];
}

function step({ name, isNamedByItem, attempts, hasUndo }: Step, scope: Scope): string {
  const { items } = scope;
  const title = isNamedByItem && items.length > 0
    ? `fmt.Sprintf("${name}${" %d".repeat(items.length)}", ${items.join(", ")})`
    : `"${name}"`;
  const action = `acting(${placeOf(name, scope)})`;
  const options = [
    ...attempts ? [`Retry: &orrery.Retry{Attempts: ${attempts}, Base: ms(2)}`] : [],
    ...hasUndo ? ["Undo: undoJob.Undo(nil)"] : [],
  ].join(", ");
  return options === ""
    ? `orrery.Step(ctx, ${title}, ${action})`
    : `orrery.StepWith(ctx, ${title}, ${action}, &orrery.StepOptions[any]{${options}})`;
}

/** `start`: the prefix of the functions that return a future. */
function wait(one: Sleep | Call | Signal, scope: Scope, start = ""): string {
  switch (one.op) {
    case "sleep":
      return `orrery.${start}Sleep(ctx, "${one.name ?? "sleep"}", ms(${one.ms}))`;
    case "signal": {
      const options = one.hasTimeout ? "&orrery.WaitOptions{Timeout: time.Hour}" : "nil";
      return `orrery.${start}WaitFor[any](ctx, "${one.name}", ${options})`;
    }
    case "call": {
      const tags = one.tags.length > 0 ? `, Tags: setOf(${quoted(one.tags)})` : "";
      const payload = `payload{Run: "${scope.program}_${one.name}", At: []any{${
        keyOf(scope)
      }}${tags}}`;
      const options = one.isNamed ? `&orrery.CallOptions{Name: "${one.name}"}` : "nil";
      return `job.${start}Call(ctx, ${payload}, ${options})`;
    }
  }
}

function started(one: Task, scope: Scope): string {
  if (one.op !== "step") return wait(one, scope, "Start");
  return `inBackground(func() (any, error) { return ${step(one, scope)} })`;
}
