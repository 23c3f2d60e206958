/** Users sign in to the dashboard of a cluster behind a load balancer: a real provider, a real browser. */
import assert from "node:assert/strict";
import { createHash, X509Certificate } from "node:crypto";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import type { Page, Response } from "./deps.ts";
import { tryRequest } from "../support/api_reference.ts";
import {
  findBrowser,
  openPage,
  picture,
  startBrowser,
  THRIFTY,
  violations,
} from "../support/browser.ts";
import { newCertificate } from "../support/certificate.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { CLIENT, IdentityProvider, signInAs } from "../support/identity_provider.ts";
import { TcpProxy } from "../support/tcp_proxy.ts";
import { isInstalled } from "../../tools/programs.ts";

const PROGRAM = await findBrowser();
const KEY = "orrery_for-programs";

interface Setting {
  /** The tab of all steps, so that the dashboard's files come from its cache. */
  readonly page: Page;
  /** A second tab of the same user. */
  readonly other: Page;
  /** The addresses at which the provider has sent `page` back. */
  readonly answers: readonly string[];
  readonly provider: IdentityProvider;
  readonly rig: ClusterRig;
  /** The dashboard's address: each connection leads to another node. */
  readonly url: string;
}

/** A request from a page's scripts. */
const ask = (page: Page, path: string, init = {}): Promise<{ status: number; text: string }> =>
  page.evaluate(
    async ([path, init]) => {
      const response = await fetch(path, init);
      return { status: response.status, text: await response.text() };
    },
    [path, init] as const,
  );

const offer = (page: Page) => page.getByRole("button", { name: "Sign in with your account" });

/** The flag to trust a certificate. Chromium caches nothing from a server whose certificate it only tolerates. */
function trusting(cert: string): string {
  const key = new X509Certificate(cert).publicKey.export({ type: "spki", format: "der" });
  return `--ignore-certificate-errors-spki-list=${
    createHash("sha256").update(key).digest("base64")
  }`;
}

/** Signs in from a browser that neither the nodes nor the provider know. */
async function signInAnew({ page, url }: Setting, login: string): Promise<void> {
  await page.context().clearCookies();
  await page.goto(`${url}/sign-in`);
  await signInAs(page, login);
}

/**
 * Signs in a user whose access token is about to expire, and cannot be renewed. Each try doubles its life, because on
 * a busy machine a session may end before its page is loaded.
 */
async function shortSession(setting: Setting, accessS = 4): Promise<void> {
  Object.assign(setting.provider, { refreshes: false, accessS });
  const { page } = setting;
  await signInAnew(setting, "alice");
  await page.waitForURL(`${setting.url}/#/`);
  const { status, text } = await ask(page, "/me");
  if (status === 200) {
    assert.ok(Date.parse(JSON.parse(text).person.until) <= Date.now() + accessS * 1_000);
    return;
  }
  await shortSession(setting, 2 * accessS);
}

