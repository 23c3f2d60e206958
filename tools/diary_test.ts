/** The manual describes today's Orrery: only the upgrade page names its releases, or speaks of earlier ones. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { VERSION } from "../runtime/version.ts";
import { readPages } from "./manual_links.ts";

/** The pages about releases, and those for the people who measure and make them. */
const MAY_TELL =
  /^(CHANGELOG|BENCHMARKS|bench\/README|ARCHITECTURE|CONTRIBUTING|docs\/upgrades)\.md$/;
const MINORS = Array.from({ length: Number(VERSION.split(".")[1]) }, (_, at) => at + 1).join("|");
const DIARY = new RegExp(
  [
    String.raw`(?<![\w.-])v?0\.(${MINORS})\.0(?!\.?\w)`,
    String.raw`\b(Orrery|release|version|since) 0\.(${MINORS})(?!\.?\w)`,
    String
      .raw`\b(earlier|older|previous|past) (releases?|versions(?! of)|(versions? of )?Orrery)\b`,
  ].join("|"),
  "gi",
);

/** Code and the targets of links don't count, because users type or follow them. */
function diaryOf(page: string): string[] {
  const prose = page.replaceAll(
    /^ *```[^]*?^ *```|\n\n( {4}.*\n)+|`[^`]+`|\]\([^)]+\)/gm,
    " code ",
  );
  return prose.replaceAll(/\s+/g, " ").match(DIARY) ?? [];
}

Deno.test("diaryOf() finds releases in prose, but no typed values or other numbers", () => {
  const diary = "Nodes before 0.8.0 refuse it, as since 0.7. In earlier\nreleases it failed.";
  assert.deepEqual(diaryOf(diary), ["0.8.0", "since 0.7", "earlier releases"]);
  const plain =
    'Set `defaults: "0.9"` on 127.0.0.1 or 10.0.1.0, with asynq 0.25.0 and a rate of 0.5. ' +
    "An earlier version of the handler [may differ](upgrades/0.9.md).\n\n    npm i orrery@0.9.0\n";
  assert.deepEqual(diaryOf(plain), []);
});

Deno.test("only the upgrade page names releases", () => {
  const found = [...readPages(fileURLToPath(new URL("..", import.meta.url)))]
    .filter(([path]) => !MAY_TELL.test(path))
    .flatMap(([path, page]) => diaryOf(page).map((words) => `${path}: ${words}`));
  assert.deepEqual(found, [], `move these facts to docs/upgrades.md:\n${found.join("\n")}`);
});
