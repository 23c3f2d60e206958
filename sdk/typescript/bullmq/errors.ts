/**
 * Errors: what a processor throws to decide its job's fate. Programs compare their names and default messages.
 * @module
 */

export const UNRECOVERABLE_ERROR = "bullmq:unrecoverable";
export const DELAYED_ERROR = "bullmq:movedToDelayed";
export const WAITING_ERROR = "bullmq:movedToWait";
export const WAITING_CHILDREN_ERROR = "bullmq:movedToWaitingChildren";
export const RATE_LIMIT_ERROR = "bullmq:rateLimitExceeded";

class NamedError extends Error {
  constructor(message: string) {
    super(message);
    this.name = new.target.name;
  }
}

/** Fails the job, whatever attempts it has left. */
export class UnrecoverableError extends NamedError {
  constructor(message: string = UNRECOVERABLE_ERROR) {
    super(message);
  }
}

/** Ends a processor that has called `job.moveToDelayed`. */
export class DelayedError extends NamedError {
  constructor(message: string = DELAYED_ERROR) {
    super(message);
  }
}

/** Ends a processor that has called `job.moveToWait`. */
export class WaitingError extends NamedError {
  constructor(message: string = WAITING_ERROR) {
    super(message);
  }
}

/** Ends a processor whose `job.moveToWaitingChildren` has answered true. */
export class WaitingChildrenError extends NamedError {
  constructor(message: string = WAITING_CHILDREN_ERROR) {
    super(message);
  }
}

/** Puts the job back after `queue.rateLimit`, without using an attempt. */
export class RateLimitError extends NamedError {
  constructor(message: string = RATE_LIMIT_ERROR) {
    super(message);
  }
}