/** In this order: a step that does not sign in goes on with the session of the one before it. */
const STEPS: Readonly<Record<string, (setting: Setting) => Promise<void>>> = {
  async "who signs in comes back to the page, is known on every node, and is written down"(
    setting,
  ) {
    const { page, rig, provider, url } = setting;
    provider.people.set("alice", ["ops"]);
    await page.goto(`${url}/#/queues`);
    await offer(page).click();
    await signInAs(page, "alice");
    await page.waitForURL(`${url}/#/queues`);
    await page.getByText("alice@example.com").waitFor();
    for (const { process } of rig.nodes) {
      await page.goto(`${process.url}/dashboard/settings`);
      await page.getByText("alice@example.com").waitFor();
      const made = await ask(page, "/job", {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ name: "echo", delay: "1h" }),
      });
      assert.equal(made.status, 202, made.text);
      const line = await process.line(({ action }) => action === "submitJob", { what: "a line" });
      assert.deepEqual([line["user.name"], line["user.id"]], ["oidc:alice@example.com", "alice"]);
      const job = await ask(page, `/job/${JSON.parse(made.text).id}`);
      assert.equal(JSON.parse(job.text).submitter, "oidc:alice@example.com");
    }
    assert.doesNotMatch(await page.evaluate("document.cookie") as string, /orrery/);
    const cookies = await page.context().cookies(setting.url);
    const session = cookies.find(({ name }) => name === "__Host-orrery-session");
    const { httpOnly, sameSite, secure } = session!;
    assert.deepEqual({ httpOnly, sameSite, secure }, {
      httpOnly: true,
      sameSite: "Strict",
      secure: true,
    });
  },

  async "a job's stream is read with the session, below the proxy's path"({ page, url }) {
    await page.goto(`${url}/#/jobs`);
    const made = await ask(page, `${url}/job`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ id: "told/1", name: "teller", payload: ["Hello, ", "Alice"] }),
    });
    assert.equal(made.status, 202, made.text);
    await page.goto(`${url}/#/jobs/told%2F1`);
    await page.getByRole("region", { name: "Stream" }).getByText("Hello, Alice").waitFor();
  },

  async "the API reference sends a request with the session, below the proxy's path"(setting) {
    const { page, url } = setting;
    await page.goto(`${url}/docs`);
    const { status, text } = await tryRequest(page, "submitJob");
    assert.equal(status, "202", text);
    assert.equal(await page.locator(".request-url pre").innerText(), `${url}/job`);
    await page.getByText("Needs the scope write").waitFor();
  },

  async "a page of another origin can neither read nor write with somebody's session"(setting) {
    const { page, other } = setting;
    const { url } = setting.rig.nodes[0]!.process;
    await page.goto(`${url}/#/jobs`);
    await page.getByText("alice@example.com").waitFor();
    // The same host and scheme, so the browser sends the cookies.
    await other.goto(`${setting.provider.url}/.well-known/openid-configuration`);
    const outcome = await other.evaluate(async (url) => {
      const init = { mode: "no-cors", credentials: "include" } as const;
      await fetch(`${url}/sign-out`, { ...init, method: "POST" });
      return await fetch(`${url}/jobs`, { credentials: "include" }).then(() => "read", () => "not");
    }, url);
    assert.equal(outcome, "not");
    assert.equal((await ask(page, "/me")).status, 200);
  },

  async "a sign-out ends the session on all nodes, its event streams, and that at the provider"(
    setting,
  ) {
    const { page, other } = setting;
    const [first, second] = setting.rig.nodes;
    await other.goto(`${second!.process.url}/healthz`);
    // It is open before the sign-out.
    await other.evaluate(async () => {
      const response = await fetch("/events");
      Object.assign(globalThis, { stream: response.text() });
    });
    const stream = () => other.evaluate("globalThis.stream") as Promise<string>;
    await page.goto(`${first!.process.url}/#/jobs`);
    await page.getByRole("button", { name: "Sign out" }).click();
    assert.match(await stream(), /event: bye/);
    assert.equal((await ask(other, "/me")).status, 401);
    await page.getByRole("button", { name: /^Yes/ }).click();
    await page.waitForURL(`${setting.url}/`);
    await offer(page).click();
    await page.locator('input[name="login"]').waitFor();
  },

  async "a group that was taken away takes its rights along"(setting) {
    const { page, provider } = setting;
    provider.people.set("carol", ["billing", "ops"]);
    await signInAnew(setting, "carol");
    await page.getByText("carol@example.com").waitFor();
    assert.equal((await ask(page, "/cluster")).status, 200);
    provider.people.set("carol", ["billing"]);
    await eventually(async () => (await ask(page, "/cluster")).status === 403 || undefined, {
      what: "a refusal of what another group allowed",
    });
    assert.equal((await ask(page, "/jobs")).status, 200);
    provider.people.set("carol", []);
    await offer(page).waitFor();
    assert.equal((await ask(page, "/jobs")).status, 401);
  },

  async "an observer with write or admin from another group acts, but sees no value"(setting) {
    const { page, provider, url } = setting;
    const secret = "ann-4111";
    provider.people.set("dora", ["support", "senders", "admins"]);
    await signInAnew(setting, "dora");
    await page.getByText("dora@example.com").waitFor();
    const verdicts: Promise<string[]>[] = [];
    const judge = (response: Response) => {
      const text = response.text().catch(() => "");
      const isBad = (text: string) => response.status() >= 400 || text.includes(secret);
      verdicts.push(text.then((text) => isBad(text) ? [`${response.url()}: ${text}`] : []));
    };
    page.on("response", judge);
    await ask(page, `${url}/job`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ id: "d", name: "echo", queue: "shop", payload: secret, delay: "1h" }),
    });
    await page.goto(`${url}/#/jobs/d`);
    await page.reload();
    await page.getByText("Values are hidden.").waitFor();
    await page.getByRole("button", { name: "Run now" }).waitFor();
    assert.equal(
      await page.getByText(/^(Change…|Duplicate)$/).filter({ visible: true }).count(),
      0,
    );
    await picture(page, "observer-who-writes");
    await page.getByRole("button", { name: "Run now" }).click();
    await page.locator(".page-head .badge.completed").waitFor();
    for (const path of ["", "jobs", "failures", "queues", "schedules", "workers", "keys"]) {
      await page.goto(`${url}/#/${path}`);
      await page.locator("main h1").waitFor();
      await page.waitForSelector("main .loading", { state: "detached" });
      await picture(page, `observer-who-writes-${path}`);
    }
    page.off("response", judge);
    assert.deepEqual((await Promise.all(verdicts)).flat(), []);
  },

  async "an observer whose other group has read in one namespace is told what is left out"(
    setting,
  ) {
    const { page, provider, rig } = setting;
    provider.people.set("erin", ["support", "billing"]);
    await signInAnew(setting, "erin");
    await page.getByText("Only jobs in billing are shown.").waitFor();
    await picture(page, "overlapping-groups");
    const isLogged = () =>
      rig.nodes.flatMap(({ process }) => process.texts)
        .find((line) => line.includes("session.observe-overridden") && line.includes("erin"));
    await eventually(isLogged, { what: "a line for the operator" });
  },

  async "who may do nothing is told which groups he has, and whom to ask"(setting) {
    const { page, provider, url } = setting;
    provider.people.set("bob", ["guests", "<b>bold</b>"]);
    await signInAnew(setting, "bob");
    await page.getByText("You signed in as bob@example.com").waitFor();
    assert.deepEqual(await page.locator("li").allTextContents(), ["guests", "<b>bold</b>"]);
    await page.getByText("Ask the platform team").waitFor();
    assert.deepEqual(await violations(page), []);
    await page.getByRole("link", { name: "Sign in as another user" }).click();
    await signInAs(page, "alice");
    await page.waitForURL(`${url}/#/`);
  },

  async "an answer of the provider is good once, in the browser that asked for it"(setting) {
    const { page, answers, url } = setting;
    const answer = answers.at(-1);
    for (const isStranger of [false, true]) {
      if (isStranger) await page.context().clearCookies();
      for (const address of [answer!, `${url}/sign-in/callback?code=a&state=b`]) {
        assert.equal((await page.goto(address))?.status(), 400);
        await page.getByText("was started in another browser").waitFor();
      }
    }
    assert.equal((await page.goto(`${url}/me`))?.status(), 401);
  },

  async "without a refresh token the session ends with the access token"(setting) {
    const { page } = setting;
    await shortSession(setting);
    await eventually(async () => (await ask(page, "/me")).status === 401 || undefined, {
      what: "the session's end",
    });
    await page.reload();
    await offer(page).waitFor();
  },

  async "while the provider is away, its sign-in says so, and keys are good"(setting) {
    const { page, provider, url, rig } = setting;
    provider.hangUp();
    await page.context().clearCookies();
    await page.reload();
    await offer(page).waitFor();
    // The provider's metadata is cached for some seconds.
    await eventually(async () => {
      const answers = await Promise.all(
        rig.nodes.map(({ process }) => fetch(`${process.url}/sign-in`, { redirect: "manual" })),
      );
      for (const { body } of answers) await body?.cancel();
      return answers.every(({ status }) => status === 503) || undefined;
    }, { what: "pages of the nodes' own" });
    await page.goto(`${url}/sign-in`);
    await page.getByText("cannot be reached").waitFor();
    const told = rig.nodes.flatMap(({ process }) => process.lines)
      .filter(({ event }) => event === "sign-in.failed");
    assert.match(JSON.stringify(told), /cannot be reached/);
    const enterKey = async () => {
      await page.getByLabel("API key").fill(KEY);
      await page.getByRole("button", { name: "Use the key" }).click();
    };
    await page.getByRole("link", { name: "Use an API key" }).click();
    await enterKey();
    await page.getByText("key programs").waitFor();
    await page.goto(`${url}/#/nowhere`);
    await page.getByText("No such page").waitFor();
    // Of a page's requests, one refusal arrives only after the key was given, and must not ask for it again.
    const given = Promise.withResolvers<void>();
    await page.route("**/queues", async (route) => {
      await given.promise;
      await route.continue();
    }, { times: 1 });
    await page.evaluate("sessionStorage.clear(); location.hash = '#/queues'");
    await enterKey();
    given.resolve();
    await page.waitForSelector("main .loading", { state: "detached" });
    assert.equal(await page.locator("main .failure, dialog[open]").count(), 0);
    for (const { process } of rig.nodes) {
      const printed = process.texts.join() + process.errors;
      assert.ok(!printed.includes(CLIENT.secret) && !printed.includes(KEY));
    }
  },
};

