/**
 * Dialects: how programs are printed in each language, and built into a worker and a reference.
 * @module
 */
import { cp } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { ROOT } from "../../support/node_process.ts";
import { run } from "../conformance/languages.ts";
import type { Abilities } from "./draw.ts";
import { printGo } from "./go/print.ts";
import type { Command } from "./process.ts";
import { functionsOf, type Program } from "./program.ts";
import { printPython } from "./python/print.ts";
import { printTypeScript } from "./typescript/print.ts";

export interface Built {
  /** Needs `ORRERY_URL`. */
  readonly worker: Command;
  readonly reference: Command;
}

export interface Dialect extends Pick<Abilities, "isAsync" | "keepsLosers" | "keptTraits"> {
  print(program: Program): string;
  /** Builds in the empty `folder`. */
  build(programs: readonly Program[], folder: string): Promise<Built>;
  /** Likewise, the worker for the programs of rerun/, with the library of the source at `root`. */
  buildInterpreter(folder: string, root: string): Promise<Command>;
}

const HERE = fileURLToPath(new URL("./", import.meta.url));

const typeScript: Dialect = {
  isAsync: true,
  keepsLosers: true,
  keptTraits: ["name", "field"],
  print: printTypeScript,
  async build(programs, folder) {
    await Deno.writeTextFile(
      `${folder}/programs.ts`,
      `import type { HandlerContext } from "${ROOT}sdk/typescript/worker.ts";
import type { Key } from "${HERE}questions.ts";
import { main } from "${HERE}typescript/main.ts";
import {
  act, close, cursor, Declined, factsOf, hasContinued, isBusy, jobs, joined, limited, linger, reasonOf, saw, settled,
  orPostpone, shuffled, takesNewWay, turned,
} from "${HERE}typescript/outside.ts";

${programs.map(printTypeScript).join("\n")}
await main({ ${namesOf(programs).join(", ")} });
`,
    );
    const command = await bundle(folder, ROOT);
    return { worker: command, reference: command };
  },
  async buildInterpreter(folder, root) {
    await Deno.writeTextFile(
      `${folder}/programs.ts`,
      `import { createWorker } from "${root}sdk/typescript/worker.ts";
import { work } from "${HERE}typescript/interpreter.ts";

await work(createWorker);
`,
    );
    return await bundle(folder, root);
  },
};

async function bundle(folder: string, root: string): Promise<Command> {
  const code =
    `import { bundleForNode } from "./tools/sdk/bundle.ts"; await bundleForNode(...Deno.args);`;
  const files = [`${folder}/programs.ts`, `${folder}/programs.mjs`];
  await run([Deno.execPath(), "eval", code, ...files], { cwd: root });
  return { words: ["node", `${folder}/programs.mjs`] };
}

function python(isAsync: boolean): Dialect {
  const print = (program: Program) => printPython(program, { isAsync });
  return {
    isAsync,
    keepsLosers: false,
    keptTraits: ["name", "class", "field"],
    print,
    async build(programs, folder) {
      await cp(`${HERE}python`, folder, { recursive: true });
      await Deno.writeTextFile(
        `${folder}/programs.py`,
        `import asyncio
import time
from datetime import timedelta

import orrery
from outside import *

IS_ASYNC = ${isAsync ? "True" : "False"}

${programs.map(print).join("\n")}`,
      );
      const words = ["python3", `${folder}/main.py`];
      return {
        worker: { words, env: { PYTHONPATH: `${ROOT}sdk/python/src` } },
        reference: { words, env: { PYTHONPATH: `${folder}/plain` } },
      };
    },
    async buildInterpreter(folder, root) {
      await cp(`${HERE}python`, folder, { recursive: true });
      const words = ["python3", `${folder}/interpreter.py`, isAsync ? "async" : "def"];
      return { words, env: { PYTHONPATH: `${root}sdk/python/src` } };
    },
  };
}

const go: Dialect = {
  isAsync: false,
  keepsLosers: false,
  keptTraits: ["name"],
  print: printGo,
  async build(programs, folder) {
    await cp(`${HERE}go`, folder, { recursive: true });
    await Deno.writeTextFile(
      `${folder}/programs.go`,
      `package main

import ("context"; "errors"; "fmt"; "maps"; "slices"; "time"; "orrery")

// A few programs may not need all imports.
var _ = []any{errors.Is, fmt.Sprint, slices.Sorted(maps.Keys(functions)), time.Now, orrery.Sleep}

func init() {
	finishSteps, postponeQueue = orrery.FinishSteps, orrery.PostponeQueue
${namesOf(programs).map((name) => `\tfunctions["${name}"] = ${name}`).join("\n")}
}

${programs.map(printGo).join("\n")}`,
    );
    return {
      worker: await buildGo(folder, { tag: "worker", library: `${ROOT}sdk/go` }),
      reference: await buildGo(folder, { tag: "plain", library: "./plain" }),
    };
  },
  async buildInterpreter(folder, root) {
    await cp(`${HERE}go`, folder, { recursive: true });
    return await buildGo(folder, { tag: "interpreter", library: `${root}sdk/go` });
  },
};

async function buildGo(
  cwd: string,
  { tag, library }: { tag: string; library: string },
): Promise<Command> {
  const program = `${cwd}/run-${tag}`;
  await run(["go", "mod", "edit", `-replace=orrery=${library}`], { cwd });
  // Optimising the programs would take longer than running them.
  await run(["go", "build", "-gcflags=-N -l", "-ldflags=-w", `-tags=${tag}`, "-o", program], {
    cwd,
  });
  return { words: [program] };
}

/** By the names of the conformance suite's languages. */
export const DIALECTS: Readonly<Record<string, Dialect>> = {
  node: typeScript,
  python: python(false),
  "python-async": python(true),
  go,
};

function namesOf(programs: readonly Program[]): string[] {
  return programs.flatMap(functionsOf).map(({ name }) => name);
}
