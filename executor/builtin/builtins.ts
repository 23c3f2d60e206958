/**
 * Builtins: the handlers that every node has.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { JobSecrets } from "./job_secrets_driver.ts";
import { SECRET_STORE } from "../../runtime/secrets/secrets_driver.ts";
import type { NamedSecret } from "../../runtime/secrets/source.ts";
import type { InlineRun } from "../../handler/inline_runner.ts";
import { commandHandler } from "./command.ts";
import { httpHandler } from "./http.ts";
import { echo, fail, noop, sleep } from "./simple.ts";
import type { ProcessReaper } from "./process_reaper.ts";
import type { EgressSettings } from "../../runtime/http/proxy.ts";

/** The operator's settings for built-in handlers. */
export interface BuiltinSettings {
  readonly commandAllow: readonly string[];
  readonly httpAllowPrivate: boolean;
  readonly egress?: EgressSettings;
  /** Secrets that payloads may name; absent: none. */
  readonly secrets?: Readonly<Record<string, NamedSecret>>;
}

/** The built-in handlers by name; `reaper` ends their programs. */
export function builtins(
  { commandAllow, httpAllowPrivate, egress, secrets: named = {} }: BuiltinSettings,
  { clock, reaper }: { readonly clock: Clock; readonly reaper: ProcessReaper },
): ReadonlyMap<string, InlineRun> {
  const secrets = new JobSecrets(named, SECRET_STORE);
  return new Map<string, InlineRun>([
    ["noop", noop],
    ["echo", echo],
    ["sleep", sleep],
    ["fail", fail],
    ["http", httpHandler({ allowPrivate: httpAllowPrivate, egress, clock, secrets })],
    ["command", commandHandler({ allow: commandAllow, reaper, secrets })],
  ]);
}
