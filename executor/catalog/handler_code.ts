/**
 * HandlerCode: the code of a handler's file and its modules, as it was when the file was read.
 *
 * Intuition: files change while a node runs, workers come and go. So the text of a file and of its modules is read
 * once, when it is known to work, and every worker gets that text, whatever the folder contains by then.
 *
 * Not here: reading it (worker/modules.ts), choosing the code in use (catalog.ts).
 * @module
 */

import { type Project, projectKey } from "../project/project.ts";

/** The modules of one handler file, as they were read together. */
export interface HandlerCode {
  /** JavaScript, JSON or text by URL: the file, and the files that it imports. */
  readonly texts: Readonly<Record<string, string>>;
  /** URLs of modules that only Deno can load: packages, CommonJS and binary files. Each new worker reads them. */
  readonly imports: readonly string[];
  /** It may load further own files while it runs, by `require` or by computed names: each reload renews it. */
  readonly open?: true;
  /** Changes with the files that `texts` lacks; absent: there are none. */
  readonly version?: string;
  /** The project with its packages; absent: none of its own. */
  readonly project?: Project;
}

/** No code. */
export const NO_CODE: HandlerCode = { texts: {}, imports: [] };

/** Tells whether it needs packages besides this program's: only a host can load them. */
export function bringsPackages({ imports, project }: HandlerCode): boolean {
  return imports.some((one) => one.startsWith("npm:") || project && !/^(file|node):/.test(one));
}

/** Tells whether both consist of the same texts, imports and packages. */
export function isSameCode(one: HandlerCode, other: HandlerCode): boolean {
  const urls = Object.keys(one.texts);
  return isSameProject(one, other) && urls.length === Object.keys(other.texts).length &&
    one.version === other.version && one.imports.length === other.imports.length &&
    urls.every((url) => one.texts[url] === other.texts[url]) &&
    one.imports.every((url) => other.imports.includes(url));
}

function isSameProject(one: HandlerCode, other: HandlerCode): boolean {
  return projectKey(one.project) === projectKey(other.project);
}

/** Both in one worker; undefined when a file changed in between, because a URL can only have one text there. */
export function joinCode(one: HandlerCode, other: HandlerCode): HandlerCode | undefined {
  if (!isSameProject(one, other)) return undefined;
  const differ = Object.entries(other.texts)
    .some(([url, text]) => (one.texts[url] ?? text) !== text);
  if (differ) return undefined;
  return {
    ...one,
    texts: { ...one.texts, ...other.texts },
    imports: [...new Set([...one.imports, ...other.imports])],
  };
}
