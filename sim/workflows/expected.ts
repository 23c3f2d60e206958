/**
 * What a workflow does without faults, worked out from its program alone.
 * @module
 */
import type { Racer, Statement, Workflow } from "./interpreter.ts";

export interface PlannedSignal {
  readonly name: string;
  /** Unique in the workflow, so it also serves as the idempotency key. */
  readonly body: string;
}

export interface Expected {
  /** Its result, unless it fails with the message `error`. */
  values?: readonly unknown[];
  error?: string;
  /** How many attempts it fails by itself before its last one. */
  flakes: number;
  /** The signals that it takes. Those of one name must be sent in this order. */
  readonly signals: PlannedSignal[];
  readonly logs: string[];
  /** The paths of the steps that work, and are awaited. */
  readonly steps: string[];
  /** By path. An abandoned child is cancelled at its parent's end. */
  readonly children: Map<string, "awaited" | "abandoned" | "submitted">;
}

class Thrown extends Error {}

export function expectedOf(workflow: Workflow): Expected {
  const expected: Expected = { flakes: 0, signals: [], logs: [], steps: [], children: new Map() };
  try {
    expected.values = valuesOf(workflow, "", expected);
  } catch (error) {
    if (!(error instanceof Thrown)) throw error;
    expected.error = error.message;
  }
  return expected;
}

function valuesOf(workflow: Workflow, prefix: string, expected: Expected): unknown[] {
  return workflow.map((statement, at) => valueOf(statement, `${prefix}${at}`, expected) ?? null);
}

function valueOf(statement: Statement, path: string, expected: Expected): unknown {
  const { signals, logs, children } = expected;
  switch (statement.op) {
    case "log":
      return void logs.push(`passed ${path}`);
    case "throw":
      throw new Thrown(`thrown at ${path}`);
    case "flake":
      return void (expected.flakes = Math.max(expected.flakes, statement.attempts));
    case "signal": {
      const { name } = statement;
      const body = `${name}-${signals.filter((signal) => signal.name === name).length}`;
      signals.push({ name, body });
      return body;
    }
    case "submit":
      return void children.set(path, "submitted");
    case "each": {
      let failed = 0;
      return statement.items.map((item, at) => {
        if (failed === statement.maxFailures) return "skipped";
        children.set(`${path}.i${at}`, "awaited");
        const { values, error } = expectedOf(item);
        if (values === undefined) failed++;
        return values ?? error;
      });
    }
    case "loop":
      return Array.from(
        { length: statement.times },
        (_, round) => valuesOf(statement.body, `${path}#${round}.`, expected),
      );
    case "try":
      try {
        return valuesOf(statement.body, `${path}.`, expected);
      } catch (error) {
        return [(error as Thrown).message, valuesOf(statement.caught, `${path}.c`, expected)];
      } finally {
        valuesOf(statement.last, `${path}.f`, expected);
      }
    case "all":
      return statement.branches.map((branch, at) => valuesOf(branch, `${path}.b${at}.`, expected));
    case "race":
      if (statement.outsider?.op === "call") children.set(`${path}.o`, "abandoned");
      return statement.racers.map((racer, at) => valueOfRacer(racer, `${path}.r${at}`, expected));
    default:
      return valueOfRacer(statement, path, expected);
  }
}

function valueOfRacer(racer: Racer, path: string, { children, steps }: Expected): unknown {
  if (racer.op === "step") steps.push(path);
  if (racer.op !== "call") return path;
  children.set(path, "awaited");
  const { values, error } = expectedOf(racer.child.workflow);
  if (values === undefined) throw new Thrown(error);
  return [path, values];
}
