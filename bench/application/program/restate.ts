/**
 * Restate: the workflows of the benchmark as its services, and its client.
 *
 * Plain services are its fastest way: unlike its workflows and Orrery's jobs, they have no key to look them up by.
 * @module
 */
import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { installed } from "./side.ts";
import { threeChildren, threeSteps, type WorkflowName } from "./workflow_handlers.ts";

type Calls<Name extends string> = Record<Name, (n: number) => Promise<number>>;

interface Context {
  run(name: string, work: () => Promise<number>): Promise<number>;
  serviceClient(service: object): Calls<"add">;
}

interface Sdk {
  service(definition: {
    name: string;
    handlers: Record<string, (ctx: Context, n: number) => Promise<number>>;
  }): object;
  createEndpointHandler(options: { services: object[]; logger: () => void }): () => void;
}

interface Clients {
  connect(
    options: { url: string },
  ): { serviceClient(service: object): Calls<"steps" | "children"> };
}

/** Resolves with the port of the services. */
export async function serveRestate(): Promise<number> {
  const { service, createEndpointHandler } = await installed<Sdk>("@restatedev/restate-sdk");
  const math = service({ name: "math", handlers: { add: (_, n) => Promise.resolve(n + 1) } });
  const flows = service({
    name: "flows",
    handlers: {
      steps: (ctx, n) => threeSteps((name, work) => ctx.run(name, work), n),
      children: (ctx, n) => threeChildren((n) => ctx.serviceClient(math).add(n), n),
    },
  });
  // It would log each call on standard output, which is for this program's answers.
  const server = createServer(createEndpointHandler({ services: [math, flows], logger() {} }));
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** The function that starts a workflow at the server, and awaits its result. */
export async function restateCaller(
  url: string,
): Promise<(n: number, name: WorkflowName) => Promise<number>> {
  const { connect } = await installed<Clients>("@restatedev/restate-sdk-clients");
  const flows = connect({ url }).serviceClient({ name: "flows" });
  return (n, name) => name === "three-steps" ? flows.steps(n) : flows.children(n);
}
