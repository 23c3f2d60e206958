/**
 * Secrets: the section `secrets`: secrets that jobs may refer to, the jobs that may, and the origins that may receive
 * them.
 *
 * @module
 */
import { z } from "../../deps.ts";
import { field, name, secretVariable } from "../values.ts";
import { namespace } from "./namespace.ts";

const HOST_RULE =
  'must be a host like "api.example.com", with a port if it is not 443, and with http:// ' +
  "if it does not use TLS";

/** Converted to an origin. */
const host = z.string().max(300).transform((text, context) => {
  const url = URL.parse(/^https?:\/\//i.test(text) ? text : `https://${text}`);
  if (url !== null && url.pathname === "/" && !/[?#@*]/.test(text)) return url.origin;
  context.addIssue({ code: "custom", message: HOST_RULE });
  return z.NEVER;
});

const secret = z.strictObject({
  file: field(z.string().min(1).optional(), {
    description:
      "File with the secret, relative to where the node is started. Read whenever a job needs it.",
  }),
  env: field(
    secretVariable().optional(),
    { description: "Instead of the file: an environment variable `ORRERY_…`." },
  ),
  namespaces: field(
    z.array(
      namespace,
      'list the namespaces whose jobs may use the secret: ["billing"], or null for all',
    ).min(1).max(100)
      .nullable(),
    {
      description: "Namespaces whose jobs may use it; null: all.",
    },
  ),
  hosts: field(z.array(host).max(100).default([]), {
    description: "Hosts that `http` jobs may send the secret to: `api.example.com` (HTTPS), " +
      "`api.example.com:8443`, or `http://10.0.0.7` without TLS.",
  }),
  commands: field(z.array(z.string().min(1)).max(100).default([]), {
    description: "Programs that `command` jobs may pass the secret to, as in `argv[0]`.",
    relation: "They must also be in `executors.command.allow`.",
  }),
}).superRefine(({ file, env, hosts, commands }, context) => {
  const wrong = (path: string, message: string) =>
    context.addIssue({ code: "custom", path: [path], message });
  if ((file === undefined) === (env === undefined)) {
    wrong("file", "set exactly one of file and env");
  }
  if (hosts.length + commands.length === 0) {
    wrong("hosts", "list the hosts or commands that may receive the secret");
  }
}).transform(({ file, env, ...rest }) => ({
  ...rest,
  source: file === undefined
    ? { kind: "env" as const, name: env ?? "" }
    : { kind: "file" as const, path: file },
}));

export const secrets = field(z.record(name(), secret).default({}), {
  description: "Secrets that `http` and `command` jobs can name; see docs/built-in-handlers.md.",
  relation: "Use the same value on all nodes that run jobs.",
});
