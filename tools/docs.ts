/**
 * `deno task docs`: writes the files that are made from the code, which `generated/files.ts` lists.
 * @module
 */
import { FILES } from "./generated/files.ts";

for (const [path, text] of Object.entries(FILES)) Deno.writeTextFileSync(path, await text());
console.log(`wrote ${Object.keys(FILES).join(", ")}`);
