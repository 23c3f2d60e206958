/**
 * The shop of examples/django, with its database as the store. The cases are in sdk/python/tests/with_django/.
 */
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { isInstalled, RECENT_PYTHON } from "../../tools/programs.ts";
import { PYTHON, pythonWith, run } from "../sdk/conformance/languages.ts";
import { ROOT } from "../support/node_process.ts";
import { APP_PASSWORD, HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { Workspace } from "../support/workspace.ts";

const SHOP = `${ROOT}examples/django`;
const CASES = `${PYTHON}/tests/with_django`;
const REQUIREMENTS = [`${SHOP}/requirements.txt`, `${CASES}/requirements.txt`];
const PROGRAM = [RECENT_PYTHON.name, ...RECENT_PYTHON.or].find((name) => isInstalled(name));

Deno.test("a Django project", { ignore: !HAS_POSTGRES || PROGRAM === undefined }, async () => {
  const python = pythonWith(PROGRAM!, REQUIREMENTS);
  await using server = await PostgresProcess.start();
  await server.sql("alter role app createdb");
  await using workspace = await Workspace.create();
  const node = await workspace.start({ store: server.url });
  await using restarter = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async () => {
      await server.kill();
      await server.restart();
      return new Response();
    },
  );
  await run([await python, "-m", "pytest", "--quiet", CASES], {
    cwd: PYTHON,
    env: {
      PYTHONPATH: [`${PYTHON}/src`, SHOP, `${PYTHON}/tests`].join(":"),
      ORRERY_URL: node.url,
      RESTART_URL: `http://127.0.0.1:${restarter.addr.port}`,
      PGHOST: "127.0.0.1",
      PGPORT: `${server.port}`,
      PGUSER: "app",
      PGPASSWORD: APP_PASSWORD,
      PGDATABASE: "app",
    },
  });
});

Deno.test("results of tasks for an observer", { ignore: PROGRAM === undefined }, async () => {
  const keys = Object.entries({ app: ["read", "write", "work"], support: ["observe"] })
    .map(([name, scopes]) => ({ name, scopes, sha256: hashOfKey(name) }));
  await using workspace = await Workspace.create({ config: { security: { keys } } });
  const [python, { url }] = await Promise.all([
    pythonWith(PROGRAM!, REQUIREMENTS),
    workspace.start(),
  ]);
  await run([python, "-m", "pytest", "--quiet", "tests/as_observer.py"], {
    cwd: PYTHON,
    env: {
      PYTHONPATH: `${PYTHON}/src`,
      ORRERY_URL: url,
      ORRERY_KEY: "app",
      OBSERVER_KEY: "support",
    },
  });
});
