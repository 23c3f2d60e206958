/**
 * Connections: the state of the connections to Kafka, RabbitMQ and SQS, and the lag of their sources.
 * @module
 */
import { get } from "../api.js";
import {
  badge,
  card,
  el,
  empty,
  link,
  loading,
  refresh,
  show,
  showFailure,
  table,
} from "../parts/dom.js";
import { count, moment } from "../parts/format.js";
import { handlerPath } from "./handlers.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 3_000;
const BROKERS = { kafka: "Kafka", amqp: "RabbitMQ", sqs: "SQS" };
const BADGES = { connecting: "waiting", connected: "alive", paused: "paused", down: "dead" };
const CONNECTION_COLUMNS = [
  { label: "Connection", kind: "lead" },
  { label: "State", kind: "bare" },
  { label: "Broker" },
  { label: "Published", kind: "num" },
  { label: "Failed attempts", kind: "num" },
  { label: "Last error", kind: "wrap" },
];
const SOURCE_COLUMNS = [
  { label: "Source", kind: "lead" },
  { label: "State", kind: "bare" },
  { label: "Reads", kind: "wrap" },
  { label: "Handler" },
  { label: "Lag", kind: "num" },
  { label: "Jobs created", kind: "num" },
  { label: "Unreadable", kind: "num" },
  { label: "Pause or last error", kind: "wrap" },
];

/** @param {import("../app.js").Page} page */
export function connectionsPage(page) {
  const body = el("div", { class: "stack" }, loading());
  const load = async () => {
    try {
      refresh(body, ...cardsOf(await get("/connections", {}, page.signal)));
    } catch (error) {
      if (!page.signal.aborted) showFailure(body, error, load);
    }
  };
  show(page.view, page.head("Connections"), body);
  page.every(EVERY_MS, load);
}

/** @param {api.ConnectionList} list */
function cardsOf({ node, connections }) {
  if (connections.length === 0) {
    return [empty(
      "No connection is configured",
      "With a connection to Kafka, RabbitMQ or SQS in cluster.json, jobs can publish messages, " +
        "and messages can become jobs.",
    )];
  }
  const aside = el("span", {}, `On node ${node}, since its start`);
  const sources = connections.flatMap((one) => one.sources.map((source) => sourceRow(source, one)));
  return [
    card(
      "Brokers",
      { aside },
      table("Brokers", CONNECTION_COLUMNS, connections.map(connectionRow)),
    ),
    sources.length > 0 && card("Sources", {}, table("Sources", SOURCE_COLUMNS, sources)),
  ];
}

/** @param {api.Connection} connection */
function connectionRow({ name, type, state, published, lastError }) {
  return {
    key: name,
    cells: [
      name,
      badge(state, BADGES[state]),
      BROKERS[type],
      count(published.confirmed),
      count(published.failed),
      errorOf(lastError),
    ],
  };
}

/**
 * @param {api.Source} source
 * @param {api.Connection} connection
 */
function sourceRow({ name, state, from, handler, lag, messages, ...source }, connection) {
  const { accepted, unreadable } = messages;
  return {
    key: name,
    cells: [
      name,
      badge(state, BADGES[state]),
      `${from} at ${connection.name}`,
      link(handlerPath(handler), handler),
      lag === null ? "–" : count(lag),
      count(accepted),
      unreadable === 0 ? "0" : link("/jobs?tag=unreadable-message", count(unreadable)),
      source.pausedBecause ?? errorOf(source.lastError),
    ],
  };
}

/** @param {api.Connection["lastError"]} error */
function errorOf(error) {
  return error === null
    ? "–"
    : el("span", {}, moment(error.at), ": ", el("bdi", {}, error.message));
}
