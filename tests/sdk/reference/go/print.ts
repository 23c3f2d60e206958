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
  type Trait,
  type Try,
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

const UNDO = "undoJob.Undo(nil)";
const RETURN_ERROR: Lines = [["return err"], "}"];

/** Sets `first`. */
const READ = {
  checkpoint: assigned("first, _", "orrery.LastCheckpoint[int](ctx)"),
  cursor: [
    ...assigned("step", "orrery.CurrentStep(ctx)"),
    "var first int",
    ...checked("step.Cursor(&first)"),
  ],
};

const IS_DECLINED: Readonly<Record<Trait, string>> = {
  name: 'orrery.ErrorName(failure) == "Declined"',
  class: "errors.As(failure, &Declined{})",
  field: "bankErrorIn(failure).Status == 402",
  "nested field": 'bankErrorIn(failure).Data["status"] == 402',
};

export function printGo(program: Program): string {
  const scope = scopeOf(program);
  const lines = functionsOf(program).flatMap(({ name, body }) => [
    `func ${name}(ctx context.Context, at any, seen *list) error {`,
    needsFacts(body) ? [`facts := factsOf("${name}")`] : [],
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
  const Key = "key" in one && keyOptionOf(one, scope);
  switch (one.op) {
    case "step":
      return kept(step(one, scope));
    case "sleep":
      return checked(wait(one, scope));
    case "call":
    case "signal":
      return kept(wait(one, scope));
    case "time-out": {
      const rest = options("WaitOptions", { Timeout: "ms(3)", Key });
      const call = `orrery.WaitFor[any](ctx, "${one.name}", ${rest})`;
      return [`if _, err := ${call}; !errors.Is(err, orrery.ErrSignalTimeout) {`, ...RETURN_ERROR];
    }
    case "due":
      return [
        ...assigned(
          one.name,
          stepCall(`"${one.name}", giving(time.Now().Add(ms(5)))`, { Key }, "time.Time"),
        ),
        ...checked(sleepCall({ Name: '"sleep"', For: `time.Until(${one.name})`, Key })),
      ];
    case "loop": {
      const { name } = one;
      const [value, items] = one.over === "list" ? [`[]int{${one.items.join(", ")}}`, name] : [
        `map[int]int{${one.items.map((key) => `${key}: 1`).join(", ")}}`,
        `slices.Sorted(maps.Keys(${name}))`,
      ];
      return [
        ...assigned(name, stepCall(`"${name}", giving(${value})`, { Key }, value.split("{")[0])),
        `for _, ${name}Item := range ${items} {`,
        [`seen.note(${name}Item)`, ...block(one.body, inLoop(scope, `${name}Item`))],
        "}",
      ];
    }
    case "unordered": {
      const range = one.over === "turned"
        ? `_, ${one.name} := range turned(facts, "${scope.program}", `
        : `${one.name} := range setOf(`;
      return [`for ${range}${quoted(one.items)}) {`, round(one, scope), "}"];
    }
    case "resume":
      return [...READ.checkpoint, ...block(one.first, scope), ...rounds(one, scope)];
    case "walk":
      return [
        `${one.name} := func(ctx context.Context) error {`,
        [...READ[one.by], ...rounds(one, scope), "return nil"],
        "}",
        ...kept(stepCall(`"${one.name}", doing(${one.name})`, { Retry: retry(one.attempts), Key })),
      ];
    case "checkpoint": {
      const value = `${one.loop}${one.isNext ? "+1" : ""}`;
      if (one.by === "step") return kept(stepCall(`"save", saving(${value})`, { Key }));
      return checked(one.by ? `step.SaveCursor(${value})` : `orrery.Checkpoint(ctx, ${value})`);
    }
    case "every":
      return [`if ${one.loop}%${one.every} == 0 {`, block(one.body, scope), "}"];
    case "submit": {
      const payload = `payload{Run: "${scope.program}_${one.name}", At: []any{${keyOf(scope)}}}`;
      return [
        `if _, err := runJob.SubmitOnCompletion(ctx, ${payload}, nil); err != nil {`,
        ...RETURN_ERROR,
      ];
    }
    case "postpone":
      return [
        `if isBusy(facts, ${placeOf(one.name, scope)}) {`,
        checked("orrery.Postpone(time.Second)"),
        "}",
      ];
    case "decide":
      return either(IS_DECLINED[one.by], one, scope);
    case "edit": {
      const answer = one.isPatched ? `orrery.Patched(ctx, "${one.name}")` : "true, nil";
      const patched = `func() (bool, error) { return ${answer} }`;
      return [
        ...assigned(one.name, `takesNewWay(facts, "${scope.program}", ${patched})`),
        ...either(one.name, one, scope),
      ];
    }
    case "each": {
      const { name, size, concurrency, maxFailures } = one;
      const [child, place] = [`"${scope.program}_${name}"`, placeOf(name, scope)];
      const items = one.source === "list"
        ? `orrery.Items(jobs(${child}, ${size}, ${keyOf(scope)}))`
        : `cursor(${child}, ${place})`;
      const rest = options("CallEachOptions", {
        Concurrency: concurrency,
        MaxFailures: maxFailures,
        Key,
      });
      return [
        ...assigned(name, `${scope.handler}Job.CallEach(ctx, ${items}, ${rest})`),
        `seen.note(${name}.Total, ${name}.Failed)`,
        ...kept(stepCall(`"${name}", closing(${name}, ${place})`, { Key })),
      ];
    }
    case "all": {
      const [open, close] = one.limiter === undefined
        ? ["", ""]
        : [`limited("${scope.program}", ${one.limiter}, `, ")"];
      return [
        `if err := seen.add(${one.cancels ? "inGroup(ctx," : "together("}`,
        one.branches.flatMap((body) => [
          `${open}func(${one.cancels ? "ctx context.Context, " : ""}seen *list) error {`,
          functionBody(body, scope),
          `}${close},`,
        ]),
        ")); err != nil {",
        ...RETURN_ERROR,
      ];
    }
    case "linger":
      return ["linger()"];
    case "late":
      return [
        `${one.name} := ${started(one.task, scope)}`,
        ...block(one.body, scope),
        ...kept(`${one.name}.Get(ctx)`),
      ];
    case "race": {
      const losers = one.losers.flatMap(waitsOf).map((loser) =>
        loser.op === "hour"
          ? sleepCall(
            { Name: `"${loser.name}"`, For: "time.Hour", Key: keyOptionOf(loser, scope) },
            "Start",
          )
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

function rounds(loop: Statement & { op: "resume" | "walk" }, scope: Scope): Lines {
  const { name } = loop;
  return [`for ${name} := first; ${name} < ${loop.rounds}; ${name}++ {`, round(loop, scope), "}"];
}

function round({ name, body }: { name: string; body: Block }, scope: Scope): Lines {
  return ["seen := &list{}", `seen.note(${name})`, ...block(body, inLoop(scope, name))];
}

function either(test: string, { yes, no }: { yes: Block; no: Block }, scope: Scope): Lines {
  return [`if ${test} {`, block(yes, scope), "} else {", block(no, scope), "}"];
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

function step(one: Step, scope: Scope): string {
  const { name, isNamedByItem, attempts, hasUndo } = one;
  const { items } = scope;
  const title = isNamedByItem && items.length > 0
    ? `fmt.Sprintf("${one.title ?? name}${" %v".repeat(items.length)}", ${items.join(", ")})`
    : `"${one.title ?? name}"`;
  const action = `acting(${placeOf(name, scope)}${one.takesLast ? ", seen.last()" : ""})`;
  if (one.isBare) return `${action}(ctx)`;
  const work = one.postpones ? `orPostpone("${one.postpones}", ${action})` : action;
  return stepCall(`${title}, ${work}`, {
    Retry: retry(attempts),
    Undo: hasUndo && UNDO,
    Key: keyOptionOf(one, scope),
  });
}

/** `result`: its type. */
function stepCall(nameAndWork: string, fields: Options, result = "any"): string {
  const rest = options(`StepOptions[${result}]`, fields);
  return rest === "nil"
    ? `orrery.Step(ctx, ${nameAndWork})`
    : `orrery.StepWith(ctx, ${nameAndWork}, ${rest})`;
}

function sleepCall(fields: Options, start = ""): string {
  return fields.Key
    ? `orrery.${start}SleepWith(ctx, orrery.SleepOptions{${listOf(fields, ": ")}})`
    : `orrery.${start}Sleep(ctx, ${fields.Name}, ${fields.For})`;
}

function options(type: string, fields: Options): string {
  const list = listOf(fields, ": ");
  return list === "" ? "nil" : `&orrery.${type}{${list}}`;
}

function retry(attempts: number | undefined): Options[string] {
  return attempts && `&orrery.Retry{Attempts: ${attempts}, Base: ms(2)}`;
}

/** `start`: the prefix of the functions that return a future. */
function wait(one: Sleep | Call | Signal, scope: Scope, start = ""): string {
  const Key = keyOptionOf(one, scope);
  switch (one.op) {
    case "sleep":
      return sleepCall({ Name: `"${one.name ?? "sleep"}"`, For: `ms(${one.ms})`, Key }, start);
    case "signal": {
      const rest = options("WaitOptions", {
        Timeout: one.hasTimeout && "time.Hour",
        Key,
        KeylessSignals: Key && "true",
      });
      return `orrery.${start}WaitFor[any](ctx, "${one.name}", ${rest})`;
    }
    case "call": {
      const tags = one.tags.length > 0 ? `, Tags: setOf(${quoted(one.tags)})` : "";
      const payload = `payload{Run: "${scope.program}_${one.name}", At: []any{${
        keyOf(scope)
      }}${tags}}`;
      const rest = options("CallOptions", {
        Name: one.isNamed && `"${one.name}"`,
        Undo: one.hasUndo && UNDO,
        Key,
      });
      return `${scope.handler}Job.${start}Call(ctx, ${payload}, ${rest})`;
    }
  }
}

function started(one: Task, scope: Scope): string {
  if (one.op !== "step") return wait(one, scope, "Start");
  return `inBackground(func() (any, error) { return ${step(one, scope)} })`;
}
