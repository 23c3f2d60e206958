/**
 * SearchEngine: a real OpenSearch or Elasticsearch, from its distribution without plugins.
 * @module
 */
import assert from "node:assert/strict";
import { freePort } from "../../bench/harness/redis.ts";
import { findProgram } from "../../tools/programs.ts";
import { eventually } from "../support/eventually.ts";
import { SERVER_USER } from "../support/postgres_process.ts";
import { run, tempFolder } from "./shipped.ts";

/** The name of the program, and of its template in `deploy/logs/`. */
export type EngineName = "opensearch" | "elasticsearch";

/** A line as it was sent. */
export type Line = Readonly<Record<string, unknown>>;

/** The answer to a search. */
export interface Found {
  readonly hits: { readonly hits: readonly { readonly _source: Line }[] };
}

const JAVA_FLAGS = "-Xms512m -Xmx512m -XX:TieredStopAtLevel=1";

/** The folder that has a program in its `bin/`. */
function homeOf(program: string): string {
  return Deno.realPathSync(findProgram(program) ?? program).replace(/\/bin\/[^/]+$/, "");
}

/** A running server. */
export class SearchEngine implements AsyncDisposable {
  readonly url = `http://127.0.0.1:${freePort()}`;
  readonly #child: Deno.ChildProcess;

  private constructor(
    name: EngineName,
    private readonly folder: Awaited<ReturnType<typeof tempFolder>>,
  ) {
    const settings = Object.entries({
      "discovery.type": "single-node",
      "network.host": "127.0.0.1",
      "http.port": new URL(this.url).port,
      "transport.port": freePort(),
      "cluster.routing.allocation.disk.threshold_enabled": false,
      ...(name === "elasticsearch" && { "xpack.security.enabled": false }),
    }).map(([setting, value]) => `-E${setting}=${value}`);
    const prefix = name === "opensearch" ? "OPENSEARCH" : "ES";
    this.#child = new Deno.Command("sh", {
      args: ["-c", 'exec "$@" >output 2>&1', "sh", `bin/${name}`, ...settings],
      cwd: folder.path,
      env: {
        [`${prefix}_JAVA_HOME`]: homeOf("java"),
        [`${prefix}_JAVA_OPTS`]: JAVA_FLAGS,
        [`${prefix}_TMPDIR`]: `${folder.path}/logs`,
      },
      stdin: "null",
      // Both refuse to run as root.
      ...SERVER_USER,
    }).spawn();
  }

  /** Starts one from a copy, which its user can read and write, without waiting for it. */
  static async launch(name: EngineName): Promise<SearchEngine> {
    const folder = await tempFolder();
    await run(["cp", "-R", `${homeOf(name)}/.`, folder.path]);
    if (SERVER_USER.uid) await run(["chown", "-R", String(SERVER_USER.uid), folder.path]);
    return new SearchEngine(name, folder);
  }

  /** Waits until it takes requests. Rejects with its output if it ends instead. */
  async ready(): Promise<void> {
    let isOver = false;
    void this.#child.status.then(() => isOver = true);
    const output = () => Deno.readTextFileSync(`${this.folder.path}/output`).slice(-4_000);
    await eventually(() => {
      if (isOver) throw new Error(`the search engine has ended:\n${output()}`);
      return this.#ask("/_cluster/health?wait_for_status=green").catch(() => undefined);
    }, { what: () => `an answer of the search engine:\n${output()}` });
  }

  /** Adds lines to a data stream, as shippers do. Returns those that were rejected, each with the reason. */
  async send(stream: string, texts: readonly string[]): Promise<string[]> {
    const { items } = await this.#ask<{ items: { create: { error?: unknown } }[] }>(
      `/${stream}/_bulk?refresh=true`,
      texts.map((text) => `{"create":{}}\n${text}\n`).join(""),
    );
    return items.flatMap(({ create: { error } }, at) =>
      error === undefined ? [] : [`${JSON.stringify(error)} for ${texts[at]}`]
    );
  }

  /** The lines that a query in Lucene's syntax finds. */
  async search(stream: string, query: string): Promise<Line[]> {
    const parameters = new URLSearchParams({ q: query, size: "1000" });
    return linesOf(await this.#ask<Found>(`/${stream}/_search?${parameters}`));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child[Symbol.asyncDispose]();
    await this.folder[Symbol.asyncDispose]();
  }

  async #ask<Answer>(path: string, body?: string): Promise<Answer> {
    const headers = { "content-type": "application/x-ndjson" };
    const init = body === undefined ? {} : { method: "POST", headers, body };
    const answer = await fetch(`${this.url}${path}`, init);
    const text = await answer.text();
    assert.ok(answer.ok, `${path}: ${text}`);
    return JSON.parse(text);
  }
}

/** The lines in the answer to a search. */
export function linesOf({ hits }: Found): Line[] {
  return hits.hits.map((hit) => hit._source);
}
