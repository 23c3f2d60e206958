/**
 * Secrets of a node's jobs: checks that they exist where the configuration says.
 * @module
 */
import { SECRET_STORE, SecretMissingError, Secrets } from "../../runtime/secrets/secrets_driver.ts";
import { hasRole } from "../../config/roles.ts";
import type { Config } from "../../config/schema.ts";
import type { Log } from "../../runtime/telemetry/log.ts";

/** Logs every secret that the node's jobs can't get at present, before the first job fails for it. */
export async function logMissingSecrets(config: Config, log: Log): Promise<void> {
  if (!hasRole(config, "worker")) return;
  for (const [name, { source }] of Object.entries(config.secrets)) {
    try {
      await new Secrets(SECRET_STORE).read(source);
    } catch (error) {
      const problem = error instanceof SecretMissingError ? error.message : "cannot be read";
      log("error", "a configured secret for jobs cannot be used", {
        event: "secrets.missing",
        name,
        problem,
      });
    }
  }
}
