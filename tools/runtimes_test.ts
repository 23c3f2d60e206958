import assert from "node:assert/strict";
import { isInstalled } from "./programs.ts";
import { findRuntime, RUNTIMES } from "./runtimes.ts";

const textOf = (path: string) => Deno.readTextFileSync(new URL(`../${path}`, import.meta.url));

/** A row of the manual's tables. */
function platform(title: string): { oldest?: string; tested?: string } {
  const row = RegExp(`^\\| ${title} +\\| (?<oldest>.*?) +\\| (?<tested>.*?) +\\|$`, "m");
  return { ...row.exec(textOf("docs/reference/platforms.md"))?.groups };
}

Deno.test("the manual names the runtimes that are tested, from the oldest that it supports", () => {
  for (const [title, runtimes] of Map.groupBy(RUNTIMES, ({ title }) => title)) {
    const versions = runtimes.map(({ version }) => version);
    assert.deepEqual(platform(title), { oldest: versions[0], tested: versions.join(", ") });
  }
});

Deno.test("CI installs the runtimes that are tested", () => {
  assert.deepEqual(
    textOf(".ci/run").match(/(?<=^ +runtime ).*/gm)?.sort(),
    RUNTIMES.map(({ command, version }) => `${command} ${version}`).sort(),
  );
});

Deno.test("the packages require the versions that the manual names, and CI pins those it names", () => {
  const [django, recentDjango] = platform("Django").tested!.split(", ");
  const latest = (title: string) => platform(title).tested!.split(", ").at(-1);
  const expected = [
    ["package.json", `"node": ">=${platform("Node.js").oldest}"`],
    ["sdk/npm/package.json", `"node": ">=${platform("Node.js").oldest}"`],
    ["sdk/python/pyproject.toml", `requires-python = ">=${platform("Python").oldest}"`],
    ["sdk/python-server/pyproject.toml", `requires-python = ">=${platform("Python").oldest}"`],
    ["sdk/go/go.mod", `\ngo ${platform("Go").oldest}\n`],
    ["sdk/python/requirements-dev.txt", `Django==${django}.`],
    ["examples/django/requirements.txt", `Django==${recentDjango}.`],
    [".ci/run", `DENO_VERSION=${platform("Deno").tested}\n`],
    [".ci/run", `GO_VERSION=${latest("Go")}\n`],
    [".ci/run", `mongodb=${latest("MongoDB")}\n`],
    [".ci/run", `redis-server=${platform("Redis").oldest} `],
    [".ci/run", `postgresql=${platform("PostgreSQL").oldest} `],
    [".ci/run", `mongodb=${platform("MongoDB").oldest})`],
    [".ci/run", `NEWEST=(redis-server=${latest("Redis")} valkey-server=${latest("Valkey")} `],
    [".ci/run", `postgresql=${latest("PostgreSQL")?.split(";")[0]})`],
  ] as const;
  assert.deepEqual(expected.filter(([path, text]) => !textOf(path).includes(text)), []);
});

Deno.test("findRuntime() passes over other versions, and over shims that fail", async () => {
  const folder = await Deno.makeTempDir();
  const runtime = RUNTIMES.find(({ command }) => command === "python")!;
  const name = `python${runtime.version}`;
  const write = (name: string, script: string) =>
    Deno.writeTextFile(`${folder}/${name}`, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  try {
    await write(name, `echo try ${runtime.version}.1; exit 127`);
    await write("python", `echo Python ${runtime.version}0.1`);
    assert.equal(isInstalled(name, folder), false);
    await write("python", `echo Python ${runtime.version}.1`);
    assert.equal(findRuntime(runtime, `/nowhere:${folder}`), `${folder}/python`);
    assert.equal(isInstalled(name, folder), true);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
