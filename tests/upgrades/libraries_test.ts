/**
 * A rolling upgrade with the previous release's own clients and workers, in every language and on every store that a cluster can
 * use: first the nodes are replaced under load, and then the workers, while workflows wait. On Redis, workers of this
 * version hold jobs meanwhile, until one node has been rolled back.
 */
import assert from "node:assert/strict";
import { VERSION } from "../../runtime/version.ts";
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import { Balancer } from "../sdk/conformance/balancer.ts";
import { commandOf, LANGUAGES } from "../sdk/conformance/languages.ts";
import type { Program } from "../sdk/conformance/program.ts";
import { AWKWARD, say, Scene, step, UNTIL_STOPPED, value } from "../sdk/conformance/scene.ts";
import { STORES } from "../stored/stores.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually, pause } from "../support/eventually.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";

/** No attempt is lost because the machine is slow. */
const LEASE_MS = 3_600_000;
const LOAD_PAUSE_MS = 200;

/** A language's program, built from the release and from this tree. */
interface Built {
  readonly name: string;
  readonly settings: Readonly<Record<string, unknown>> | undefined;
  readonly old: readonly string[];
  readonly fresh: readonly string[];
}

/** The client has given up while a shard was moving, which takes as long as the machine needs. */
const isBusy = ({ status }: Readonly<Record<string, unknown>>) => status === 503 || status === 504;

/** One language's application. */
class Application implements AsyncDisposable {
  readonly #old: Scene;
  readonly #fresh: Scene;
  readonly #client: Program;
  readonly #workers: Program[] = [];
  readonly #workflows: string[] = [];
  #echoes = 0;

  /** `nodes`: the addresses of those that take requests, which `url` balances. */
  constructor(
    { name, settings, old, fresh }: Built,
    nodes: readonly string[],
    readonly url: string,
  ) {
    this.#old = new Scene({ nodes, settings, command: old }, name);
    this.#fresh = new Scene({ nodes, settings, command: fresh }, name);
    this.#client = this.#old.client({ url });
  }

  /** Starts the old worker, with a job that it holds until the nodes are upgraded. */
  async start(): Promise<void> {
    const worker = await this.#addWorker(this.#old);
    await this.#submit("held", "script", { do: [say("begun"), UNTIL_STOPPED] });
    await worker.says(this.#idOf("held"), "begun");
  }

  /** Begins a workflow, and lets all go on to their second signal. */
  async advanceWorkflows(): Promise<void> {
    for (const id of this.#workflows.slice(-1)) await this.#signal(id, "first", "second");
    const scene = this.#old;
    const child = { op: "wait", name: scene.name("echo"), queue: scene.queue };
    const id = await this.#submit(`workflow-${this.#workflows.length}`, "script", {
      do: [
        step("charge", say("charge"), value(AWKWARD)),
        { ...child, kind: "call", payload: AWKWARD },
        { op: "wait", kind: "signal", signal: "first" },
        { ...child, kind: "each", items: [1, 2, 3], concurrency: 2 },
        step("mail", say("mail")),
        { op: "wait", kind: "signal", signal: "second" },
      ],
    });
    this.#workflows.push(id);
    await this.#waitsFor(id, "first");
  }

  /** Submits jobs and awaits their results, until `change` has ended. */
  async loadDuring(change: Promise<unknown>): Promise<void> {
    let isOver = false;
    void change.catch(() => {}).then(() => isOver = true);
    while (!isOver) {
      const id = await this.#submit(`echo-${++this.#echoes}`, "echo", this.#echoes);
      assert.deepEqual(await this.#call({ call: "result", id }), { ok: this.#echoes });
      await pause(LOAD_PAUSE_MS);
    }
  }

  async upgradeWorker(): Promise<void> {
    const [old] = this.#workers as [Program];
    const held = this.#idOf("held");
    await this.#call({ call: "cancel", id: held });
    await old.says(held, "stopped");
    assert.deepEqual(old.said(held).map(({ text }) => text), ["begun", "stopped"]);
    await this.#addWorker(this.#fresh);
    old.signal("SIGTERM");
    assert.equal(await old.exit(), 0);
  }

  async assertWorkflowsEnd(): Promise<void> {
    await this.#signal(this.#workflows.at(-1)!, "first", "second");
    for (const id of this.#workflows) {
      await this.#signal(id, "second");
      const fanOut = { total: 3, failed: 0, results: [1, 2, 3] };
      assert.deepEqual(await this.#call({ call: "result", id }), {
        ok: [[AWKWARD], AWKWARD, { body: "first" }, fanOut, [], { body: "second" }],
      });
      const steps = this.#workers.flatMap((worker) => worker.said(id)).map(({ text }) => text);
      assert.deepEqual(steps, ["charge", "mail"], id);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const scene of [this.#old, this.#fresh]) await scene[Symbol.asyncDispose]();
  }

  async #addWorker(scene: Scene): Promise<Program> {
    const worker = await scene.worker({ url: this.url, leaseMs: LEASE_MS });
    this.#workers.push(worker);
    return worker;
  }

  #idOf(label: string): string {
    return `${this.#old.queue}-${label}`;
  }

