/**
 * TrialSource: the requests of a trial replay. All of them only read.
 * @module
 */
import { isTransient, RefusedError, UnreachableError } from "../client/failures.ts";
import { type ApiRequest, type ClientOptions, Requester } from "../client/requester.ts";
import type { Attempt, Report, Verdict } from "../worker/protocol.ts";

interface Paged {
  readonly cursor: string | null;
}

interface ReplayPage extends Paged {
  readonly attempts: readonly Attempt[];
  readonly skipped: readonly { jobId: string; queue: string; reason: string }[];
}

interface JobPage extends Paged {
  readonly jobs: readonly { id: string; name: string; queue: string }[];
}

export class TrialSource {
  #nodes: readonly Requester[];

  /** When a node fails, the next one is asked. */
  constructor(nodes: readonly ClientOptions[]) {
    this.#nodes = nodes.map((options) => new Requester(options));
  }

  replaysOf(name: string): AsyncGenerator<ReplayPage> {
    return this.#pages(`/replays?name=${encodeURIComponent(name)}`);
  }

  /** Those of all handlers. */
  waitingJobs(): AsyncGenerator<JobPage> {
    return this.#pages("/jobs?waitingFor=any&limit=200");
  }

  /** `stale`: the job no longer exists. */
  async verdictOf(token: string, report: Report): Promise<Verdict> {
    try {
      const json = { token, ...report };
      return await this.#send({ method: "POST", path: "/replays", json, repeatable: true });
    } catch (error) {
      if (isMissing(error)) return { verdict: "stale" };
      throw error;
    }
  }

  async *#pages<Page extends Paged>(first: string): AsyncGenerator<Page> {
    for (let path = first;;) {
      const page = await this.#send<Page>({ path });
      yield page;
      if (!page.cursor) return;
      path = `${first}&cursor=${encodeURIComponent(page.cursor)}`;
    }
  }

  async #send<Body>(request: ApiRequest): Promise<Body> {
    const [node, ...others] = this.#nodes;
    try {
      return (await node!.send<Body>(request)).body;
    } catch (error) {
      const isDown = error instanceof UnreachableError ||
        error instanceof RefusedError && isTransient(error.status);
      if (!isDown || others.length === 0) throw error;
      this.#nodes = others;
      return await this.#send(request);
    }
  }
}

function isMissing(error: unknown): error is RefusedError {
  return error instanceof RefusedError && error.status === 404;
}