Deno.test({
  name: "users sign in to a cluster's dashboard through an identity provider",
  ignore: PROGRAM === undefined || !["redis-server", "openssl"].every((one) => isInstalled(one)),
  async fn(test) {
    let connections = 0;
    const portOf = () => {
      const { process } = rig.nodes[connections++ % rig.nodes.length]!;
      return Number(new URL(process.url).port);
    };
    const certificate = await newCertificate();
    await using balancer = new TcpProxy(portOf, certificate);
    // Below a path, as behind a proxy with other programs.
    const url = `https://127.0.0.1:${balancer.port}/ops`;
    await using provider = await IdentityProvider.start([url]);
    const oidc = {
      issuer: provider.url,
      clientId: CLIENT.id,
      clientSecretEnv: "ORRERY_OIDC_SECRET",
      scopes: ["profile", "groups"],
      recheck: "1s",
      contact: "the platform team",
      groups: {
        ops: { scopes: ["read", "write", "admin"] },
        billing: { scopes: ["read", "write"], namespaces: ["billing"] },
        support: { scopes: ["observe"], namespaces: ["shop"] },
        senders: { scopes: ["write"] },
        admins: { scopes: ["admin"] },
      },
    };
    const keys = [{ name: "programs", sha256: hashOfKey(KEY), scopes: ["read"] }];
    await using rig = await ClusterRig.start(["a", "b"], {
      config: { node: { hosts: [url] }, security: { oidc, keys } },
      handlers: ["teller"],
      envOf: () => ({ ORRERY_OIDC_SECRET: CLIENT.secret }),
      key: KEY,
    });
    await rig.untilBalanced();
    const browser = await startBrowser(PROGRAM!, [...THRIFTY, trusting(certificate.cert)]);
    try {
      const { page } = await openPage(browser, { theme: "light", width: 1_400 });
      const answers: string[] = [];
      page.on("request", (request) => {
        if (request.url().includes("/sign-in/callback")) answers.push(request.url());
      });
      const setting = { page, other: await page.context().newPage(), answers, provider, rig, url };
      for (const [step, run] of Object.entries(STEPS)) {
        if (!await test.step(step, () => run(setting))) break;
      }
    } finally {
      await browser.close();
    }
  },
});
