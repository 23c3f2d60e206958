import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { factsOf } from "./rules/facts.ts";
import { matchesAny, THIRD_PARTY_IMPORTERS } from "./rules/layers.ts";
import { readSourceFiles } from "./rules/source_files.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const textOf = (name: string) => Deno.readTextFileSync(ROOT + name);
const read = (name: string) => JSON.parse(textOf(name));
/** The parts of the package. */
const PART =
  /^(actors|cli|config|dashboard|executor|gateway|node|runtime|sdk|services)\/|^deps\.ts$/;
/** Their files are copied into the package, so that users don't install them (tools/dist.ts says why). */
const COPIED = ["@aws-sdk/client-sqs", "@platformatic/kafka", "amqplib", "swagger-ui-dist"];

Deno.test("package.json has the version of deno.json, and the packages that the program imports", () => {
  const { version, imports } = read("deno.json");
  const { dependencies, devDependencies, ...manifest } = read("package.json");
  assert.equal(manifest.version, version);
  const imported = readSourceFiles(ROOT)
    .filter(({ path }) => PART.test(path) && matchesAny(path, THIRD_PARTY_IMPORTERS))
    .flatMap((file) => factsOf(file).imports)
    .flatMap(({ text }) => /^(@[^/]+\/)?[a-z][^/:]*(?=\/|$)/.exec(text)?.[0] ?? []);
  const pins = [...new Set(imported)].sort()
    .map((name) => [name, String(imports[name]).replace(`npm:${name}@`, "")]);
  const named = Object.entries({ ...dependencies, ...devDependencies })
    .sort(([a], [b]) => a < b ? -1 : 1);
  assert.deepEqual(Object.keys(devDependencies), COPIED);
  assert.ok(COPIED.every((name) => !(name in dependencies)));
  assert.deepEqual(named, pins);
});

Deno.test("all packages are built with the Deno that orrery brings", () => {
  const { deno } = read("package.json").optionalDependencies;
  for (const path of ["package.json", "sdk/npm/package.json", "sdk/npm-bullmq/package.json"]) {
    assert.ok(read(path).scripts.prepare.includes(` deno@${deno} `), path);
  }
});

Deno.test("the libraries have the version of orrery, and the same version of their one dependency", () => {
  const { version, dependencies } = read("package.json");
  for (const sdk of ["sdk/npm/package.json", "sdk/npm-bullmq/package.json"].map(read)) {
    assert.equal(sdk.version, version);
    assert.deepEqual(sdk.dependencies, {
      "eventsource-parser": dependencies["eventsource-parser"],
    });
  }
});

Deno.test("the wheel has the version and the Deno of orrery, and no other dependency", () => {
  const { version, optionalDependencies: { deno } } = read("package.json");
  const project = textOf("sdk/python-server/pyproject.toml");
  assert.ok(project.includes(`\nversion = "${version}"`));
  assert.ok(project.includes(`\ndependencies = ["deno==${deno}"]`));
  assert.match(project, RegExp(`^requires = .*"deno==${deno}"`, "m"));
});

Deno.test("`orrery` has the same programs and flags of Deno from npm, from pip and in the image", () => {
  const wordsOf = (path: string) =>
    new Set(
      textOf(path).match(/\b[a-z][a-z_/]+\.js\b|--(allow|no|unstable|v8)[\w=-]+/g)?.map((word) =>
        word.replace("dist/", "")
      ),
    );
  for (
    const path of ["sdk/python-server/src/orrery_server/__main__.py", "deploy/container/orrery"]
  ) {
    assert.deepEqual(wordsOf(path), wordsOf("bin/orrery.cjs"), path);
  }
});