  async #submit(label: string, handler: string, payload: unknown): Promise<string> {
    const [id, name, { queue }] = [this.#idOf(label), this.#old.name(handler), this.#old];
    const call = { call: "submit", id, name, queue, payload };
    const first = await this.#client.call(call);
    const answer = isBusy(first) ? await this.#call(call) : first;
    // 409: the first try was stored after all.
    if (answer === first || answer.status !== 409) assert.deepEqual(answer, { ok: id });
    return id;
  }

  /** `next`: the signal that the job then waits for. */
  async #signal(id: string, name: string, next?: string): Promise<void> {
    const call = { call: "signal", id, name, payload: name, idempotencyKey: name };
    assert.deepEqual(await this.#call(call), { ok: null });
    if (next !== undefined) await this.#waitsFor(id, next);
  }

  async #waitsFor(id: string, signal: string): Promise<void> {
    await this.#old.reach(id, (job) => {
      assert.notEqual(job.state, "failed", job.error?.message);
      const { waitingFor } = job as { waitingFor?: { name: string }[] | null };
      return job.state === "scheduled" && waitingFor?.[0]?.name === signal;
    });
  }

  /** Waits until the shard of a call has an owner again. */
  #call(call: object): Promise<Readonly<Record<string, unknown>>> {
    return eventually(async () => {
      const answer = await this.#client.call(call);
      return isBusy(answer) ? undefined : answer;
    }, { what: () => `an answer to ${Deno.inspect(call)}` });
  }
}

/** Starts a worker with a job that it holds. The returned function checks that it still has that job, and takes others. */
async function holdJob(scene: Scene, url: string): Promise<() => Promise<void>> {
  const worker = await scene.worker({ url, leaseMs: LEASE_MS });
  const held = await scene.script([say("begun"), UNTIL_STOPPED]);
  await worker.says(held, "begun");
  return async () => {
    await scene.ends(await scene.script([]));
    await scene.api("DELETE", `/job/${held}`);
    await worker.says(held, "stopped");
    assert.deepEqual(worker.said(held).map(({ text }) => text), ["begun", "stopped"]);
    assert.doesNotMatch(worker.errors, /declaration|worker\.handlers/);
  };
}

async function buildAll(previous: string): Promise<Built[]> {
  return await Array.fromAsync(LANGUAGES, async (language) => {
    const [old, fresh] = await Promise.all([commandOf(language, previous), commandOf(language)]);
    return { name: language.name, settings: language.settings, old, fresh };
  });
}

async function upgrade(kind: keyof typeof STORES, built: readonly Built[]): Promise<void> {
  const [previous, upgraded] = [await folderOfRelease(PREVIOUS_RELEASE), new Set<string>()];
  await using rig = await ClusterRig.on(await STORES[kind].start(), ["a", "b"], {
    sourceOf: (name) => upgraded.has(name) ? undefined : previous,
  });
  await rig.untilBalanced();
  const urls = rig.nodes.map(({ process }) => process.url);
  await using balancer = await Balancer.start(urls);
  await using owned = new AsyncDisposableStack();
  const applications = built.map((one) => owned.use(new Application(one, urls, balancer.url)));
  const inAll = (act: (application: Application) => Promise<void>) =>
    Promise.all(applications.map(act));
  const replace = async (node: RigNode, to: string = VERSION) => {
    urls.splice(urls.indexOf(node.process.url), 1);
    assert.equal((await node.process.end()).code, 0);
    if (to === VERSION) upgraded.add(node.name);
    else upgraded.delete(node.name);
    await rig.restart(node);
    assert.equal((await node.process.ready())["service.version"], to);
    urls.push(node.process.url);
    await rig.untilBalanced();
  };

  const holders = await Promise.all(
    (kind === "redis" ? built : []).map(({ name, settings, fresh }) =>
      holdJob(
        owned.use(new Scene({ nodes: urls, settings, command: fresh }, `new-${name}`)),
        balancer.url,
      )
    ),
  );
  await inAll((one) => one.start());
  await inAll((one) => one.advanceWorkflows());
  for (const node of rig.nodes) {
    const replaced = replace(node);
    await Promise.all([replaced, inAll((one) => one.loadDuring(replaced))]);
    await inAll((one) => one.advanceWorkflows());
  }
  await inAll((one) => one.upgradeWorker());
  await inAll((one) => one.assertWorkflowsEnd());
  if (holders.length > 0) await replace(rig.nodes[0]!, PREVIOUS_RELEASE);
  await Promise.all(holders.map((check) => check()));
}

Deno.test(`clients and workers of ${PREVIOUS_RELEASE} go on through a rolling upgrade`, {
  ignore: !await hasRelease(PREVIOUS_RELEASE),
}, async (test) => {
  const built = await buildAll(await folderOfRelease(PREVIOUS_RELEASE));
  for (const kind of ["redis", "postgres", "mongodb"] as const) {
    await test.step({
      name: `on ${kind}`,
      ignore: !STORES[kind].isInstalled,
      fn: () => upgrade(kind, built),
    });
  }
});
