/**
 * The failures inbox, and the rules and channels of alerts, as calls.
 * @module
 */
import { checkMethods, VALUE } from "../../../runtime/arguments.ts";
import type {
  AlertChannel,
  AlertChannelRequest,
  AlertRule,
  AlertRuleRequest,
  AlertTestAnswer,
  FailureGroup,
  FailureGroups,
} from "./api_types.ts";
import { segment, withQuery } from "./address.ts";
import type { Requester } from "./requester.ts";
import type { QueryOf } from "./requests.ts";

/** Failed and held jobs, grouped by error. Each call rejects as `Requester.send` does. */
export class FailureInbox {
  readonly #requester: Requester;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** The groups; the query's fields are those of `GET /failures`. */
  async list(query: QueryOf<"listFailures"> = {}): Promise<FailureGroups> {
    return await this.#requester.call("GET", withQuery("/failures", query));
  }

  /** One group. */
  async get(id: string): Promise<FailureGroup> {
    return await this.#requester.call("GET", `/failures/${segment(id)}`);
  }

  /** Raises no alerts for this error for a while; 0 ends the silence. */
  async silence(
    id: string,
    json: { readonly for: string | number; readonly note?: string },
  ): Promise<FailureGroup> {
    const path = `/failures/${segment(id)}/silence`;
    return (await this.#requester.send<FailureGroup>({
      method: "POST",
      path,
      json,
      repeatable: true,
    })).body;
  }
}

checkMethods(FailureInbox.prototype, { title: "client.failures" }, {
  list: [VALUE],
  get: [VALUE],
  silence: [VALUE, VALUE],
});

/** The rules, or the channels, of alerts. Each call rejects as `Requester.send` does. */
export class AlertSettings<Asked, Shown> {
  readonly #requester: Requester;
  readonly #what: "rules" | "channels";

  constructor(requester: Requester, what: "rules" | "channels") {
    this.#requester = requester;
    this.#what = what;
  }

  /** All of them, those of the configuration file too. */
  async list(): Promise<readonly Shown[]> {
    const { body } = await this.#requester.send<Record<"rules" | "channels", Shown[]>>({
      path: `/alerts/${this.#what}`,
    });
    return body[this.#what];
  }

  /** Creates or replaces one. */
  async put(name: string, json: Asked): Promise<Shown> {
    return await this.#requester.call("PUT", this.#path(name), json);
  }

  /** Deletes one. */
  async delete(name: string): Promise<void> {
    await this.#requester.send({ method: "DELETE", path: this.#path(name) });
  }

  #path(name: string): string {
    return `/alerts/${this.#what}/${segment(name)}`;
  }
}

checkMethods(AlertSettings.prototype, { title: "client.alerts.…" }, {
  list: [],
  put: [VALUE, VALUE],
  delete: [VALUE],
});

/** Alerts. Each call rejects as `Requester.send` does. */
export class Alerts {
  /** Which events go where. */
  readonly rules: AlertSettings<AlertRuleRequest, AlertRule>;
  /** Where they can go. */
  readonly channels: AlertSettings<AlertChannelRequest, AlertChannel>;
  readonly #requester: Requester;

  constructor(requester: Requester) {
    this.#requester = requester;
    this.rules = new AlertSettings(requester, "rules");
    this.channels = new AlertSettings(requester, "channels");
  }

  /** Sends a test to a channel: `{delivered, error}`. */
  async test(channel: string): Promise<AlertTestAnswer> {
    return await this.#requester.call("POST", "/alerts/test", { channel });
  }
}

checkMethods(Alerts.prototype, { title: "client.alerts" }, {
  test: [VALUE],
});
