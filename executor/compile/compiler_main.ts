/**
 * The compiler's thread: answers one request of compiler.ts.
 * @module
 */
import { type HandlerCode, joinCode } from "../catalog/handler_code.ts";
import type { Compilation, CompileRequest } from "./compiler.ts";
import { esbuild, initLexer } from "./deps.ts";
import { HandlerGraph } from "./handler_graph.ts";
import { SourceReader } from "./source_file.ts";

async function compileAll({ urls, inProject }: CompileRequest): Promise<Compilation> {
  await initLexer();
  const reader = await SourceReader.start({ inProject });
  const begunAtMs = Date.now();
  const graph = await HandlerGraph.read(urls, reader);
  const groups: { urls: string[]; code: HandlerCode }[] = [];
  for (const url of urls) {
    const code = await graph.codeOf(url);
    const joined = groups.some((group) => {
      const both = joinCode(group.code, code);
      if (both === undefined) return false;
      group.code = both;
      return group.urls.push(url);
    });
    if (!joined) groups.push({ urls: [url], code });
  }
  return { begunAtMs, groups };
}

const scope = globalThis as unknown as {
  onmessage(event: MessageEvent<CompileRequest>): void;
  postMessage(answer: Compilation | Error): void;
};

scope.onmessage = async ({ data }) => {
  const answer = await compileAll(data).catch((error) => new Error(String(error)));
  await esbuild.stop();
  scope.postMessage(answer);
};
