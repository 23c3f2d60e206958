/**
 * Errors: what a processor throws to decide its job's fate. Programs compare their names and default messages.
 * @module
 */

class NamedError extends Error {
  constructor(message: string) {
    super(message);
    this.name = new.target.name;
  }
}

/** Fails the job, whatever attempts it has left. */
export class UnrecoverableError extends NamedError {
  constructor(message: string = "bullmq:unrecoverable") {
    super(message);
  }
}

/** Ends a processor that has called `job.moveToDelayed`. */
export class DelayedError extends NamedError {
  constructor(message: string = "bullmq:movedToDelayed") {
    super(message);
  }
}

/** Ends a processor that has called `job.moveToWait`. */
export class WaitingError extends NamedError {
  constructor(message: string = "bullmq:movedToWait") {
    super(message);
  }
}

/** Belongs to flows, which are refused. It is here for programs that import it. */
export class WaitingChildrenError extends NamedError {
  constructor(message: string = "bullmq:movedToWaitingChildren") {
    super(message);
  }
}

/** Puts the job back after `queue.rateLimit`, without using an attempt. */
export class RateLimitError extends NamedError {
  constructor(message: string = "bullmq:rateLimitExceeded") {
    super(message);
  }
}
