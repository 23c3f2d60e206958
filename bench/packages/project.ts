/**
 * Project: the handlers of this folder as a project of their own, with their packages.
 * @module
 */
import { fileURLToPath } from "node:url";
import { declaredPermissions } from "../../executor/catalog/declared_permissions.ts";

const HANDLERS = fileURLToPath(new URL("./handlers", import.meta.url));
const PLAIN = fileURLToPath(new URL("./_plain.ts", import.meta.url));
const BY_NPM = [
  "npm",
  "install",
  "--prefer-offline",
  "--no-audit",
  "--no-fund",
  "--loglevel=error",
] as const;
/** Makes npm's layout of `node_modules` much faster, but runs no install scripts. */
const BY_DENO = [
  Deno.execPath(),
  "install",
  "--quiet",
  "--no-lock",
  "--node-modules-dir=manual",
  "--node-modules-linker=hoisted",
] as const;

/** A handler's file, and the package that it uses. */
export interface PackageHandler {
  readonly name: string;
  /** The path within the project. */
  readonly file: string;
  /** The package, as the file imports it. */
  readonly specifier: string;
  readonly version: string;
  /** What the handler does with it. */
  readonly what: string;
  /** The kinds of permissions that it declares. */
  readonly needs: string;
}

/** Creates a temporary project with the handlers called `names`, by default all, and installs their packages. */
export async function installHandlers(
  names: readonly string[] = [],
  by: "npm" | "deno" = "npm",
): Promise<string> {
  const project = await Deno.makeTempDir({ prefix: "orrery-packages-" });
  const { dependencies, ...about } = JSON.parse(Deno.readTextFileSync(`${HANDLERS}/package.json`));
  const chosen = listHandlers(HANDLERS).filter(({ name }) =>
    names.length === 0 || names.includes(name)
  );
  for (const { file } of chosen) {
    await Deno.mkdir(`${project}/${file.slice(0, file.lastIndexOf("/"))}`, { recursive: true });
    await Deno.copyFile(`${HANDLERS}/${file}`, `${project}/${file}`);
  }
  await Deno.copyFile(PLAIN, `${project}/_plain.ts`);
  const wanted = names.length === 0
    ? dependencies
    : Object.fromEntries(chosen.map(({ specifier, version }) => [specifier, version]));
  const manifest = JSON.stringify({ ...about, dependencies: wanted }, null, 2);
  await Deno.writeTextFile(`${project}/package.json`, manifest);
  const [program, ...args] = by === "npm" ? BY_NPM : BY_DENO;
  const { success, stderr } = await new Deno.Command(program, { args, cwd: project }).output();
  if (!success) throw new Error(`${program} install failed: ${new TextDecoder().decode(stderr)}`);
  return project;
}

/** The handlers below `dir`, by their folders and names. */
export function listHandlers(dir: string): PackageHandler[] {
  const { dependencies } = JSON.parse(Deno.readTextFileSync(`${dir}/package.json`));
  return [...Deno.readDirSync(dir)]
    .filter(({ isDirectory, name }) => isDirectory && name !== "node_modules")
    .flatMap(({ name: folder }) =>
      [...Deno.readDirSync(`${dir}/${folder}`)].map(({ name }) => `${folder}/${name}`)
    )
    .sort()
    .map((file) => {
      const text = Deno.readTextFileSync(`${dir}/${file}`);
      const [, what = "", path = ""] = /\/\*\* (.*?)\.? \*\/\nimport .*?"(.*?)"/s.exec(text) ?? [];
      const specifier = path.split("/").slice(0, path.startsWith("@") ? 2 : 1).join("/");
      const name = file.slice(file.indexOf("/") + 1).replace(/\.ts$/, "");
      const needs = Object.keys(declaredPermissions(text)).map((kind) => `\`${kind}\``).join(" ");
      const version = dependencies[specifier] ?? "built in";
      return { name, file, specifier, version, what, needs };
    });
}
