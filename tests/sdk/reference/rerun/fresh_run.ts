/**
 * FreshRun: what a program does when it runs once, straight through. It shares no code with the node or the libraries.
 * @module
 */
import { hashText } from "../../../../sim/world/random.ts";
import {
  type Action,
  type Block,
  itemsOf,
  SIGNAL_BODY,
  type Statement,
  type Submit,
  sumOf,
} from "./program.ts";

/** A fix changes the result of the actions with this name: of one item, or of all. */
export interface Fix {
  readonly name: string;
  readonly key?: string;
}

/** One action of one item. */
export interface Act extends Required<Fix> {
  readonly id: string;
  readonly input: number;
  /** Undefined: it has failed. */
  readonly output: number | undefined;
}

export interface FreshAct extends Act {
  readonly action: Action;
  /** The actions whose results have led to its input. */
  readonly needs: ReadonlySet<string>;
}

export interface FreshLetter extends Submit {
  readonly id: string;
  readonly value: number;
  /** The id of the step that submits it. */
  readonly step: string | undefined;
}

interface Flow {
  readonly value: number;
  readonly needs: ReadonlySet<string>;
}

interface Place {
  readonly key: string;
  readonly step?: string;
}

export function isFixed(act: Required<Fix>, { name, key = act.key }: Fix): boolean {
  return act.name === name && act.key === key;
}

export function actOf(
  { name, key, input, isCaught }: Pick<Act, "name" | "key" | "input"> & { isCaught: boolean },
  fixes: readonly Fix[],
): Act {
  const id = `${name}/${key}`;
  const version = fixes.filter((fix) => isFixed({ name, key }, fix)).length;
  const output = isCaught && version === 0
    ? undefined
    : hashText(`${version} ${input} ${id}`) >>> 7;
  return { id, name, key, input, output };
}

export class FreshRun {
  readonly acts: FreshAct[] = [];
  readonly letters: FreshLetter[] = [];
  status = "";
  readonly result: number;

  constructor(body: Block, private readonly fixes: readonly Fix[]) {
    this.result = this.#block(body, { value: 0, needs: new Set() }, { key: "" }).value;
  }

  #block(block: Block, flow: Flow, place: Place): Flow {
    return block.reduce((now, one) => this.#statement(one, now, place), flow);
  }

  #statement(one: Statement, flow: Flow, place: Place): Flow {
    const { value } = flow;
    switch (one.op) {
      case "step":
      case "call":
      case "each":
        return this.#action(one, flow, place);
      case "sleep":
        return flow;
      case "signal":
        return { ...flow, value: value + SIGNAL_BODY };
      case "status":
        this.status = `${one.name} ${value}`;
        return flow;
      case "submit": {
        const id = `${one.name}/${place.key}`;
        this.letters.push({
          ...one,
          id,
          value: one.carries === "value" ? value : 0,
          step: place.step,
        });
        return flow;
      }
      case "if":
        return this.#block(value % 2 === 1 ? one.body : one.otherwise, flow, place);
      case "all":
        return joined(one.branches.map((branch) => this.#block(branch, flow, place)));
      case "items":
        return joined(
          itemsOf(one.name, value).map((key) => this.#block(one.body, flow, { ...place, key })),
        );
      case "beside":
        return joined([[one.task], one.body].map((part) => this.#block(part, flow, place)));
      case "race":
        return this.#block(one.body, flow, place);
    }
  }

  #action(action: Action, { value: input, needs }: Flow, { key }: Place): Flow {
    const { name, isCaught = false, body = [] } = action;
    const act = actOf({ name, key, input, isCaught }, this.fixes);
    this.acts.push({ ...act, action, needs });
    const end = this.#block(body, { value: act.output ?? input + 1, needs }, { key, step: act.id });
    return { value: end.value, needs: new Set(end.needs).add(act.id) };
  }
}

function joined(flows: readonly Flow[]): Flow {
  return {
    value: sumOf(flows.map(({ value }) => value)),
    needs: new Set(flows.flatMap(({ needs }) => [...needs])),
  };
}
