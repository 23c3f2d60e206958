/**
 * CeleryJobs: the jobs of Celery's remote control as the Python library submits them, with the prefix `shop.`.
 * @module
 */
export const COMMAND = "celery-control:0123456789ab";

/** The part of a Celery worker that takes commands. */
export const INTAKE = {
  name: "w0@test (remote control)",
  handlers: [{ name: COMMAND }],
  queues: ["shop.celery.pidbox"],
};

/** `fields` replace those of kombu's message. */
export function command(queue = "shop.celery.pidbox", method = "ping", fields = {}) {
  const message = JSON.stringify({
    body: btoa(JSON.stringify({ method, arguments: {} })),
    "content-type": "application/json",
    "content-encoding": "utf-8",
    headers: {},
    properties: { delivery_info: { exchange: "celery.pidbox" } },
    ...fields,
  });
  return { name: COMMAND, queue, payload: { message }, expires: "30s" };
}

export const REPLY = {
  name: "noop",
  queue: "shop.celery.replies",
  payload: { message: '{"headers": {"ticket": "7"}}' },
  tags: ["reader"],
  delay: "1m",
};

export const REVOCATION = {
  name: "noop",
  queue: "shop.celery.revocations",
  payload: { ids: ["7"], exchange: "celery.pidbox" },
};

export const EVENT_LOG = {
  id: "celery-events:shop.celeryev",
  name: "noop",
  queue: "shop.celeryev",
  payload: "This job's log carries Celery's events. It ends a minute after their last receiver.",
  delay: "1m",
};
