/**
 * ApiTypes: the types of the API. Do not edit: `deno task docs` generates them from the OpenAPI document.
 * @module
 */
export interface paths {
    readonly "/job": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Submit a job
         * @description A 202 means that the job is durable. A 504 means that the outcome is unknown: retry with the same Idempotency-Key, which returns 200 and the job if it was accepted.
         */
        readonly post: operations["submitJob"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List jobs
         * @description Jobs must match all given filters. A page may be shorter than its limit, even empty: only a null cursor ends the list. `previous` pages backwards, and also reaches jobs created since the first page.
         */
        readonly get: operations["listJobs"];
        readonly put?: never;
        /**
         * Submit many jobs
         * @description A JSON array (at most 50000 jobs), or a application/x-ndjson stream of any length with one job per line, read as fast as the jobs are stored. An invalid job is rejected without affecting the others. The response is sent after the last line. With Accept: application/x-ndjson it is streamed instead: one line per job as soon as it is durable, then a summary line. Read a streamed response while you write.
         */
        readonly post: operations["submitJobs"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs/batch": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Send many calls of POST /job in one request
         * @description Each submission has its own idempotency key and trace, and gets the status and the problem that `POST /job` would return. The client libraries use this route for concurrent calls. To import a large number of jobs, use `POST /jobs`.
         */
        readonly post: operations["submitBatch"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs/preview": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Tell which rows of an import are new, exist or would be refused
         * @description Submits nothing. Quotas and the keys of `unique`, `debounce` and `throttle` are only checked by a submission.
         */
        readonly post: operations["previewJobs"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs/wait": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Wait until jobs have ended
         * @description Sends a `job` event with the whole job as soon as it has completed, failed or been cancelled, or a `problem` event if it doesn't exist or can't be read. The event's id is the job's. The response ends when all are reported, or after 10 s with an `again` event: then ask again for the rest. The problem of a job whose retention is 0 has the `outcome` of its last event, while the node holds that.
         */
        readonly post: operations["waitForJobs"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}/deadlock-check": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Check that a running job can go on although it waits for other jobs
         * @description Libraries send this every second while a handler waits for a job's result. It stores nothing, but if the key has the scope `write` or `work`, the job counts as waiting in the checks of others for 2.5 s.
         */
        readonly post: operations["checkDeadlock"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs/counts": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Count jobs by state and by queue */
        readonly get: operations["countJobs"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs/matches": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * Count the jobs that match a filter
         * @description Repeat the request with the returned cursor until it is null, and add up the counts.
         */
        readonly get: operations["countMatchingJobs"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs/retry": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Retry jobs by filter
         * @description At most 500 jobs per call: repeat the request with the returned cursor and asOf until the cursor is null. Without a filter, all: true is required.
         */
        readonly post: operations["retryJobs"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs/run": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Start retrying jobs by filter, without their backoff
         * @description At most 500 jobs per call: repeat the request with the returned cursor and asOf until the cursor is null. Without a filter, all: true is required.
         */
        readonly post: operations["runJobs"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs/cancel": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Cancel jobs by filter
         * @description At most 500 jobs per call: repeat the request with the returned cursor and asOf until the cursor is null. Without a filter, all: true is required.
         */
        readonly post: operations["cancelJobs"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs/purge": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Permanently delete finished jobs by filter
         * @description At most 500 jobs per call: repeat the request with the returned cursor and asOf until the cursor is null. Without a filter, all: true is required.
         */
        readonly post: operations["purgeJobs"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs/dismiss": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Dismiss failed jobs from the failure inbox; they stay failed
         * @description At most 500 jobs per call: repeat the request with the returned cursor and asOf until the cursor is null. Without a filter, all: true is required.
         */
        readonly post: operations["dismissJobs"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs/restore": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Restore dismissed jobs to the failure inbox
         * @description At most 500 jobs per call: repeat the request with the returned cursor and asOf until the cursor is null. Without a filter, all: true is required.
         */
        readonly post: operations["restoreJobs"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get a job */
        readonly get: operations["getJob"];
        readonly put?: never;
        readonly post?: never;
        /** Cancel a job */
        readonly delete: operations["cancelJob"];
        readonly options?: never;
        readonly head?: never;
        /**
         * Update a waiting job
         * @description Omitted fields stay unchanged. The update is atomic: if the job has already started, nothing changes and the response is 409.
         */
        readonly patch: operations["updateJob"];
        readonly trace?: never;
    };
    readonly "/job/{id}/revoke": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Cancel a job unless it has started
         * @description A job that has started or finished stays as it is. Its state tells what happened.
         */
        readonly post: operations["revokeJob"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}/retry": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Run a job again, or a part of it
         * @description A payload in the body replaces the job's payload, and the old one is recorded in its log. Completed steps and the checkpoint are kept unless fromStart is true. A completed job can only be rerun with fromStart or fromStep, and a waiting one only with fromStep. A held job is tried at once, and takes only acceptChange or fromStep. For a dry run, give the job's id to POST /jobs/retry.
         */
        readonly post: operations["retryJob"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}/run": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** Run a scheduled or retrying job now */
        readonly post: operations["runJob"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}/logs": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get a job's log */
        readonly get: operations["getJobLogs"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}/steps": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List a job's completed steps and their results */
        readonly get: operations["getJobSteps"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}/purge": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Permanently delete a finished job
         * @description Deletes the job's record, log and steps, and the copies of its data in its flow and in that flow's dependent jobs. Its id and Idempotency-Key can be used again. Jobs that still wait for it in an upfront flow are cancelled. To delete its descendants too, use `POST /jobs/purge` with `ids` and `descendants`.
         */
        readonly post: operations["purgeJob"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/jobs/unique": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * Get the job that has a unique key
         * @description This is the latest job of the key, while it is unfinished or holds the key for its window.
         */
        readonly get: operations["getUniqueJob"];
        readonly put?: never;
        readonly post?: never;
        /**
         * Cancel the job that has a unique key
         * @description This is the latest job of the key, while it is unfinished or holds the key for its window.
         */
        readonly delete: operations["cancelUniqueJob"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}/signal/{name}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Send a job a signal
         * @description The body is any JSON of up to 64 KiB; without one it is null. The signal is durable when it is acknowledged, and stays in the job's mailbox until a ctx.waitFor of this name takes it.
         */
        readonly post: operations["signalJob"];
        /**
         * Drop a job's unread signals of one name
         * @description Signals that a wait has taken stay in the job's history.
         */
        readonly delete: operations["dropSignals"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}/timeline": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get a job's steps, waits and children in order, and its unread signals */
        readonly get: operations["getJobTimeline"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/events": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * Follow the changes of all jobs
         * @description Every node streams the changes from all nodes. Besides `job` events there are `reset` (events were missed), `cut` (the client read too slowly), and `bye` (the stream is ending). Reconnect with Last-Event-ID. The first event, `hello`, gives the stream's starting position. After a `reset`, fetch the current state again.
         */
        readonly get: operations["followEvents"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}/events": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * Follow the changes of one job
         * @description Every node streams the changes from all nodes. Besides `job` events there are `reset` (events were missed), `cut` (the client read too slowly), and `bye` (the stream is ending). Reconnect with Last-Event-ID. Without Last-Event-ID, and after a `reset`, the stream starts with the job's current state.
         */
        readonly get: operations["followJob"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}/stream": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * Read what a job's steps emit
         * @description `chunk` has `{step, value}`. `discard` has `{step}`: drop the chunks of that step that you have, or all of them if `step` is null. `job` has the job's state, attempt, progress and status. `end` follows the last chunk of a finished job. If the connection closes before it, reconnect with Last-Event-ID, through any node.
         */
        readonly get: operations["streamJob"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/queues": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List the queues that have jobs or settings, or are in the configuration */
        readonly get: operations["listQueues"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/queue/{name}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get a queue's settings and its current usage */
        readonly get: operations["getQueue"];
        /** Pause a queue or set its cluster-wide limits and its weight */
        readonly put: operations["setQueue"];
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/queue/{name}/reset": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Reset a queue's settings to those of the configuration
         * @description Drops all that was set through the API, also the limits of single keys. A pause stays.
         */
        readonly post: operations["resetQueue"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/queues/pause": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Pause all queues, or all queues in a namespace
         * @description This includes queues that appear later. Running jobs continue, and new jobs are accepted.
         */
        readonly post: operations["pauseQueues"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/queues/resume": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Resume all queues, or all queues in a namespace
         * @description Queues and namespaces that were paused individually stay paused.
         */
        readonly post: operations["resumeQueues"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}/amend": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Write to a job in any state
         * @description Omitted fields stay unchanged. An attempt that is running doesn't see the change.
         */
        readonly post: operations["amendJob"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/job/{id}/complete": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Complete a waiting, held or failed job by hand
         * @description The job ends as if its handler had returned the result, so its parent, flow and key go on. The rest of its handler never runs, and its attached children are cancelled. While its parent is held at a result that was given by hand, this replaces that result.
         */
        readonly post: operations["completeJob"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/schedules": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List schedules
         * @description Newest first. A page may be shorter than its limit, even empty: only a null cursor ends the list.
         */
        readonly get: operations["listSchedules"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/schedule": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Create a recurring schedule
         * @description A 504 means that the outcome is unknown. To retry safely, choose an id and use PUT /schedule/{id}.
         */
        readonly post: operations["createSchedule"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/schedule/{id}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get a schedule */
        readonly get: operations["getSchedule"];
        /**
         * Create or replace a schedule
         * @description Omitted fields are reset to their defaults. Times that were already due follow the old definition, so no run is lost or repeated. A paused schedule stays paused, and an ended one becomes active again.
         */
        readonly put: operations["putSchedule"];
        readonly post?: never;
        /**
         * Delete a schedule
         * @description Jobs that it already created are kept. Queued runs are dropped.
         */
        readonly delete: operations["deleteSchedule"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/schedule/{id}/request": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * Get a schedule as the body of a PUT
         * @description Its jobs have only the options that don't come from their handlers. So if you change it and send it back, they go on following their handlers.
         */
        readonly get: operations["getScheduleRequest"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/schedule/{id}/pause": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Pause a schedule
         * @description Runs that fall in the pause are recorded in the schedule's ledger and are not caught up.
         */
        readonly post: operations["pauseSchedule"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/schedule/{id}/resume": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Resume a paused schedule
         * @description The schedule continues with its next run time. Has no effect if it is not paused.
         */
        readonly post: operations["resumeSchedule"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/schedule/{id}/next": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List a schedule's next run times
         * @description Skipped times are listed too, with the reason. Each job is due at its scheduled time plus any jitter.
         */
        readonly get: operations["getScheduleNext"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/schedule/preview": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Preview a schedule's run times
         * @description Nothing is stored. With the `id` of an existing schedule, returns the times that it would have after a PUT. If the job is given too, `change` says what the PUT would do. Skipped times are listed too, with the reason. Each job is due at its scheduled time plus any jitter.
         */
        readonly post: operations["previewSchedule"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/schedule/{id}/occurrences": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List a schedule's past run times and the outcome of each
         * @description The latest 1000 entries are kept.
         */
        readonly get: operations["getScheduleOccurrences"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/schedule/{id}/trigger": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Run a schedule now
         * @description Ignores the rule, and works while the schedule is paused. It does not count toward the schedule's runs.
         */
        readonly post: operations["triggerSchedule"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/schedule/{id}/backfill": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Create jobs for past run times that have none
         * @description Covers the scheduled times from `from` to `to` that the schedule has already processed. Times that have a job, or had one according to the schedule's ledger, are skipped, so the call is safe to retry.
         */
        readonly post: operations["backfillSchedule"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/calendars": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List calendars */
        readonly get: operations["listCalendars"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/calendar/{name}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get a calendar */
        readonly get: operations["getCalendar"];
        /**
         * Create a calendar or replace its dates
         * @description Schedules that use the calendar apply the new dates from their next run. All nodes see the change within about a second.
         */
        readonly put: operations["putCalendar"];
        readonly post?: never;
        /** Delete a calendar */
        readonly delete: operations["deleteCalendar"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/flow": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Submit a flow of jobs with dependencies
         * @description A 202 means that the flow is durable: each job is created when its parents finish. A 504 means that the outcome is unknown: retry with the same Idempotency-Key or custom id.
         */
        readonly post: operations["createFlow"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/flows": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List flows
         * @description Newest first, without their jobs. A page may be shorter than its limit, even empty: only a null cursor ends the list.
         */
        readonly get: operations["listFlows"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/flow/{id}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get a flow with the states of its jobs */
        readonly get: operations["getFlow"];
        readonly put?: never;
        readonly post?: never;
        /**
         * Cancel a flow
         * @description Unfinished jobs are cancelled. Jobs that have not been created yet, including compensations, never run.
         */
        readonly delete: operations["cancelFlow"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/flow/{id}/parents": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get the outcomes of the jobs that a job of an upfront flow depends on */
        readonly get: operations["getFlowParents"];
        readonly put?: never;
        readonly post?: never;
        /** Remove a dependency from an upfront flow */
        readonly delete: operations["detachFlowParent"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/flow/{id}/retry": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Retry the jobs of a flow that did not complete
         * @description Failed, cancelled and skipped jobs run again in dependency order. Completed jobs are not repeated. It is refused once a compensation has started.
         */
        readonly post: operations["retryFlow"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/flow/{id}/revoke": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Cancel one job of a flow that still waits for its parents
         * @description It never runs, and is not compensated. The jobs that need it are skipped, and all others go on.
         */
        readonly post: operations["revokeFlowJob"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/failures": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List failed and held jobs grouped by error, the latest first */
        readonly get: operations["listFailures"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/failures/{id}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get a failure group */
        readonly get: operations["getFailure"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/failures/{id}/silence": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** Silence job.failed alerts for a failure group */
        readonly post: operations["silenceFailure"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/alerts/rules": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List alert rules, including those from the configuration file */
        readonly get: operations["listAlertRules"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/alerts/rules/{name}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        /** Create or replace an alert rule */
        readonly put: operations["putAlertRule"];
        readonly post?: never;
        /** Delete an alert rule */
        readonly delete: operations["deleteAlertRule"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/alerts/channels": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List alert channels, without their secrets */
        readonly get: operations["listAlertChannels"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/alerts/channels/{name}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        /** Create or change an alert channel */
        readonly put: operations["putAlertChannel"];
        readonly post?: never;
        /** Delete an alert channel */
        readonly delete: operations["deleteAlertChannel"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/alerts": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List incidents, including resolved ones
         * @description Newest first. Only a null cursor ends the list.
         */
        readonly get: operations["listAlerts"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/alerts/counts": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Count this node's alert events by kind since it started */
        readonly get: operations["countAlerts"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/alerts/test": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** Send a test alert to a channel and wait for the result */
        readonly post: operations["testAlert"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/alerts/{id}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get an incident */
        readonly get: operations["getAlert"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/alerts/{id}/silence": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** Silence an incident for a while; its resolution is still sent */
        readonly post: operations["silenceAlert"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/alerts/{id}/close": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Resolve an incident manually
         * @description For example, an incident about a node that was removed. The channels that were notified receive the resolution.
         */
        readonly post: operations["closeAlert"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/webhooks": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List the webhooks */
        readonly get: operations["listWebhooks"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/webhook": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Create a webhook that receives job events
         * @description The webhook receives events from now on. Other nodes pick it up within a few seconds.
         */
        readonly post: operations["createWebhook"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/webhook/{id}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get a webhook and its delivery status */
        readonly get: operations["getWebhook"];
        /**
         * Replace a webhook's settings
         * @description Omitted fields are reset to their defaults, except the secret, which is kept.
         */
        readonly put: operations["putWebhook"];
        readonly post?: never;
        /** Delete a webhook and drop its undelivered events */
        readonly delete: operations["deleteWebhook"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/webhook/{id}/pause": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** Pause delivery; events are kept until you resume */
        readonly post: operations["pauseWebhook"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/webhook/{id}/resume": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** Resume delivery, starting with the waiting events */
        readonly post: operations["resumeWebhook"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/webhook/{id}/replay": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Replay events from an earlier point, or skip ahead
         * @description `from` starts at the first retained event since that time; `sequence` starts at that event number. Earlier events that still wait are skipped, and a warning says how many.
         */
        readonly post: operations["replayWebhook"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/webhook/{id}/test": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** Send a test event and return the result */
        readonly post: operations["testWebhook"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/history": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Throughput, failures, start lag and run times of the last hour, day or week */
        readonly get: operations["getHistory"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/backlogs": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Tell whether each queue keeps up, and when its backlog will be gone */
        readonly get: operations["listBacklogs"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/files/jobs": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** Parse a CSV, Excel, JSON or YAML file of jobs without submitting them */
        readonly post: operations["readJobFile"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/files/calendar": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** Parse a calendar file without storing it */
        readonly post: operations["readCalendarFile"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/healthz": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Liveness check */
        readonly get: operations["health"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/readyz": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Readiness check */
        readonly get: operations["readiness"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/metrics": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get the node's Prometheus metrics */
        readonly get: operations["metrics"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/handlers": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List this node's handlers, errors in their files, and the cluster's replay warnings */
        readonly get: operations["listHandlers"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/handlers/reload": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** Reload this node's handlers folder, as SIGHUP does */
        readonly post: operations["reloadHandlers"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/cluster": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List the cluster's nodes and shard owners */
        readonly get: operations["cluster"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/cluster/node/{id}/drain": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** Drain a node: let it finish its running jobs and leave the cluster */
        readonly post: operations["drainNode"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/limits": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get the size that a payload or a result can have */
        readonly get: operations["getLimits"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/work": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Poll for jobs, report on them, and send heartbeats, as a worker
         * @description The page spec/worker-protocol.md describes the protocol.
         */
        readonly post: operations["work"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/workers": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List the connected workers, and the jobs that wait without one */
        readonly get: operations["listWorkers"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/pauses": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List the paused queues, handlers, tenants and workers */
        readonly get: operations["listPauses"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/queue/{name}/cooldown": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        /**
         * Set or end the cooldown of a queue, or of one tenant in it
         * @description This is the pause that a postponed job can ask for. Other pauses are not affected.
         */
        readonly put: operations["setCooldown"];
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/handlers/pause": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Pause the jobs of one handler
         * @description During the pause, running jobs continue, and new jobs are accepted and wait.
         */
        readonly post: operations["pauseHandler"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/tenants/pause": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Pause the jobs of one tenant
         * @description During the pause, running jobs continue, and new jobs are accepted and wait.
         */
        readonly post: operations["pauseTenant"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/workers/pause": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Pause one worker
         * @description A paused worker stays connected and finishes its jobs, but gets no new ones.
         */
        readonly post: operations["pauseWorker"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/handlers/resume": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Resume the jobs of one handler
         * @description During the pause, running jobs continue, and new jobs are accepted and wait.
         */
        readonly post: operations["resumeHandler"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/tenants/resume": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Resume the jobs of one tenant
         * @description During the pause, running jobs continue, and new jobs are accepted and wait.
         */
        readonly post: operations["resumeTenant"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/workers/resume": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Resume one worker
         * @description A paused worker stays connected and finishes its jobs, but gets no new ones.
         */
        readonly post: operations["resumeWorker"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/tenants": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get the default limits of tenants, and list the tenants that have their own */
        readonly get: operations["listTenants"];
        /**
         * Set the default limits, which each tenant has over all queues
         * @description A field that is left out stays as it is. The limits apply beside those of queues, also to jobs that are waiting. Running jobs continue. Null: the limit of the configuration applies.
         */
        readonly put: operations["setTenantDefaults"];
        readonly post?: never;
        /**
         * Remove the default limits of tenants
         * @description Those of the configuration apply again. Tenants keep their own limits.
         */
        readonly delete: operations["deleteTenantDefaults"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/tenant/{key}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * Get a tenant's limits over all queues, and its number of running jobs
         * @description Every concurrency key is a tenant, also one without jobs or limits.
         */
        readonly get: operations["getTenant"];
        /**
         * Set a tenant's own limits over all queues
         * @description A field that is left out stays as it is. The limits apply beside those of queues, also to jobs that are waiting. Running jobs continue. They may be lower or higher than the default.
         */
        readonly put: operations["setTenant"];
        readonly post?: never;
        /**
         * Remove a tenant's own limits
         * @description It has the default limits again. Its jobs stay.
         */
        readonly delete: operations["deleteTenant"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/replays": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List a handler's waiting jobs with their histories, for a trial replay
         * @description It changes nothing. See Trial replay in spec/worker-protocol-workflows.md.
         */
        readonly get: operations["listReplays"];
        readonly put?: never;
        /**
         * Get a submission's id or a fan-out's outcomes, for a trial replay
         * @description It changes nothing. See Trial replay in spec/worker-protocol-workflows.md.
         */
        readonly post: operations["answerReplay"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/connections": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List the connections to Kafka, RabbitMQ and SQS, with their sources */
        readonly get: operations["listConnections"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/backup": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Download a consistent backup of the SQLite store
         * @description Also needs the `read` scope. The `Backup-Time` header gives the time of the snapshot.
         */
        readonly post: operations["backup"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/unreadable/{id}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        readonly post?: never;
        /**
         * Delete a stored record of any kind that can't be read
         * @description `orrery doctor`, the log and error responses report the ids of such records.
         */
        readonly delete: operations["deleteUnreadable"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/keys": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** List the API keys, and when each was last used */
        readonly get: operations["listKeys"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/key": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Create an API key
         * @description The key works on every node within a second. Creating the first key turns authentication on, so that key needs the admin scope.
         */
        readonly post: operations["createKey"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/key/{name}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        /**
         * Change a key's permissions, limits or expiry
         * @description Omitted fields stay unchanged. The key's event streams are closed, and clients can reconnect.
         */
        readonly put: operations["changeKey"];
        readonly post?: never;
        /**
         * Revoke a key
         * @description Within a second every node rejects the key and closes its streams.
         */
        readonly delete: operations["revokeKey"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/sign-in": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Sign in to the dashboard, in a browser */
        readonly get: operations["signIn"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/sign-in/callback": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Callback URL for the identity provider */
        readonly get: operations["finishSignIn"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/sign-out": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** End the browser's session, on all nodes */
        readonly post: operations["signOut"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/me": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** The caller and its permissions */
        readonly get: operations["me"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/graphql": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Run a GraphQL query, mutation or subscription
         * @description Each field that fetches or changes data needs the same scope as the equivalent REST request, and counts as one request toward the key's rate limit. Subscriptions need `Accept: text/event-stream`.
         */
        readonly post: operations["graphql"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** The dashboard */
        readonly get: operations["dashboard"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/dashboard/settings": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Node and caller details for the dashboard */
        readonly get: operations["dashboardSettings"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/openapi.json": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Get the OpenAPI document */
        readonly get: operations["openApi"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/docs": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Browse the API reference */
        readonly get: operations["docs"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
}
export type webhooks = Record<string, never>;
export interface components {
    schemas: {
        readonly Problem: {
            readonly type: string;
            readonly title: string;
            readonly status: number;
            readonly detail: string;
            readonly instance: string;
            readonly errors?: readonly {
                readonly path: string;
                readonly message: string;
                /**
                 * @description `unknown-field`: this node doesn't know the field. `too-large`: the value or the request is over a size limit. `taken`: the id or key is in use. `not-for-items`: an item of a list can't have this option. `invalid`: anything else.
                 * @enum {string}
                 */
                readonly code?: "unknown-field" | "too-large" | "taken" | "not-for-items" | "invalid";
                /** @description The allowed values, if the field must be one of a few. For a workbook: its sheets. */
                readonly choices?: readonly string[];
            }[];
            /** @description On a conflict: the id that is already in use. */
            readonly id?: string;
            /** @description On a 401 with single sign-on: the URL where a browser signs in. */
            readonly signIn?: string;
        } & {
            readonly [key: string]: unknown;
        };
        readonly JobEvent: {
            readonly jobId: components["schemas"]["JobId"];
            readonly version: number;
            readonly state: components["schemas"]["JobStateName"];
            readonly name: string;
            readonly queue: string;
            readonly attempt: number;
            readonly progress: number | null;
            /** @description As in the job; absent if it has none. */
            readonly status?: unknown;
            /**
             * @description Never for a running job. `status`, `details`: only that has changed, and not the job's state. `parked`, `released`: it begins or ends a wait for its upfront flows.
             * @enum {string}
             */
            readonly change?: "status" | "details" | "parked" | "released";
            /** @description How many of its steps have failed with this change, and will be tried again. */
            readonly stepRetries?: number;
            /** @description The first 20 fan-outs that its handler awaits; absent if there is none. */
            readonly fanOuts?: readonly components["schemas"]["FanOutCounts"][];
            /** @description With `outcomes=true`, at the end of a job whose retention is 0. */
            readonly outcome?: {
                readonly state: components["schemas"]["JobStateName"];
                readonly result: unknown;
                readonly error: {
                    readonly name: string;
                    readonly message: string;
                } | null;
            };
            /** @description How late the current attempt started, in ms. */
            readonly lag: number | null;
            /** Format: date-time */
            readonly at: string;
        };
        /** @description In a path, write `/` as `,` or `%2F`. */
        readonly JobId: string;
        /** @enum {string} */
        readonly JobStateName: "scheduled" | "pending" | "running" | "retrying" | "completed" | "failed" | "cancelled";
        readonly FanOutCounts: {
            readonly name: string;
            readonly total: number;
            /** @description Created, and not finished. */
            readonly active: number;
            readonly completed: number;
            /** @description Failed or cancelled. */
            readonly failed: number;
            /** @description Items that don't run, because `maxFailures` is reached. Absent without that option. */
            readonly skipped?: number;
        };
        readonly Job: {
            readonly id: components["schemas"]["JobId"];
            readonly name: string;
            readonly queue: string;
            readonly state: components["schemas"]["JobStateName"];
            readonly priority: number;
            readonly payload: unknown;
            readonly result: unknown;
            readonly checkpoint: unknown;
            readonly error: components["schemas"]["ErrorReport"] | null;
            /** @description The failure group of a failed or held job. */
            readonly failure: string | null;
            /** @description Only of a failed child whose parent, `by`, has not failed for it. The inbox, alerts and bulk retries leave it out. */
            readonly handled?: {
                readonly by: string;
                readonly detail: string;
            };
            /** @description The failure group of a job that waits for a retry, its own or a step's. */
            readonly retryingGroup: string | null;
            /** @description Only if it was completed by hand: by whom, or `(anonymous)` without a key. */
            readonly completedBy?: string;
            /** @description Set while the job is held: because its code doesn't fit its history, or by retry.exhausted. */
            readonly heldSince: string | null;
            readonly progress: number | null;
            /** @description What its handler has last given to ctx.status, or null. */
            readonly status: unknown;
            /** Format: date-time */
            readonly createdAt: string;
            /**
             * Format: date-time
             * @description When it is due. While it waits without a time limit: when it last began to run.
             */
            readonly runAt: string;
            /** @description Only ever true: once it is due, it goes before jobs that were submitted after it. */
            readonly keepPlace?: boolean;
            /** @description Only ever true: it takes its place in its inherited ordered key when it is due. */
            readonly keyInherited?: boolean;
            /** @description The job is cancelled if it has not started by this time. */
            readonly expiresAt: string | null;
            /** @description Its first start. Only a retry with `fromStart` and continuing as new reset it. It may be null for a job that began before 0.7.0: see its timeline. */
            readonly firstStartedAt?: string | null;
            /**
             * Format: date-time
             * @description Only if it has continued as new: the start of its first run, or of its latest retry by hand in an earlier run.
             */
            readonly firstRunStartedAt?: string;
            /** @description The start of its latest attempt or replay. */
            readonly startedAt: string | null;
            readonly finishedAt: string | null;
            /** @description Its handler has begun a sleep or another wait. */
            readonly hasWaited?: boolean;
            /** @description The running attempt, or else how many it has used up. */
            readonly attempt: number;
            /** @description The attempt that began last, even if it waits. */
            readonly latestAttempt?: number;
            readonly maxAttempts: number;
            /** @description Failed attempts that no longer count, because their steps have succeeded. Each has raised `maxAttempts`. */
            readonly recoveredAttempts?: number;
            readonly attempts: readonly components["schemas"]["Attempt"][];
            readonly sla: {
                readonly startBy: string | null;
                readonly finishBy: string | null;
                readonly succeedBy: string | null;
                /** @description When its `cancelAfter` runs out. Null while it waits for its parents in a flow, or for its unique key. */
                readonly cancelAt?: string | null;
                readonly breached: readonly ("start" | "finish" | "success")[];
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly startWithin?: number;
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly finishWithin?: number;
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly succeedWithin?: number;
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly cancelAfter?: number;
            };
            readonly tags: readonly string[];
            /** @description Its `unique.key`. Null also for jobs that were submitted before 0.6.0. */
            readonly uniqueKey: string | null;
            /** @description Only for a job of collected items. The answer to an item has a null payload. */
            readonly collected?: {
                readonly key: string | null;
                /** @description The number of items in its payload. */
                readonly count: number;
                readonly size: number;
                /** @description It still takes items. */
                readonly open: boolean;
            };
            /** @description Only for a job that has got signals by its unique key. */
            readonly signals?: {
                /** @description How many are in its mailbox. Once it has ended, they wait for the key's next submission, unless a person has cancelled it. */
                readonly unread: number;
                /** @description The name of the one that it had just taken when it failed or was cancelled. */
                readonly interrupted: string | null;
                /** @description The job whose unread signals it was created for. */
                readonly predecessor: string | null;
                /** @description The job that gets the signals which it has left unread. */
                readonly successor: string | null;
            };
            /** @description Only for a job whose steps have emitted: the stored size of its stream. */
            readonly stream?: {
                readonly bytes: number;
            };
            readonly scheduleId: string | null;
            readonly flowId: string | null;
            /** @description Only for a job of upfront flows. */
            readonly upfront?: {
                readonly flows: readonly string[];
                /** @description It waits for its parents. */
                readonly waiting: boolean;
                /** @description A parent with an `early` dependency has failed. */
                readonly early: boolean;
            } | null;
            /** @description The job whose handler submitted this one. */
            readonly submittedBy: string | null;
            /** @description Ids of the jobs that this job's handler submitted, created when it completed. */
            readonly submitted: readonly string[];
            /** @description The submitter: an API key's name, `jwt:` and the token's subject, or `oidc:` and the user. */
            readonly submitter: string | null;
            /** @description The caller that last updated, retried or manually started the job. */
            readonly changedBy: string | null;
            /** @description The caller that last cancelled the job. */
            readonly cancelledBy: string | null;
            readonly shard: number;
            readonly node: string | null;
            /** @description The worker of its running or last attempt. */
            readonly worker: string | null;
            readonly traceId: string | null;
            /** @description Why a due job has not started yet, or one that has given up has not ended. */
            readonly waiting: {
                /** @enum {string} */
                readonly reason: "handler-unknown" | "queue-paused" | "concurrency-limit" | "rate-limit" | "no-free-slot" | "key-order" | "kept-apart" | "flow-parents" | "held-child" | "handler-paused" | "tenant-paused" | "worker-paused" | "node-unavailable";
                readonly detail: string;
                /** @description For a job that waits for an ordered or unique key: the id of the job that must finish before the key moves on. That may be an undo or a child of the key's previous job. For `held-child`: the job below it that must end first. */
                readonly blockedBy?: string;
            } | null;
            /** @description The first 20 sleeps, signals and children that its handler awaits. */
            readonly waitingFor: readonly components["schemas"]["OpenWait"][];
            /** @description Once it has failed or was cancelled: the undos of its steps, in the order in which they run. */
            readonly undos: readonly components["schemas"]["Undo"][];
            /** @description 1, and one more each time the job continues as new or is retried from the start. Only the steps and waits of this run are kept. */
            readonly run: number;
            /** @enum {string} */
            readonly delivery: "at-least-once" | "at-most-once";
            readonly retry: {
                readonly attempts: number;
                /** @enum {string} */
                readonly backoff: "exponential" | "fixed";
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly base: number;
                readonly factor: number;
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly max: number;
                readonly jitter: number;
                readonly on: readonly string[];
                readonly notOn: readonly string[];
                /**
                 * @description Only if the job has its own. Otherwise its handler's applies.
                 * @enum {string}
                 */
                readonly exhausted?: "fail" | "hold";
                /** @description The rules that follow the handler, beside the job's own. */
                readonly inherit?: readonly ("attempts" | "backoff" | "base" | "factor" | "max" | "jitter" | "on" | "notOn")[];
                /**
                 * @description Present only for the scope `observe`: payloads, results and messages are stand-ins, and other fields that may contain values of jobs are absent, even required ones.
                 * @constant
                 */
                readonly valuesHidden?: true;
            };
            readonly timeout: number | null;
            /**
             * Format: int64
             * @description Milliseconds.
             */
            readonly idleTimeout?: number;
            readonly retention: {
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly completed: number;
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly failed: number;
            };
            readonly concurrencyKey: string | null;
            readonly metadata: {
                readonly [key: string]: string;
            } | null;
            readonly traceContext?: {
                readonly [key: string]: string;
            };
            /**
             * Format: int64
             * @description Only if it was given as a duration.
             */
            readonly expires?: number;
            readonly maxPostponements?: number;
            /** @description Only ever false: its payload was submitted as a whole list. */
            readonly collect?: boolean;
            /** @description Increases with every change. */
            readonly version: number;
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
            /**
             * @description Present only for the scope `observe`: payloads, results and messages are stand-ins, and other fields that may contain values of jobs are absent, even required ones.
             * @constant
             */
            readonly valuesHidden?: true;
        };
        readonly ErrorReport: {
            readonly name: string;
            readonly message: string;
            readonly stack?: string;
            /** @description The error code from the system or library, such as ECONNREFUSED or 23505. */
            readonly code?: string | number;
            /** @description Other properties of the error, such as status, errno, constraint or stderr. */
            readonly details?: {
                readonly [key: string]: string | number | boolean;
            };
            /** @description Only in the error of a step: the names of its base classes. */
            readonly bases?: readonly string[];
            /** @description The error that caused this one. */
            readonly cause?: components["schemas"]["ErrorReport"];
            /** @description The errors inside an AggregateError. */
            readonly errors?: readonly components["schemas"]["ErrorReport"][];
        };
        readonly Attempt: {
            readonly number: number;
            readonly node: string;
            /** @description The id of the worker that ran it. Absent if the node did, or if that wasn't recorded. */
            readonly worker?: string;
            /** Format: date-time */
            readonly startedAt: string;
            /** Format: date-time */
            readonly finishedAt: string;
            /**
             * @description An interrupted attempt is repeated with the same number. So is an attempt that postponed the job; its error is named Postponed. While a handler waits, the last attempt is an interrupted one whose error is named Waiting. After it has continued as new, that name is Continued. The latest try of a held job is an interrupted one with a ReplayMismatchError.
             * @enum {string}
             */
            readonly outcome: "ok" | "error" | "timeout" | "lost" | "cancelled" | "interrupted";
            readonly error: components["schemas"]["ErrorReport"] | null;
        };
        readonly OpenWait: {
            /** @enum {string} */
            readonly kind: "sleep" | "signal" | "call" | "each";
            readonly name: string;
            /** @description 1 for the first use of this kind and name, and so on. */
            readonly turn: number;
            /** @description The end of a sleep, or a signal's time-out. */
            readonly until: string | null;
            readonly signal: string | null;
            /** @description The job of a call or an undo. */
            readonly childId: string | null;
            readonly children: components["schemas"]["FanOutProgress"] | null;
            /** Format: date-time */
            readonly startedAt: string;
        };
        readonly FanOutProgress: {
            /** @description A child's id is this and the index of its item. */
            readonly idPrefix: string;
            readonly total: number;
            /** @description Created, and not finished. */
            readonly active: number;
            readonly completed: number;
            /** @description Failed or cancelled. */
            readonly failed: number;
            /** @description Items that don't run, because `maxFailures` is reached. Absent without that option. */
            readonly skipped?: number;
        };
        readonly Undo: {
            /** @description The name of its step. */
            readonly name: string;
            /** @description 1 for the first use of this kind and name, and so on. */
            readonly turn: number;
            /** @enum {string} */
            readonly state: "ready" | "running" | "completed" | "failed";
            /** @description Its job; null while it is ready. */
            readonly jobId: string | null;
        };
        /** @description With `Prefer: return=minimal`, the answer has only these fields of the job. */
        readonly AcceptedJob: {
            readonly id: components["schemas"]["JobId"];
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
        };
        readonly Schedule: {
            readonly id: components["schemas"]["ScheduleId"];
            /** @description The version of the rule semantics: 1 is the original, 2 is the current one. */
            readonly reading: number;
            readonly cron?: string;
            /** @enum {string} */
            readonly dialect?: "quartz" | "eventbridge";
            /**
             * Format: int64
             * @description Milliseconds.
             */
            readonly every?: number;
            readonly rrule?: string;
            readonly timezone: string;
            /**
             * Format: date-time
             * @description In UTC. A local time that daylight saving skips has the offset from before the change.
             */
            readonly startAt?: string;
            /**
             * Format: date-time
             * @description In UTC. A local time that daylight saving skips has the offset from before the change.
             */
            readonly endAt?: string;
            readonly count?: number;
            /**
             * Format: int64
             * @description Milliseconds.
             */
            readonly jitter: number;
            /** @enum {string} */
            readonly overlap: "skip" | "queue-one" | "queue-all" | "allow" | "cancel-previous" | "skip-unstarted";
            readonly misfire: {
                /** @enum {string} */
                readonly policy: "fire-once" | "skip" | "catch-up";
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly window?: number;
                readonly max: number;
            };
            readonly dst: {
                /** @enum {string} */
                readonly gap: "auto" | "run-after" | "skip";
                /** @enum {string} */
                readonly overlap: "auto" | "first" | "last" | "both";
            };
            readonly succeedBy?: string;
            readonly pauseAfterFailures?: number;
            readonly alertAfterFailures?: number;
            readonly daily?: {
                readonly from: string;
                readonly to: string;
            };
            readonly exclude: {
                readonly dates: readonly string[];
                readonly calendars: readonly string[];
                readonly weekends?: boolean;
                /** @enum {string} */
                readonly move?: "next-workday" | "previous-workday";
            };
            readonly job?: components["schemas"]["JobTemplate"];
            /** @description The flow to start on each run, as it was submitted. */
            readonly flow?: {
                readonly [key: string]: unknown;
            };
            /** @enum {string} */
            readonly state: "active" | "paused" | "ended" | "deleted";
            readonly pauseNote: string | null;
            /** Format: date-time */
            readonly createdAt: string;
            /** @description The next run time; null if the schedule has ended or is paused. */
            readonly nextAt: string | null;
            /** @description The number of runs so far, excluding manual triggers and backfills. */
            readonly fired: number;
            /** @description The latest job that the schedule created. */
            readonly last: {
                /** Format: date-time */
                readonly nominalAt: string;
                readonly jobId: components["schemas"]["JobId"] | null;
                /** @description Set if the schedule starts flows. */
                readonly flowId?: string;
                /** @description The state of that job or flow, while it is retained. Only in GET responses. */
                readonly state?: string;
            } | null;
            /** @description Runs that are waiting for the previous run to finish. */
            readonly waiting: number;
            /** @description The handler that declared it; absent if it was made through the API. */
            readonly declaredBy?: string;
            /** @description With `declaredBy`: true if no node or connected worker declares it any more. It keeps running until it is paused or deleted. */
            readonly orphaned?: boolean;
            /** @description `blocked`: its times keep passing without a run; `jobId` or `flowId` is the run that blocks it. `undeclared`: it has been `orphaned` for longer than a deploy takes. Only in GET responses, and absent if there are none. */
            readonly problems?: readonly {
                /** @enum {string} */
                readonly kind: "blocked" | "undeclared";
                /** Format: date-time */
                readonly since: string;
                /** @description What is wrong, and why. */
                readonly message: string;
                /** @description What to do about it. */
                readonly advice: string;
                readonly jobId: components["schemas"]["JobId"] | null;
                /** @description Set if the schedule starts flows. */
                readonly flowId?: string;
            }[];
            /** @description Consecutive failed runs. Counted with `pauseAfterFailures` or `alertAfterFailures`. */
            readonly failures?: number;
            /** @description Increases with every change. */
            readonly version: number;
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
            /**
             * @description Present only for the scope `observe`: payloads, results and messages are stand-ins, and other fields that may contain values of jobs are absent, even required ones.
             * @constant
             */
            readonly valuesHidden?: true;
        };
        /** @description must be 1 to 150 characters from A-Z a-z 0-9 . _ : ~ + = - and not "." or ".." */
        readonly ScheduleId: string;
        readonly JobTemplate: {
            readonly name: string;
            readonly payload: unknown;
            readonly queue: string;
            readonly priority: number;
            readonly tags: readonly string[];
            /** @enum {string} */
            readonly delivery: "at-least-once" | "at-most-once";
            readonly retry: {
                readonly attempts: number;
                /** @enum {string} */
                readonly backoff: "exponential" | "fixed";
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly base: number;
                readonly factor: number;
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly max: number;
                readonly jitter: number;
                readonly on: readonly string[];
                readonly notOn: readonly string[];
                /**
                 * @description Only if the job has its own. Otherwise its handler's applies.
                 * @enum {string}
                 */
                readonly exhausted?: "fail" | "hold";
                /** @description The rules that follow the handler, beside the job's own. */
                readonly inherit?: readonly ("attempts" | "backoff" | "base" | "factor" | "max" | "jitter" | "on" | "notOn")[];
            };
            /**
             * Format: int64
             * @description Milliseconds.
             */
            readonly timeout?: number;
            /**
             * Format: int64
             * @description Milliseconds.
             */
            readonly idleTimeout?: number;
            readonly retention: {
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly completed: number;
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly failed: number;
            };
            readonly concurrencyKey?: string;
            readonly metadata?: {
                readonly [key: string]: string;
            };
            readonly traceContext?: {
                readonly [key: string]: string;
            };
            /**
             * Format: int64
             * @description Only if it was given as a duration.
             */
            readonly expires?: number;
            readonly maxPostponements?: number;
            /** @description Only ever false: its payload was submitted as a whole list. */
            readonly collect?: boolean;
            readonly sla: {
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly startWithin?: number;
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly finishWithin?: number;
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly succeedWithin?: number;
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly cancelAfter?: number;
            };
            /**
             * @description Present only for the scope `observe`: payloads, results and messages are stand-ins, and other fields that may contain values of jobs are absent, even required ones.
             * @constant
             */
            readonly valuesHidden?: true;
        };
        readonly JobRequest: {
            /**
             * @description The handler's name.
             * @example send-invoice
             */
            readonly name: string;
            /** @description Any JSON, at most 2 MiB; in a schedule 256 KiB. */
            readonly payload?: unknown;
            /** @description Queue to run the job in. Defaults to the queue that its handler declares, the API key's queue, or `default`. */
            readonly queue?: string;
            /** @description Priority; 9 runs first. Defaults to the priority that its handler declares, or 0. */
            readonly priority?: number;
            readonly retry?: components["schemas"]["RetryRequest"];
            /** @description Timeout per attempt. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 604800000 ms. */
            readonly timeout?: number | string;
            /** @description End an attempt that has stored no step, checkpoint, cursor or progress for this long. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 604800000 ms. */
            readonly idleTimeout?: number | string;
            /** @description Cancel the job if it has not started by then: a time, or a duration from when it is due. Once started, it is retried as usual. */
            readonly expires?: number | string;
            /** @description Deadlines for the job to start, finish (in any state) and succeed, measured from when it is due. A missed deadline is recorded immediately and raises an alert. Only `cancelAfter` stops the job. */
            readonly sla?: {
                /** @description Alert if the job has not started this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly startWithin?: number | string;
                /** @description Alert if the job has not finished this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly finishWithin?: number | string;
                /** @description Alert if the job has not succeeded this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly succeedWithin?: number | string;
                /** @description Cancel the job if it has not ended this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
                readonly cancelAfter?: number | string;
            };
            /**
             * @description Whether to run the job again if an attempt is lost in a crash.
             * @enum {string}
             */
            readonly delivery?: "at-least-once" | "at-most-once";
            /** @description A tag. */
            readonly tags?: readonly string[];
            readonly retention?: {
                /** @description How long to keep the job after it completes. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly completed?: number | string;
                /** @description How long to keep the job after it fails or is cancelled. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly failed?: number | string;
            };
            /** @description Key for the queue's per-key limits, such as a tenant id. */
            readonly concurrencyKey?: string;
            /** @description Your own values, such as a request id. Jobs that this one submits inherit them. */
            readonly metadata?: {
                readonly [key: string]: string;
            };
            /** @description Fail the job if its handler postpones it more often than this. Defaults to no limit. */
            readonly maxPostponements?: number;
            /** @description Adds the payload as an item to a list, which runs as one job. What is left out comes from the handler's `collect`. With false, the payload is a whole list for a handler that collects. */
            readonly collect?: {
                /** @description Only items with the same key share a list, such as those of one user. */
                readonly key?: string;
                /** @description The list is due this long after its first item. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly wait?: number | string;
                /** @description A list with so many items is due at once. Defaults to 1000. */
                readonly size?: number;
            } | false;
            /** @description Tracing headers for the job's worker, such as `traceparent` and `baggage`. */
            readonly traceContext?: {
                readonly [key: string]: string;
            };
            /** @description Custom id. */
            readonly id?: components["schemas"]["JobId"];
            /** @description Start at this time, such as 2027-01-01T00:00:00Z. */
            readonly runAt?: components["schemas"]["Instant"];
            /** @description Start after this delay. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
            readonly delay?: number | string;
            /** @description Once it is due, the job goes before those that were submitted after it. */
            readonly keepPlace?: boolean;
            /** @description For imports: the job takes its place in its ordered key only when it is due, like one that has inherited that key. */
            readonly keyInherited?: boolean;
            /** @description For libraries: the `concurrencyKey` of the job whose handler sends this request. The new job inherits it, unless it has a key, or its queue has `perKey.inherit: false`. */
            readonly parentKey?: string;
            /** @description Allows only one unfinished job with this key. */
            readonly unique?: {
                /** @example invoice-7 */
                readonly key: string;
                /** @description Keeps the key reserved this long after submission, even if the job has completed. */
                readonly window?: number | string;
                /**
                 * @description The action to take when the key is in use. queue-one: while a job with the key runs, the latest new submission waits and runs next.
                 * @default reject
                 * @enum {string}
                 */
                readonly onConflict?: "reject" | "keep" | "replace" | "queue-one";
                /**
                 * @description With keep: a job with a delay, or in a backoff, is deleted for the new one.
                 * @constant
                 */
                readonly ifDelayed?: "replace";
                /**
                 * @description With keep: while the job runs, the latest new submission waits and runs next.
                 * @constant
                 */
                readonly ifRunning?: "queue-one";
                /**
                 * @description With keep and a window: a job that has failed holds the key too.
                 * @constant
                 */
                readonly ifFailed?: "keep";
                /** @description With keep: each submission begins the window again; with ifDelayed, each new job. */
                readonly extend?: boolean;
                /** @description A job of another handler may stand for this one, or be replaced by it. Otherwise such a submission gets 409. */
                readonly shared?: boolean;
            };
            /** @description With `unique.key`: sends this signal to the key's job, which is created if there is none. If that job ends without reading it, a new job gets it, unless a person has cancelled it. */
            readonly signal?: {
                /** @example add */
                readonly name: string;
                /** @description Any JSON of up to 64 KiB; by default null. */
                readonly body?: unknown;
            };
            /** @description Runs only the last submission with this key, after `wait` without a new one. */
            readonly debounce?: {
                /** @example invoice-7 */
                readonly key: string;
                /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
                readonly wait: number | string;
                /** @description The maximum total delay, measured from the first submission. */
                readonly maxWait?: number | string;
                /** @description A job of another handler may stand for this one, or be replaced by it. Otherwise such a submission gets 409. */
                readonly shared?: boolean;
            };
            /** @description One run per period: the first submission runs immediately, and the last at the end of the period. */
            readonly throttle?: {
                /** @example invoice-7 */
                readonly key: string;
                /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
                readonly every: number | string;
                /** @description A job of another handler may stand for this one, or be replaced by it. Otherwise such a submission gets 409. */
                readonly shared?: boolean;
            };
            /** @description Creates a recurring schedule for this job, using `id` as the schedule's id. */
            readonly schedule?: components["schemas"]["ScheduleTiming"];
        };
        readonly RetryRequest: {
            /** @description Maximum attempts, including the first. */
            readonly attempts?: number;
            /**
             * @description Backoff strategy between retries.
             * @enum {string}
             */
            readonly backoff?: "exponential" | "fixed";
            /** @description The delay before the first retry. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
            readonly base?: number | string;
            /** @description Multiplier for exponential backoff. */
            readonly factor?: number;
            /** @description The longest delay between attempts. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
            readonly max?: number | string;
            /** @description Fraction by which retry delays vary at random. */
            readonly jitter?: number;
            /** @description Retry only errors with these names. */
            readonly on?: readonly string[];
            /** @description Never retry errors with these names. */
            readonly notOn?: readonly string[];
            /**
             * @description With hold, the job waits for a person instead of failing, unless notOn lists its error. Defaults to what its handler declares, or fail.
             * @enum {string}
             */
            readonly exhausted?: "fail" | "hold";
            /** @description Take the other retry rules from the handler, as a new job does by default. A list names the rules to take. */
            readonly inherit?: boolean | readonly ("attempts" | "backoff" | "base" | "factor" | "max" | "jitter" | "on" | "notOn")[];
        };
        /**
         * Format: date-time
         * @description ISO 8601 with a zone, 1970 to 2199.
         */
        readonly Instant: string;
        readonly ScheduleTiming: {
            /**
             * @description The version of the rule semantics. Use 1 for the behaviour of schedules created before this field existed.
             * @default 2
             */
            readonly reading?: 1 | 2;
            /**
             * @description 5 or 6 fields, with names, L, # and W, or a macro such as @daily.
             * @example 0 2 * * *
             */
            readonly cron?: string;
            /**
             * @description The syntax of the cron expression. Dialects differ in their fields and weekday numbers.
             * @default crontab
             * @enum {string}
             */
            readonly dialect?: "crontab" | "quartz" | "eventbridge";
            /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1000 ms to 315619200000 ms. */
            readonly every?: number | string;
            /**
             * @description RFC 5545.
             * @example FREQ=MONTHLY;BYDAY=-1FR
             */
            readonly rrule?: string;
            /**
             * @description IANA time zone name, such as Europe/Berlin.
             * @default UTC
             */
            readonly timezone?: string;
            /** @description No runs before this time. */
            readonly startAt?: components["schemas"]["ZonedMoment"];
            /** @description No runs after this time. */
            readonly endAt?: components["schemas"]["ZonedMoment"];
            /** @description The total number of runs. */
            readonly count?: number;
            /** @description A local time of day by which each run must succeed: its first occurrence after the run's scheduled time. */
            readonly succeedBy?: string;
            /** @description Pause the schedule after this many consecutive failures. Resuming resets the count. */
            readonly pauseAfterFailures?: number;
            /** @description Raise `schedule.failing` after this many consecutive failures. The next success resolves it. */
            readonly alertAfterFailures?: number;
            /** @description Delays each run by a random time up to this long, at most a day. A given run always gets the same delay. */
            readonly jitter?: number | string;
            /** @description The daily window in which the schedule runs, including both ends. An `every` interval restarts with each window. */
            readonly daily?: {
                readonly from: string;
                readonly to: string;
            };
            /**
             * @default skip
             * @enum {string}
             */
            readonly overlap?: "skip" | "queue-one" | "queue-all" | "allow" | "cancel-previous" | "skip-unstarted";
            readonly misfire?: {
                /**
                 * @default fire-once
                 * @enum {string}
                 */
                readonly policy?: "fire-once" | "skip" | "catch-up";
                /** @description Missed runs older than this are ignored. */
                readonly window?: number | string;
                /**
                 * @description The maximum number of missed runs to catch up.
                 * @default 10
                 */
                readonly max?: number;
            };
            readonly dst?: {
                /**
                 * @description If omitted: auto, or run-after with reading 1.
                 * @enum {string}
                 */
                readonly gap?: "auto" | "run-after" | "skip";
                /**
                 * @description If omitted: auto, or first with reading 1.
                 * @enum {string}
                 */
                readonly overlap?: "auto" | "first" | "last" | "both";
            };
            readonly exclude?: {
                /** @description Local dates to skip, or single times such as 2027-12-25T09:00. */
                readonly dates?: readonly string[];
                /** @description Names of calendars whose dates are skipped. */
                readonly calendars?: readonly string[];
                /** @description If true, Saturdays and Sundays are excluded too. */
                readonly weekends?: boolean;
                /**
                 * @description Moves runs on excluded dates to the next or previous weekday (Monday to Friday) that is not excluded.
                 * @enum {string}
                 */
                readonly move?: "next-workday" | "previous-workday";
            };
        };
        /** @description must be a valid date and time from 1970 to 2199, like 2027-01-01T08:00 in the schedule's zone, or with a zone like 2027-01-01T08:00:00Z */
        readonly ZonedMoment: string;
        readonly BulkAnswer: {
            readonly accepted: number;
            readonly rejected: number;
            readonly jobs: readonly {
                readonly index: number;
                readonly id: components["schemas"]["JobId"];
                /** @description Warnings about settings that may not behave as you expect. */
                readonly warnings?: readonly string[];
            }[];
            readonly errors: readonly {
                readonly index: number;
                readonly status: number;
                readonly title: string;
                readonly detail: string;
                readonly errors?: readonly {
                    readonly path: string;
                    readonly message: string;
                    /**
                     * @description `unknown-field`: this node doesn't know the field. `too-large`: the value or the request is over a size limit. `taken`: the id or key is in use. `not-for-items`: an item of a list can't have this option. `invalid`: anything else.
                     * @enum {string}
                     */
                    readonly code?: "unknown-field" | "too-large" | "taken" | "not-for-items" | "invalid";
                    /** @description The allowed values, if the field must be one of a few. For a workbook: its sheets. */
                    readonly choices?: readonly string[];
                }[];
                /**
                 * @description Set on a 409. others: the id is in use by something other than one of your jobs. handler: a job of another handler has the key.
                 * @enum {string}
                 */
                readonly takenBy?: "others" | "handler";
                /**
                 * @description Set on a 504 if the job may have run and been deleted; see `Retry-Age`.
                 * @constant
                 */
                readonly repeatable?: false;
            }[];
            /** @description Items that are counted but not listed, because the lists have a size limit. */
            readonly omitted?: {
                readonly jobs: number;
                readonly errors: number;
            };
            /** @description Why the node stopped reading before the stream's end. */
            readonly incomplete?: string;
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
        };
        readonly BatchAnswer: {
            readonly outcomes: readonly {
                /** @description The status that `POST /job` would return. */
                readonly status: number;
                /** @description The job, with status 200 or 202. */
                readonly id?: components["schemas"]["JobId"];
                /** @enum {string} */
                readonly deduplicated?: "kept" | "replaced" | "debounced" | "throttled" | "collected";
                /** @description Warnings about settings that may not behave as you expect. */
                readonly warnings?: readonly string[];
                readonly problem?: components["schemas"]["Problem"];
                /** @description As the header `Retry-After`. */
                readonly retryAfterS?: number;
            }[];
            /**
             * @description Nothing was accepted, because the batch in `after` has not begun on this node.
             * @constant
             */
            readonly early?: true;
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
        };
        readonly RowsPreview: {
            readonly outcomes: readonly {
                /** @description 202: the row is new. 200: its job or item exists. Otherwise it would be refused; with 409 and `id`, because that job or item differs from it. */
                readonly status: number;
                /** @description The `id` to submit the job with. */
                readonly id?: components["schemas"]["JobId"];
                /**
                 * @description It is an item for a list, so `id` is its idempotency key.
                 * @constant
                 */
                readonly isItem?: true;
                /** @description Warnings about settings that may not behave as you expect. */
                readonly warnings?: readonly string[];
                readonly problem?: components["schemas"]["Problem"];
            }[];
        };
        readonly WaitRequest: {
            readonly ids: readonly string[];
        };
        readonly DeadlockChecked: {
            /** @description False: the attempt is over or is being stopped, so stop asking. */
            readonly running: boolean;
        };
        readonly DeadlockCheck: {
            /** @description The number of the attempt that waits. */
            readonly attempt: number;
            /** @description The jobs whose ends it waits for; of more than 100, the first ones. */
            readonly awaited: readonly components["schemas"]["JobId"][];
            /** @description The wait has a time limit, or is a polling loop. It is refused only for jobs that have inherited the job's `concurrencyKey`, and need its place under that key's limit. */
            readonly mayGiveUp?: boolean;
        };
        readonly JobPage: {
            readonly jobs: readonly components["schemas"]["Job"][];
            /** @description Null on the last page. */
            readonly cursor: string | null;
            /** @description Pass as `before` to get the previous page; null on the first page. */
            readonly previous: string | null;
        };
        readonly JobCounts: {
            readonly states: {
                readonly scheduled: number;
                readonly pending: number;
                readonly running: number;
                readonly retrying: number;
                readonly completed: number;
                readonly failed: number;
                readonly cancelled: number;
            };
            readonly queues: {
                readonly [key: string]: {
                    readonly scheduled: number;
                    readonly pending: number;
                    readonly running: number;
                    readonly retrying: number;
                    readonly completed: number;
                    readonly failed: number;
                    readonly cancelled: number;
                };
            };
            readonly total: number;
        };
        readonly JobMatches: {
            readonly states: {
                readonly scheduled: number;
                readonly pending: number;
                readonly running: number;
                readonly retrying: number;
                readonly completed: number;
                readonly failed: number;
                readonly cancelled: number;
            };
            readonly total: number;
            /** @description How many of the scheduled jobs wait for a signal, a child or a sleep. */
            readonly waiting: number;
            /** @description With `by=waitingFor`: job counts per kind of wait and per name, largest first. A job counts for up to 8 names. Without a filter, the first 1000 names of each kind in alphabetical order are counted. */
            readonly waits?: readonly components["schemas"]["WaitCount"][];
            /** @description With `by=priority`: job counts per priority, highest first. */
            readonly priorities?: readonly {
                readonly priority: number;
                readonly count: number;
            }[];
            /** @description With `by=concurrencyKey`: job counts per concurrency key and queue. */
            readonly keys?: readonly {
                readonly queue: string;
                readonly concurrencyKey: string;
                readonly states: {
                    readonly scheduled: number;
                    readonly pending: number;
                    readonly running: number;
                    readonly retrying: number;
                    readonly completed: number;
                    readonly failed: number;
                    readonly cancelled: number;
                };
            }[];
            /**
             * Format: date-time
             * @description The current time, or `to` if earlier. Pass it as `to` to exclude jobs created later.
             */
            readonly at: string;
            /** @description Null on the last page. */
            readonly cursor: string | null;
        };
        readonly WaitCount: {
            /** @description A value for the filter of this name. */
            readonly waitingFor: string;
            readonly count: number;
        };
        readonly JobActionAnswer: {
            readonly matched: number;
            readonly done: number;
            readonly refused: number;
            /** @description Why jobs were refused. */
            readonly refusals?: readonly components["schemas"]["RefusalGroup"][];
            /** @description What may be unintended, such as retrying cancelled jobs. */
            readonly warnings?: readonly string[];
            /** @description Of a purge of queued jobs: the jobs that get their keys, listed like `cancels`. */
            readonly starts?: readonly string[];
            /** @description The other jobs that are cancelled, because they wait for these in upfront flows. At most 1000 are listed, and several pages may list the same one. */
            readonly cancels?: readonly string[];
            /** @description Of a purge: the undos that it starts. */
            readonly undos?: readonly {
                readonly name: string;
                readonly step: string;
                readonly count: number;
            }[];
            /** @description Further jobs, left alone because of `asOf`. */
            readonly spared?: number;
            /** @description With `fromStep`: further jobs, left alone because they have had this rerun. */
            readonly alreadyRerun?: number;
            /** @description With `fromStep`: further jobs, left alone because they have not run that step. */
            readonly withoutStep?: number;
            /** @description With `stepBefore`: further jobs, left alone because they ran that step at another time. */
            readonly outsidePeriod?: number;
            /** @description With `onlyFailed`: further jobs, left alone because no item of that fan-out has failed. */
            readonly withoutFailedItems?: number;
            /** @description Of a retry: further jobs, left alone because their parents have handled their errors. */
            readonly handled?: number;
            /** @description Of a retry: how many of its jobs have a flow that goes on only with `resumeFlow`. With that field, all whose flows go on. */
            readonly flowJobs?: number;
            /** @description Of a purge with `descendants`. The numbers leave out those that have matched. */
            readonly descendants?: components["schemas"]["PurgedDescendants"];
            readonly preview?: components["schemas"]["ActionPreview"];
            /**
             * Format: date-time
             * @description For the next request: when the action began.
             */
            readonly asOf?: string;
            /** @description Null on the last page. */
            readonly cursor: string | null;
        };
        readonly RefusalGroup: {
            readonly reason: string;
            readonly count: number;
            /** @description The jobs didn't answer: try them again. */
            readonly unanswered: boolean;
            /** @description With `fromStep`: true if repeating the request won't cure it, false if it may. */
            readonly permanent?: boolean;
            /** @description The jobs of a permanent refusal. */
            readonly ids?: readonly string[];
            readonly example?: {
                readonly id: string;
                readonly reason: string;
            };
        };
        readonly PurgedDescendants: {
            /** @description How many were deleted, or in a dry run, would be. */
            readonly total: number;
            /** @description How many stay; `refusals` says why. */
            readonly refused: number;
            /** @description The ids of the descendants that stay because they have not finished. */
            readonly unfinished: readonly string[];
        };
        readonly ActionPreview: {
            /** @description The number of jobs that would be changed. */
            readonly total: number;
            readonly states: readonly {
                readonly state: components["schemas"]["JobStateName"];
                readonly count: number;
            }[];
            readonly examples: readonly {
                readonly id: string;
                readonly name: string;
                readonly state: components["schemas"]["JobStateName"];
                readonly payloadStart: string;
            }[];
            /** @description Further jobs that would be cancelled with their parents. */
            readonly children: number;
            /** @description The undos that would run, by handler and step. */
            readonly undos: readonly {
                readonly name: string;
                readonly step: string;
                readonly count: number;
            }[];
            /** @description Further jobs that would fail, and run so many undos, unless they catch their child's error. Several pages may list the same one. */
            readonly parents: readonly {
                readonly id: string;
                readonly undos: number;
            }[];
            /** @description With `fromStep`: what would become of steps, signals, children and undos. */
            readonly rerun?: readonly components["schemas"]["RerunEffect"][];
        };
        readonly RerunEffect: {
            /** @enum {string} */
            readonly effect: "step" | "unfinished-step" | "signal" | "wait" | "renewed-wait" | "ended-child" | "cancelled-child" | "detached-child" | "retried-child" | "undo" | "resubmitted" | "submitted" | "checkpoint" | "outcome" | "kept-item" | "retried-item" | "recreated-item" | "adopted-item" | "refused-item" | "unread-item" | "skipped-item";
            /** @description Of a step or wait without its key, or of a handler. */
            readonly name: string;
            readonly count: number;
            /** @description The rest of a sentence that begins with the name. */
            readonly description: string;
        };
        readonly JobRetryAction: {
            readonly state?: components["schemas"]["JobStateName"];
            readonly name?: string;
            readonly queue?: string;
            readonly tag?: string;
            readonly concurrencyKey?: string;
            readonly scheduleId?: components["schemas"]["JobId"];
            readonly flowId?: components["schemas"]["JobId"];
            /** @description Only the jobs of this failure group. */
            readonly failure?: string;
            /** @description Only scheduled jobs whose handlers wait: for `any` thing, a `signal`, a `child` or a `sleep`, or for one with a name, as in `signal:approval`. `nothing` selects all other jobs. */
            readonly waitingFor?: string;
            /** @description Case-insensitive text to find in the id, payload, error, name or tags. */
            readonly search?: string;
            /** @description The exact value of a field of the payload, as in `customer.id=17`. All of several must hold. */
            readonly where?: string | readonly string[];
            /** @description Only jobs with an attempt on the worker with this id. */
            readonly worker?: string;
            /**
             * @description `child` selects the jobs of `ctx.call` and `ctx.callEach`, and `top` all others.
             * @enum {string}
             */
            readonly level?: "top" | "child";
            /** @description Ended at or after. */
            readonly finishedFrom?: components["schemas"]["Instant"];
            /** @description Ended before. */
            readonly finishedTo?: components["schemas"]["Instant"];
            /** @description Created at or after. */
            readonly from?: components["schemas"]["Instant"];
            /** @description Created before. */
            readonly to?: components["schemas"]["Instant"];
            /** @description Only these jobs. */
            readonly ids?: readonly components["schemas"]["JobId"][];
            /** @description an empty filter matches every job: confirm with all: true */
            readonly all?: boolean;
            /** @description The maximum number of jobs to change in one call. */
            readonly limit?: number;
            /** @description The cursor from the previous page. The last page has a null cursor. */
            readonly cursor?: string;
            /** @description Change nothing, and return a preview. */
            readonly dryRun?: boolean;
            /** @description Leave jobs alone that were submitted or have ended since this time. */
            readonly asOf?: components["schemas"]["Instant"];
            /** @description Discards saved steps and the checkpoint, and gives the job, its steps and its children new idempotency keys, so their effects are repeated. Required to rerun a completed job. */
            readonly fromStart?: boolean;
            /** @description Lets a held job go on with its new code, despite the change in `error.details.change`. */
            readonly acceptChange?: boolean;
            /** @description Resumes the job's flow even after a compensation has started. If the flow can't go on, the job isn't retried either. It can't be `false`. */
            readonly resumeFlow?: boolean;
            /** @description Runs this step, child or fan-out again, and what came after it, also in a waiting or completed job. `NAME [key KEY]` means one key, and the name alone all keys. */
            readonly fromStep?: string;
            /** @description With `fromStep`: which use of a repeated name is meant. By default the first. */
            readonly fromTurn?: number;
            /** @description With `fromStep`: a job takes the rerun with this id only once. Without an id, a request for many jobs leaves alone all that were ever rerun from that step. */
            readonly rerunId?: string;
            /** @description With `fromStep` of a step with a key: the steps of other keys stay, even if they began later. */
            readonly onlyItems?: boolean;
            /** @description With `fromStep` of a fan-out: only its failed, cancelled and skipped items run, and the others keep their results. With a step or call whose stored error has failed the job: it runs again, and the work after that error stays. */
            readonly onlyFailed?: boolean;
            /** @description With `fromStep`: only jobs that began that step before this time, which must have passed. */
            readonly stepBefore?: components["schemas"]["Instant"];
            /** @description With `stepBefore`: only jobs that ended that step at or after this time. */
            readonly stepAfter?: components["schemas"]["Instant"];
            /**
             * @deprecated
             * @description Has no effect, and can't be `false`.
             */
            readonly keepTime?: boolean;
            /** @description Spread the starts over this period. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1000 ms to 315619200000 ms. */
            readonly spread?: number | string;
        };
        /** @description Without `state` or `ids`, it means retrying jobs. */
        readonly JobRunAction: {
            readonly state?: components["schemas"]["JobStateName"];
            readonly name?: string;
            readonly queue?: string;
            readonly tag?: string;
            readonly concurrencyKey?: string;
            readonly scheduleId?: components["schemas"]["JobId"];
            readonly flowId?: components["schemas"]["JobId"];
            /** @description Only the jobs of this failure group. */
            readonly failure?: string;
            /** @description Only scheduled jobs whose handlers wait: for `any` thing, a `signal`, a `child` or a `sleep`, or for one with a name, as in `signal:approval`. `nothing` selects all other jobs. */
            readonly waitingFor?: string;
            /** @description Case-insensitive text to find in the id, payload, error, name or tags. */
            readonly search?: string;
            /** @description The exact value of a field of the payload, as in `customer.id=17`. All of several must hold. */
            readonly where?: string | readonly string[];
            /** @description Only jobs with an attempt on the worker with this id. */
            readonly worker?: string;
            /**
             * @description `child` selects the jobs of `ctx.call` and `ctx.callEach`, and `top` all others.
             * @enum {string}
             */
            readonly level?: "top" | "child";
            /** @description Ended at or after. */
            readonly finishedFrom?: components["schemas"]["Instant"];
            /** @description Ended before. */
            readonly finishedTo?: components["schemas"]["Instant"];
            /** @description Created at or after. */
            readonly from?: components["schemas"]["Instant"];
            /** @description Created before. */
            readonly to?: components["schemas"]["Instant"];
            /** @description Only these jobs. */
            readonly ids?: readonly components["schemas"]["JobId"][];
            /** @description an empty filter matches every job: confirm with all: true */
            readonly all?: boolean;
            /** @description The maximum number of jobs to change in one call. */
            readonly limit?: number;
            /** @description The cursor from the previous page. The last page has a null cursor. */
            readonly cursor?: string;
            /** @description Change nothing, and return a preview. */
            readonly dryRun?: boolean;
            /** @description Leave jobs alone that were submitted or have ended since this time. */
            readonly asOf?: components["schemas"]["Instant"];
            /** @description Spread the starts over this period. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1000 ms to 315619200000 ms. */
            readonly spread?: number | string;
        };
        readonly JobAction: {
            readonly state?: components["schemas"]["JobStateName"];
            readonly name?: string;
            readonly queue?: string;
            readonly tag?: string;
            readonly concurrencyKey?: string;
            readonly scheduleId?: components["schemas"]["JobId"];
            readonly flowId?: components["schemas"]["JobId"];
            /** @description Only the jobs of this failure group. */
            readonly failure?: string;
            /** @description Only scheduled jobs whose handlers wait: for `any` thing, a `signal`, a `child` or a `sleep`, or for one with a name, as in `signal:approval`. `nothing` selects all other jobs. */
            readonly waitingFor?: string;
            /** @description Case-insensitive text to find in the id, payload, error, name or tags. */
            readonly search?: string;
            /** @description The exact value of a field of the payload, as in `customer.id=17`. All of several must hold. */
            readonly where?: string | readonly string[];
            /** @description Only jobs with an attempt on the worker with this id. */
            readonly worker?: string;
            /**
             * @description `child` selects the jobs of `ctx.call` and `ctx.callEach`, and `top` all others.
             * @enum {string}
             */
            readonly level?: "top" | "child";
            /** @description Ended at or after. */
            readonly finishedFrom?: components["schemas"]["Instant"];
            /** @description Ended before. */
            readonly finishedTo?: components["schemas"]["Instant"];
            /** @description Created at or after. */
            readonly from?: components["schemas"]["Instant"];
            /** @description Created before. */
            readonly to?: components["schemas"]["Instant"];
            /** @description Only these jobs. */
            readonly ids?: readonly components["schemas"]["JobId"][];
            /** @description an empty filter matches every job: confirm with all: true */
            readonly all?: boolean;
            /** @description The maximum number of jobs to change in one call. */
            readonly limit?: number;
            /** @description The cursor from the previous page. The last page has a null cursor. */
            readonly cursor?: string;
            /** @description Change nothing, and return a preview. */
            readonly dryRun?: boolean;
            /** @description Leave jobs alone that were submitted or have ended since this time. */
            readonly asOf?: components["schemas"]["Instant"];
        };
        readonly JobPurgeAction: {
            readonly state?: components["schemas"]["JobStateName"];
            readonly name?: string;
            readonly queue?: string;
            readonly tag?: string;
            readonly concurrencyKey?: string;
            readonly scheduleId?: components["schemas"]["JobId"];
            readonly flowId?: components["schemas"]["JobId"];
            /** @description Only the jobs of this failure group. */
            readonly failure?: string;
            /** @description Only scheduled jobs whose handlers wait: for `any` thing, a `signal`, a `child` or a `sleep`, or for one with a name, as in `signal:approval`. `nothing` selects all other jobs. */
            readonly waitingFor?: string;
            /** @description Case-insensitive text to find in the id, payload, error, name or tags. */
            readonly search?: string;
            /** @description The exact value of a field of the payload, as in `customer.id=17`. All of several must hold. */
            readonly where?: string | readonly string[];
            /** @description Only jobs with an attempt on the worker with this id. */
            readonly worker?: string;
            /**
             * @description `child` selects the jobs of `ctx.call` and `ctx.callEach`, and `top` all others.
             * @enum {string}
             */
            readonly level?: "top" | "child";
            /** @description Ended at or after. */
            readonly finishedFrom?: components["schemas"]["Instant"];
            /** @description Ended before. */
            readonly finishedTo?: components["schemas"]["Instant"];
            /** @description Created at or after. */
            readonly from?: components["schemas"]["Instant"];
            /** @description Created before. */
            readonly to?: components["schemas"]["Instant"];
            /** @description Only these jobs. */
            readonly ids?: readonly components["schemas"]["JobId"][];
            /** @description an empty filter matches every job: confirm with all: true */
            readonly all?: boolean;
            /** @description The maximum number of jobs to change in one call. */
            readonly limit?: number;
            /** @description The cursor from the previous page. The last page has a null cursor. */
            readonly cursor?: string;
            /** @description Change nothing, and return a preview. */
            readonly dryRun?: boolean;
            /** @description Leave jobs alone that were submitted or have ended since this time. */
            readonly asOf?: components["schemas"]["Instant"];
            /**
             * @description Cancel and delete the jobs that are scheduled, pending or retrying, instead of finished ones. A job stays if it runs, or an attempt of it has ended since `asOf`.
             * @constant
             */
            readonly queued?: true;
            /** @description Also delete their children, their undos and the jobs that they have submitted, at any depth. A job stays while a descendant stays. Follow the cursor, also with `ids`. */
            readonly descendants?: boolean;
        };
        readonly JobRetryRequest: {
            /** @description Any JSON, at most 2 MiB; in a schedule 256 KiB. */
            readonly payload?: unknown;
            /** @description Discards saved steps and the checkpoint, and gives the job, its steps and its children new idempotency keys, so their effects are repeated. Required to rerun a completed job. */
            readonly fromStart?: boolean;
            /** @description Lets a held job go on with its new code, despite the change in `error.details.change`. */
            readonly acceptChange?: boolean;
            /** @description Resumes the job's flow even after a compensation has started. If the flow can't go on, the job isn't retried either. It can't be `false`. */
            readonly resumeFlow?: boolean;
            /**
             * @deprecated
             * @description Has no effect, and can't be `false`.
             */
            readonly keepTime?: boolean;
            /** @description Runs this step, child or fan-out again, and what came after it, also in a waiting or completed job. `NAME [key KEY]` means one key, and the name alone all keys. */
            readonly fromStep?: string;
            /** @description With `fromStep`: which use of a repeated name is meant. By default the first. */
            readonly fromTurn?: number;
            /** @description With `fromStep`: a job takes the rerun with this id only once. Without an id, a request for many jobs leaves alone all that were ever rerun from that step. */
            readonly rerunId?: string;
            /** @description With `fromStep` of a step with a key: the steps of other keys stay, even if they began later. */
            readonly onlyItems?: boolean;
            /** @description With `fromStep` of a fan-out: only its failed, cancelled and skipped items run, and the others keep their results. With a step or call whose stored error has failed the job: it runs again, and the work after that error stays. */
            readonly onlyFailed?: boolean;
        };
        readonly JobLog: {
            readonly lines: readonly {
                readonly n: number;
                readonly text: string;
            }[];
            /** @description Pass as `after` to get later lines. */
            readonly next: number;
        };
        readonly JobSteps: {
            readonly steps: readonly {
                readonly name: string;
                readonly result: unknown;
            }[];
            /** @description Only if the page was cut at 8 MiB: pass it as `after` to get the following steps. */
            readonly next?: number;
            /**
             * @description Present only for the scope `observe`: payloads, results and messages are stand-ins, and other fields that may contain values of jobs are absent, even required ones.
             * @constant
             */
            readonly valuesHidden?: true;
        };
        readonly JobUpdate: {
            readonly runAt?: components["schemas"]["Instant"];
            /** @description Measured from now. */
            readonly delay?: number | string;
            /** @description Any JSON, at most 2 MiB; in a schedule 256 KiB. */
            readonly payload?: unknown;
            /** @description The queue. */
            readonly queue?: string;
            /** @description Priority; 9 runs first. */
            readonly priority?: number;
            /** @description Omitted fields stay unchanged. */
            readonly retry?: components["schemas"]["RetryRequest"];
            /** @description Null removes it. */
            readonly timeout?: (number | string) | null;
            /** @description Null removes it. */
            readonly idleTimeout?: (number | string) | null;
            /** @description Null removes it. */
            readonly expires?: (number | string) | null;
            /** @description A tag. */
            readonly tags?: readonly string[];
            /** @description Null removes it. */
            readonly concurrencyKey?: string | null;
        };
        readonly PurgedJob: {
            readonly id: components["schemas"]["JobId"];
            /** @description The other jobs that are cancelled, because they wait for these in upfront flows. At most 1000 are listed, and several pages may list the same one. */
            readonly cancels?: readonly string[];
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
        };
        readonly SignalReceipt: {
            readonly id: components["schemas"]["JobId"];
            readonly signal: string;
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
        };
        readonly SignalBody: unknown;
        readonly DroppedSignals: {
            readonly id: components["schemas"]["JobId"];
            readonly signal: string;
            /** @description How many signals were dropped. */
            readonly dropped: number;
        };
        readonly JobTimeline: {
            /** @description In the order in which the handler got them; then steps that are running or have only failed, then open waits, then undos. */
            readonly entries: readonly components["schemas"]["TimelineEntry"][];
            /** @description The mailbox: signals that no wait has taken yet, oldest first. */
            readonly signals: readonly {
                readonly name: string;
                readonly key?: string;
                readonly body: unknown;
                /** Format: date-time */
                readonly receivedAt: string;
            }[];
            /** @description 1, and one more each time the job continues as new or is retried from the start. Only the steps and waits of this run are kept. */
            readonly run: number;
            /** @description When this run began, if the job continued as new. */
            readonly continuedAt: string | null;
            /** @description The job was last rerun from this step. The entries before it are older. */
            readonly rerun?: {
                readonly step: string;
                readonly turn: number;
                /** Format: date-time */
                readonly at: string;
            };
            /**
             * @description Present only for the scope `observe`: payloads, results and messages are stand-ins, and other fields that may contain values of jobs are absent, even required ones.
             * @constant
             */
            readonly valuesHidden?: true;
        };
        readonly TimelineEntry: {
            /** @enum {string} */
            readonly kind: "step" | "sleep" | "signal" | "call" | "each" | "undo";
            readonly name: string;
            /** @description 1 for the first use of this kind and name, and so on. */
            readonly turn: number;
            /** @description The end of a sleep, or a signal's time-out. */
            readonly until: string | null;
            readonly signal: string | null;
            /** @description The job of a call or an undo. */
            readonly childId: string | null;
            readonly children: components["schemas"]["FanOutProgress"] | null;
            /** @description 2 for the second try of a step or its undo, and so on; otherwise 1. */
            readonly try: number;
            /**
             * @description An abandoned wait has lost a race, or was open when its job ended. An abandoned step was running when its attempt ended. An undo is waiting until its job is created, and then running until that ends.
             * @enum {string}
             */
            readonly state: "waiting" | "running" | "abandoned" | "completed" | "timed-out" | "failed";
            /** @description Null for steps that a version before 0.6.0 has run, and for undos without a job. */
            readonly startedAt: string | null;
            readonly endedAt: string | null;
            /** @description Of a step or a child, or the body of a signal. */
            readonly result: unknown;
            /** @description The result has more than 4096 characters. */
            readonly resultOmitted: boolean;
            /** @description For a step's backoff that has not ended: the step's error. */
            readonly error: {
                readonly name: string;
                readonly message: string;
            } | null;
        };
        readonly Queues: {
            readonly queues: readonly components["schemas"]["Queue"][];
            readonly paused: components["schemas"]["QueuePauses"];
        };
        readonly Queue: {
            readonly name: string;
            readonly paused: boolean;
            /**
             * Format: date-time
             * @description When `paused` becomes false by itself; absent if it won't.
             */
            readonly pausedUntil?: string;
            /** @description True during a cooldown with a `hold`, while jobs are being removed. */
            readonly hasHold?: boolean;
            /**
             * Format: date-time
             * @description The end of its cooldown. Until then it starts no jobs, regardless of `paused`.
             */
            readonly cooldownUntil?: string;
            /** @description `*` while all queues are paused, `NAME.*` while its namespace is paused. The queue then starts no jobs, regardless of `paused`. */
            readonly pausedBy?: string;
            readonly concurrency: number | null;
            readonly rate: {
                readonly limit: number;
                /** @description A named interval, or a number of milliseconds. */
                readonly per: ("second" | "minute" | "hour" | "day") | number;
                /** @description How many jobs may start at once after idle time; absent unless it was set. */
                readonly burst?: number;
            } | null;
            /** @description Its turns for each turn of a queue of weight 1; absent if its weight is 1. */
            readonly weight?: number;
            readonly perKey: {
                readonly concurrency: number | null;
                readonly rate: {
                    readonly limit: number;
                    /** @description A named interval, or a number of milliseconds. */
                    readonly per: ("second" | "minute" | "hour" | "day") | number;
                    /** @description How many jobs may start at once after idle time; absent unless it was set. */
                    readonly burst?: number;
                } | null;
                /** @description True if the jobs of each key run in order; otherwise absent. */
                readonly ordered?: boolean;
                /** @description True if jobs that handlers create get their parent's key; otherwise absent. */
                readonly inherit?: boolean;
            };
            /** @description Concurrency keys with their own limits; null means that the `perKey` limit applies. */
            readonly keys?: {
                readonly [key: string]: {
                    readonly concurrency: number | null;
                    readonly rate: {
                        readonly limit: number;
                        /** @description A named interval, or a number of milliseconds. */
                        readonly per: ("second" | "minute" | "hour" | "day") | number;
                        /** @description How many jobs may start at once after idle time; absent unless it was set. */
                        readonly burst?: number;
                    } | null;
                };
            };
            /** @description The `slots` of the namespaces that it is in, by their names: how many jobs of all their queues may run at once. Absent if none has that limit. */
            readonly namespaceSlots?: {
                readonly [key: string]: number;
            };
            /** @description True if tenants have limits over all queues, or over a namespace that it is in. */
            readonly hasTenantLimits?: boolean;
            readonly inUse: {
                /** @description Attempts running across all nodes. */
                readonly running: number;
                /** @description Job starts in the current rate limit interval. */
                readonly starts: number | null;
            };
            /**
             * @description Only for a queue that has settings in `cluster.json`. `store`: it was changed through the API, so the file doesn't apply until the queue is reset.
             * @enum {string}
             */
            readonly limitsFrom?: "configuration" | "store";
            /** @description Only in the answer to a reset: the settings that it has changed, or would change in a dry run. The values are text for people, such as `5 per hour` or `unset`. */
            readonly changes?: readonly {
                readonly setting: string;
                readonly from: string;
                readonly to: string;
            }[];
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
        };
        readonly QueuePauses: {
            /** @description All queues are paused. */
            readonly all: boolean;
            /** @description The namespaces whose queues are paused. */
            readonly namespaces: readonly string[];
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
        };
        readonly QueueUpdate: {
            /** @description A paused queue starts no jobs. */
            readonly paused?: boolean;
            /** @description The pause ends by itself after this time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
            readonly for?: number | string;
            /** @description The maximum number of jobs running at once across all nodes; null: no limit. */
            readonly concurrency?: number | null;
            /** @description Rate limit for starting jobs; null: no limit. */
            readonly rate?: {
                /** @description The maximum number of job starts in any interval of this length. */
                readonly limit: number;
                readonly per: ("second" | "minute" | "hour" | "day") | (number | string) | string;
                /** @description How many jobs may start at once after idle time, from 1 to `limit`; 1 spaces all starts evenly. If omitted: 10, or `limit` if that is less, and more at high rates. */
                readonly burst?: number;
            } | null;
            /** @description While jobs wait for slots, the queue gets this many turns for each turn of a queue of weight 1; null: 1. */
            readonly weight?: number | null;
            /** @description Limits that apply to each concurrency key; null: no limits, no order and no inheriting. */
            readonly perKey?: {
                /** @description The maximum number of jobs running at once per concurrency key. */
                readonly concurrency?: number | null;
                /** @description Rate limit for starting jobs; null: no limit. */
                readonly rate?: {
                    /** @description The maximum number of job starts in any interval of this length. */
                    readonly limit: number;
                    readonly per: ("second" | "minute" | "hour" | "day") | (number | string) | string;
                    /** @description How many jobs may start at once after idle time, from 1 to `limit`; 1 spaces all starts evenly. If omitted: 10, or `limit` if that is less, and more at high rates. */
                    readonly burst?: number;
                } | null;
                /** @description The jobs of each `concurrencyKey` run one at a time, in the order in which they were accepted. */
                readonly ordered?: boolean;
                /** @description Jobs that a handler calls or submits into this queue get its job's `concurrencyKey`, unless it names one. On by default. */
                readonly inherit?: boolean;
            } | null;
            /** @description Limits for individual concurrency keys, which override `perKey`. Omitted keys stay unchanged; null removes all of a key's limits, or one of them. */
            readonly keys?: {
                readonly [key: string]: {
                    readonly concurrency?: number | null;
                    /** @description Rate limit for starting jobs; null: no limit. */
                    readonly rate?: {
                        /** @description The maximum number of job starts in any interval of this length. */
                        readonly limit: number;
                        readonly per: ("second" | "minute" | "hour" | "day") | (number | string) | string;
                        /** @description How many jobs may start at once after idle time, from 1 to `limit`; 1 spaces all starts evenly. If omitted: 10, or `limit` if that is less, and more at high rates. */
                        readonly burst?: number;
                    } | null;
                } | null;
            };
        };
        readonly QueueResetRequest: {
            /** @description Change nothing, and return the queue as it is, with the `changes` of a reset. */
            readonly dryRun?: boolean;
        };
        readonly QueuePauseRequest: {
            /** @description A namespace: the queue NAME and all queues NAME.*. */
            readonly namespace?: string;
        };
        readonly JobAmendment: {
            /** @description Any JSON, at most 2 MiB; in a schedule 256 KiB. */
            readonly payload?: unknown;
            /** @description As with ctx.status. */
            readonly status?: unknown;
            /** @description As with ctx.checkpoint. */
            readonly checkpoint?: unknown;
            /** @description Lines to add. */
            readonly log?: readonly string[];
            readonly retention?: {
                /** @description How long to keep the job after it completes. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly completed?: number | string;
                /** @description How long to keep the job after it fails or is cancelled. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly failed?: number | string;
            };
            /** @description Frees its unique key for another job. The job itself goes on. */
            readonly releaseUniqueKey?: boolean;
            /** @description Its next attempt starts when its parents in upfront flows let it. */
            readonly awaitParents?: boolean;
        };
        readonly JobCompletion: {
            /** @description What its handler would have returned: any JSON value. */
            readonly result: unknown;
            /** @description Complete it although the jobs that its steps have submitted are never created. */
            readonly dropSubmissions?: boolean;
        };
        readonly SchedulePage: {
            readonly schedules: readonly components["schemas"]["Schedule"][];
            /** @description Null on the last page. */
            readonly cursor: string | null;
        };
        readonly ScheduleRequest: {
            readonly id?: components["schemas"]["ScheduleId"];
            /**
             * @description The version of the rule semantics. Use 1 for the behaviour of schedules created before this field existed.
             * @default 2
             */
            readonly reading?: 1 | 2;
            /**
             * @description 5 or 6 fields, with names, L, # and W, or a macro such as @daily.
             * @example 0 2 * * *
             */
            readonly cron?: string;
            /**
             * @description The syntax of the cron expression. Dialects differ in their fields and weekday numbers.
             * @default crontab
             * @enum {string}
             */
            readonly dialect?: "crontab" | "quartz" | "eventbridge";
            /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1000 ms to 315619200000 ms. */
            readonly every?: number | string;
            /**
             * @description RFC 5545.
             * @example FREQ=MONTHLY;BYDAY=-1FR
             */
            readonly rrule?: string;
            /**
             * @description IANA time zone name, such as Europe/Berlin.
             * @default UTC
             */
            readonly timezone?: string;
            /** @description No runs before this time. */
            readonly startAt?: components["schemas"]["ZonedMoment"];
            /** @description No runs after this time. */
            readonly endAt?: components["schemas"]["ZonedMoment"];
            /** @description The total number of runs. */
            readonly count?: number;
            /** @description A local time of day by which each run must succeed: its first occurrence after the run's scheduled time. */
            readonly succeedBy?: string;
            /** @description Pause the schedule after this many consecutive failures. Resuming resets the count. */
            readonly pauseAfterFailures?: number;
            /** @description Raise `schedule.failing` after this many consecutive failures. The next success resolves it. */
            readonly alertAfterFailures?: number;
            /** @description Delays each run by a random time up to this long, at most a day. A given run always gets the same delay. */
            readonly jitter?: number | string;
            /** @description The daily window in which the schedule runs, including both ends. An `every` interval restarts with each window. */
            readonly daily?: {
                readonly from: string;
                readonly to: string;
            };
            /**
             * @default skip
             * @enum {string}
             */
            readonly overlap?: "skip" | "queue-one" | "queue-all" | "allow" | "cancel-previous" | "skip-unstarted";
            readonly misfire?: {
                /**
                 * @default fire-once
                 * @enum {string}
                 */
                readonly policy?: "fire-once" | "skip" | "catch-up";
                /** @description Missed runs older than this are ignored. */
                readonly window?: number | string;
                /**
                 * @description The maximum number of missed runs to catch up.
                 * @default 10
                 */
                readonly max?: number;
            };
            readonly dst?: {
                /**
                 * @description If omitted: auto, or run-after with reading 1.
                 * @enum {string}
                 */
                readonly gap?: "auto" | "run-after" | "skip";
                /**
                 * @description If omitted: auto, or first with reading 1.
                 * @enum {string}
                 */
                readonly overlap?: "auto" | "first" | "last" | "both";
            };
            readonly exclude?: {
                /** @description Local dates to skip, or single times such as 2027-12-25T09:00. */
                readonly dates?: readonly string[];
                /** @description Names of calendars whose dates are skipped. */
                readonly calendars?: readonly string[];
                /** @description If true, Saturdays and Sundays are excluded too. */
                readonly weekends?: boolean;
                /**
                 * @description Moves runs on excluded dates to the next or previous weekday (Monday to Friday) that is not excluded.
                 * @enum {string}
                 */
                readonly move?: "next-workday" | "previous-workday";
            };
            /** @description The job to create on each run. Required unless `flow` is given. */
            readonly job?: components["schemas"]["JobTemplateRequest"];
            /** @description The flow to start on each run instead of a job, as for `POST /flow` but without `id`. */
            readonly flow?: {
                readonly [key: string]: unknown;
            };
        };
        readonly JobTemplateRequest: {
            /**
             * @description The handler's name.
             * @example send-invoice
             */
            readonly name: string;
            /** @description Any JSON, at most 2 MiB; in a schedule 256 KiB. */
            readonly payload?: unknown;
            /** @description Queue to run the job in. Defaults to the queue that its handler declares, the API key's queue, or `default`. */
            readonly queue?: string;
            /** @description Priority; 9 runs first. Defaults to the priority that its handler declares, or 0. */
            readonly priority?: number;
            readonly retry?: components["schemas"]["RetryRequest"];
            /** @description Timeout per attempt. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 604800000 ms. */
            readonly timeout?: number | string;
            /** @description End an attempt that has stored no step, checkpoint, cursor or progress for this long. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 604800000 ms. */
            readonly idleTimeout?: number | string;
            /** @description Cancel the job if it has not started by then: a time, or a duration from when it is due. Once started, it is retried as usual. */
            readonly expires?: number | string;
            /** @description Deadlines for the job to start, finish (in any state) and succeed, measured from when it is due. A missed deadline is recorded immediately and raises an alert. Only `cancelAfter` stops the job. */
            readonly sla?: {
                /** @description Alert if the job has not started this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly startWithin?: number | string;
                /** @description Alert if the job has not finished this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly finishWithin?: number | string;
                /** @description Alert if the job has not succeeded this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly succeedWithin?: number | string;
                /** @description Cancel the job if it has not ended this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
                readonly cancelAfter?: number | string;
            };
            /**
             * @description Whether to run the job again if an attempt is lost in a crash.
             * @enum {string}
             */
            readonly delivery?: "at-least-once" | "at-most-once";
            /** @description A tag. */
            readonly tags?: readonly string[];
            readonly retention?: {
                /** @description How long to keep the job after it completes. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly completed?: number | string;
                /** @description How long to keep the job after it fails or is cancelled. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly failed?: number | string;
            };
            /** @description Key for the queue's per-key limits, such as a tenant id. */
            readonly concurrencyKey?: string;
            /** @description Your own values, such as a request id. Jobs that this one submits inherit them. */
            readonly metadata?: {
                readonly [key: string]: string;
            };
            /** @description Fail the job if its handler postpones it more often than this. Defaults to no limit. */
            readonly maxPostponements?: number;
            /** @description Adds the payload as an item to a list, which runs as one job. What is left out comes from the handler's `collect`. With false, the payload is a whole list for a handler that collects. */
            readonly collect?: {
                /** @description Only items with the same key share a list, such as those of one user. */
                readonly key?: string;
                /** @description The list is due this long after its first item. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly wait?: number | string;
                /** @description A list with so many items is due at once. Defaults to 1000. */
                readonly size?: number;
            } | false;
            /** @description Tracing headers for the job's worker, such as `traceparent` and `baggage`. */
            readonly traceContext?: {
                readonly [key: string]: string;
            };
            readonly id?: never;
            readonly runAt?: never;
            readonly delay?: never;
            readonly schedule?: never;
            readonly unique?: never;
            readonly signal?: never;
            readonly debounce?: never;
            readonly throttle?: never;
        };
        readonly SchedulePause: {
            /** @description A note that explains why. */
            readonly note?: string | null;
        };
        readonly ScheduleNext: {
            readonly next: readonly {
                /** Format: date-time */
                readonly at: string;
                /** @description The local time in the schedule's time zone. */
                readonly local: string;
                readonly fires: boolean;
                /**
                 * @description Why this time was moved or skipped, if it was.
                 * @enum {string}
                 */
                readonly note?: "dst-gap" | "dst-overlap" | "excluded" | "moved";
            }[];
        };
        readonly SchedulePreviewed: {
            readonly next: readonly {
                /** Format: date-time */
                readonly at: string;
                /** @description The local time in the schedule's time zone. */
                readonly local: string;
                readonly fires: boolean;
                /**
                 * @description Why this time was moved or skipped, if it was.
                 * @enum {string}
                 */
                readonly note?: "dst-gap" | "dst-overlap" | "excluded" | "moved";
            }[];
            /**
             * @description The effect that saving this schedule would have.
             * @enum {string}
             */
            readonly change?: "created" | "changed" | "unchanged";
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
        };
        readonly SchedulePreviewRequest: {
            readonly id?: components["schemas"]["ScheduleId"];
            /**
             * @description The version of the rule semantics. Use 1 for the behaviour of schedules created before this field existed.
             * @default 2
             */
            readonly reading?: 1 | 2;
            /**
             * @description 5 or 6 fields, with names, L, # and W, or a macro such as @daily.
             * @example 0 2 * * *
             */
            readonly cron?: string;
            /**
             * @description The syntax of the cron expression. Dialects differ in their fields and weekday numbers.
             * @default crontab
             * @enum {string}
             */
            readonly dialect?: "crontab" | "quartz" | "eventbridge";
            /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1000 ms to 315619200000 ms. */
            readonly every?: number | string;
            /**
             * @description RFC 5545.
             * @example FREQ=MONTHLY;BYDAY=-1FR
             */
            readonly rrule?: string;
            /**
             * @description IANA time zone name, such as Europe/Berlin.
             * @default UTC
             */
            readonly timezone?: string;
            /** @description No runs before this time. */
            readonly startAt?: components["schemas"]["ZonedMoment"];
            /** @description No runs after this time. */
            readonly endAt?: components["schemas"]["ZonedMoment"];
            /** @description The total number of runs. */
            readonly count?: number;
            /** @description A local time of day by which each run must succeed: its first occurrence after the run's scheduled time. */
            readonly succeedBy?: string;
            /** @description Pause the schedule after this many consecutive failures. Resuming resets the count. */
            readonly pauseAfterFailures?: number;
            /** @description Raise `schedule.failing` after this many consecutive failures. The next success resolves it. */
            readonly alertAfterFailures?: number;
            /** @description Delays each run by a random time up to this long, at most a day. A given run always gets the same delay. */
            readonly jitter?: number | string;
            /** @description The daily window in which the schedule runs, including both ends. An `every` interval restarts with each window. */
            readonly daily?: {
                readonly from: string;
                readonly to: string;
            };
            /**
             * @default skip
             * @enum {string}
             */
            readonly overlap?: "skip" | "queue-one" | "queue-all" | "allow" | "cancel-previous" | "skip-unstarted";
            readonly misfire?: {
                /**
                 * @default fire-once
                 * @enum {string}
                 */
                readonly policy?: "fire-once" | "skip" | "catch-up";
                /** @description Missed runs older than this are ignored. */
                readonly window?: number | string;
                /**
                 * @description The maximum number of missed runs to catch up.
                 * @default 10
                 */
                readonly max?: number;
            };
            readonly dst?: {
                /**
                 * @description If omitted: auto, or run-after with reading 1.
                 * @enum {string}
                 */
                readonly gap?: "auto" | "run-after" | "skip";
                /**
                 * @description If omitted: auto, or first with reading 1.
                 * @enum {string}
                 */
                readonly overlap?: "auto" | "first" | "last" | "both";
            };
            readonly exclude?: {
                /** @description Local dates to skip, or single times such as 2027-12-25T09:00. */
                readonly dates?: readonly string[];
                /** @description Names of calendars whose dates are skipped. */
                readonly calendars?: readonly string[];
                /** @description If true, Saturdays and Sundays are excluded too. */
                readonly weekends?: boolean;
                /**
                 * @description Moves runs on excluded dates to the next or previous weekday (Monday to Friday) that is not excluded.
                 * @enum {string}
                 */
                readonly move?: "next-workday" | "previous-workday";
            };
            readonly job?: components["schemas"]["JobTemplateRequest"];
            /** @description The flow to start on each run instead of a job, as for `POST /flow` but without `id`. */
            readonly flow?: {
                readonly [key: string]: unknown;
            };
        };
        readonly ScheduleOccurrences: {
            readonly occurrences: readonly {
                readonly n: number;
                /** Format: date-time */
                readonly nominalAt: string;
                /** Format: date-time */
                readonly dueAt: string;
                /** @enum {string} */
                readonly decision: "fired" | "skipped-overlap" | "misfired" | "dst-gap" | "excluded" | "paused" | "backfilled" | "triggered" | "over-quota" | "dst-overlap" | "auto-paused";
                readonly jobId: components["schemas"]["JobId"] | null;
                /** @description Set if the schedule starts flows. */
                readonly flowId?: string;
                /** @description The node that made the decision. */
                readonly node: string;
                /**
                 * Format: date-time
                 * @description When it was decided.
                 */
                readonly at: string;
            }[];
            /** @description Pass as `after` to get the next page; null on the last page. */
            readonly cursor: string | null;
        };
        readonly ScheduleTriggered: {
            readonly jobId: components["schemas"]["JobId"] | null;
            /** @description Set if the schedule starts flows. */
            readonly flowId?: string;
        };
        readonly ScheduleBackfilled: {
            /** @description The flow ids, if the schedule starts flows. */
            readonly jobIds: readonly components["schemas"]["JobId"][];
            /** @description If the range was too large for one request, repeat it from this time. Null when complete. */
            readonly next: string | null;
        };
        readonly ScheduleBackfill: {
            /** @description The first scheduled time, inclusive. */
            readonly from: components["schemas"]["Instant"];
            /** @description The last scheduled time, inclusive. */
            readonly to: components["schemas"]["Instant"];
            /** @description Name the jobs without creating them. */
            readonly dryRun?: boolean;
        };
        readonly Calendars: {
            readonly calendars: readonly {
                readonly name: string;
                /** @enum {string} */
                readonly source: "api" | "file";
                readonly dates: number;
            }[];
        };
        readonly Calendar: {
            readonly name: string;
            /** @enum {string} */
            readonly source: "api" | "file";
            readonly dates: readonly string[];
        };
        readonly CalendarRequest: {
            /**
             * @description Local dates on which schedules do not run.
             * @example [
             *       "2027-12-25"
             *     ]
             */
            readonly dates: readonly string[];
        };
        readonly Flow: {
            readonly id: components["schemas"]["FlowId"];
            readonly state: components["schemas"]["FlowStateName"];
            /** Format: date-time */
            readonly createdAt: string;
            readonly endedAt: string | null;
            /** @description Starts at 1 and increases with every retry. */
            readonly run: number;
            readonly counts: {
                readonly total: number;
                readonly waiting: number;
                readonly active: number;
                readonly completed: number;
                readonly failed: number;
                readonly cancelled: number;
                readonly skipped: number;
            };
            /** @enum {string} */
            readonly onFailure: "fail" | "ignore" | "compensate";
            /** @constant */
            readonly upfront?: true;
            readonly callbackJobId: components["schemas"]["JobId"] | null;
            /** @description The schedule that started the flow. */
            readonly scheduleId?: string;
            /**
             * Format: date-time
             * @description The scheduled time of that run.
             */
            readonly scheduledFor?: string;
            /**
             * Format: date-time
             * @description The deadline for the flow to complete.
             */
            readonly succeedBy?: string;
            /** @description Whether the flow has missed `succeedBy`. */
            readonly late?: boolean;
            /** @description Increases with every change. */
            readonly version: number;
            readonly jobs: readonly {
                readonly key: string;
                readonly name: string;
                readonly state: components["schemas"]["FlowNodeState"];
                /** @description Null if no job has been created for it. */
                readonly jobId: components["schemas"]["JobId"] | null;
                /** @description Why the job could not be created: another job has its id. */
                readonly error?: {
                    readonly name: string;
                    readonly message: string;
                };
                readonly dependsOn: readonly {
                    readonly key: string;
                    /** @enum {string} */
                    readonly onFailure: "fail" | "ignore" | "compensate";
                    readonly early?: boolean;
                }[];
            }[];
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
            /**
             * @description Present only for the scope `observe`: payloads, results and messages are stand-ins, and other fields that may contain values of jobs are absent, even required ones.
             * @constant
             */
            readonly valuesHidden?: true;
        };
        /** @description must be 1 to 99 characters from A-Z a-z 0-9 . _ : ~ + = - and not "." or ".." */
        readonly FlowId: string;
        /** @enum {string} */
        readonly FlowStateName: "running" | "cancelling" | "completed" | "failed" | "cancelled";
        /** @enum {string} */
        readonly FlowNodeState: "waiting" | "active" | "completed" | "failed" | "cancelled" | "skipped";
        readonly FlowRequest: {
            readonly id?: components["schemas"]["FlowId"];
            /** @description Creates all jobs at once. Each waits until its parents have completed or are purged. */
            readonly upfront?: boolean;
            readonly jobs: readonly components["schemas"]["FlowNodeRequest"][];
            /**
             * @description The default for dependencies without their own policy, and for jobs without children.
             * @default fail
             */
            readonly onFailure?: components["schemas"]["FlowPolicy"];
            /** @description A job that is created when all others have finished. Its payload must be an object, and receives the flow's outcome as `flow`. An `http` job sends the outcome as its body, unless it already has one. */
            readonly callback?: components["schemas"]["FlowJobRequest"];
        };
        readonly FlowNodeRequest: {
            /** @description Unique in the flow; defaults to the job's name. The job's id is <flow>/<key>. */
            readonly key?: string;
            readonly job: components["schemas"]["FlowJobRequest"];
            /** @description Required in an upfront flow. If the job's queue has a job with this id, the flow uses that. */
            readonly jobId?: components["schemas"]["JobId"];
            /** @description In an upfront flow: never create this job. If it is missing, it counts as deleted. */
            readonly existing?: boolean;
            /** @description Jobs that must finish before this one is created. */
            readonly dependsOn?: readonly components["schemas"]["FlowParent"][];
        };
        readonly FlowJobRequest: {
            /**
             * @description The handler's name.
             * @example send-invoice
             */
            readonly name: string;
            /** @description Any JSON, at most 2 MiB; in a schedule 256 KiB. */
            readonly payload?: unknown;
            /** @description Queue to run the job in. Defaults to the queue that its handler declares, the API key's queue, or `default`. */
            readonly queue?: string;
            /** @description Priority; 9 runs first. Defaults to the priority that its handler declares, or 0. */
            readonly priority?: number;
            readonly retry?: components["schemas"]["RetryRequest"];
            /** @description Timeout per attempt. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 604800000 ms. */
            readonly timeout?: number | string;
            /** @description End an attempt that has stored no step, checkpoint, cursor or progress for this long. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 604800000 ms. */
            readonly idleTimeout?: number | string;
            /** @description Cancel the job if it has not started by then: a time, or a duration from when it is due. Once started, it is retried as usual. */
            readonly expires?: number | string;
            /** @description Deadlines for the job to start, finish (in any state) and succeed, measured from when it is due. A missed deadline is recorded immediately and raises an alert. Only `cancelAfter` stops the job. */
            readonly sla?: {
                /** @description Alert if the job has not started this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly startWithin?: number | string;
                /** @description Alert if the job has not finished this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly finishWithin?: number | string;
                /** @description Alert if the job has not succeeded this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly succeedWithin?: number | string;
                /** @description Cancel the job if it has not ended this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
                readonly cancelAfter?: number | string;
            };
            /**
             * @description Whether to run the job again if an attempt is lost in a crash.
             * @enum {string}
             */
            readonly delivery?: "at-least-once" | "at-most-once";
            /** @description A tag. */
            readonly tags?: readonly string[];
            readonly retention?: {
                /** @description How long to keep the job after it completes. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly completed?: number | string;
                /** @description How long to keep the job after it fails or is cancelled. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly failed?: number | string;
            };
            /** @description Key for the queue's per-key limits, such as a tenant id. */
            readonly concurrencyKey?: string;
            /** @description Your own values, such as a request id. Jobs that this one submits inherit them. */
            readonly metadata?: {
                readonly [key: string]: string;
            };
            /** @description Fail the job if its handler postpones it more often than this. Defaults to no limit. */
            readonly maxPostponements?: number;
            /** @description Adds the payload as an item to a list, which runs as one job. What is left out comes from the handler's `collect`. With false, the payload is a whole list for a handler that collects. */
            readonly collect?: {
                /** @description Only items with the same key share a list, such as those of one user. */
                readonly key?: string;
                /** @description The list is due this long after its first item. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly wait?: number | string;
                /** @description A list with so many items is due at once. Defaults to 1000. */
                readonly size?: number;
            } | false;
            /** @description Tracing headers for the job's worker, such as `traceparent` and `baggage`. */
            readonly traceContext?: {
                readonly [key: string]: string;
            };
            /** @description For libraries: the `concurrencyKey` of the job whose handler sends this request. The new job inherits it, unless it has a key, or its queue has `perKey.inherit: false`. */
            readonly parentKey?: string;
            readonly runAt?: components["schemas"]["Instant"];
            /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
            readonly delay?: number | string;
            readonly id?: never;
            readonly schedule?: never;
        };
        readonly FlowParent: string | {
            readonly key: string;
            readonly onFailure?: components["schemas"]["FlowPolicy"];
            /** @description In an upfront flow: if this parent fails, the job starts without waiting for its others. */
            readonly early?: boolean;
        };
        /**
         * @description What happens to a job when its parent does not complete. `fail`: it is skipped, and the flow fails; `ignore`: it runs anyway; `compensate`: it runs only in that case.
         * @enum {string}
         */
        readonly FlowPolicy: "fail" | "ignore" | "compensate";
        readonly FlowPage: {
            readonly flows: readonly components["schemas"]["FlowSummary"][];
            /** @description Null on the last page. */
            readonly cursor: string | null;
        };
        readonly FlowSummary: {
            readonly id: components["schemas"]["FlowId"];
            readonly state: components["schemas"]["FlowStateName"];
            /** Format: date-time */
            readonly createdAt: string;
            readonly endedAt: string | null;
            /** @description Starts at 1 and increases with every retry. */
            readonly run: number;
            readonly counts: {
                readonly total: number;
                readonly waiting: number;
                readonly active: number;
                readonly completed: number;
                readonly failed: number;
                readonly cancelled: number;
                readonly skipped: number;
            };
            /** @enum {string} */
            readonly onFailure: "fail" | "ignore" | "compensate";
            /** @constant */
            readonly upfront?: true;
            readonly callbackJobId: components["schemas"]["JobId"] | null;
            /** @description The schedule that started the flow. */
            readonly scheduleId?: string;
            /**
             * Format: date-time
             * @description The scheduled time of that run.
             */
            readonly scheduledFor?: string;
            /**
             * Format: date-time
             * @description The deadline for the flow to complete.
             */
            readonly succeedBy?: string;
            /** @description Whether the flow has missed `succeedBy`. */
            readonly late?: boolean;
            /** @description Increases with every change. */
            readonly version: number;
            /**
             * @description Present only for the scope `observe`: payloads, results and messages are stand-ins, and other fields that may contain values of jobs are absent, even required ones.
             * @constant
             */
            readonly valuesHidden?: true;
        };
        readonly FlowParents: {
            readonly parents: readonly {
                readonly key: string;
                readonly jobId: components["schemas"]["JobId"];
                readonly state: components["schemas"]["FlowNodeState"];
                readonly deleted: boolean;
                readonly metadata: {
                    readonly [key: string]: string;
                } | null;
                readonly result?: unknown;
                readonly error?: {
                    readonly name: string;
                    readonly message: string;
                } | null;
            }[];
            /** @description The `offset` of the next page. */
            readonly next: number | null;
        };
        readonly FailureGroups: {
            readonly failures: readonly components["schemas"]["FailureGroup"][];
            /** @description Jobs in other groups, or not grouped yet. */
            readonly unlisted: number;
            /** @description Jobs that their `sla.cancelAfter` has cancelled, if there are any. They are in no group: select them with the state `cancelled` and the search `JobDeadlineExceeded`. */
            readonly pastDeadline?: number;
        };
        readonly FailureGroup: {
            /** @description Use it as `failure` in a job filter. */
            readonly id: string;
            readonly queue: string;
            readonly name: string;
            readonly count: number;
            /** Format: date-time */
            readonly firstAt: string;
            /** Format: date-time */
            readonly lastAt: string;
            /** @description The job that failed at `lastAt`. */
            readonly jobId: components["schemas"]["JobId"];
            readonly error: components["schemas"]["ErrorReport"] | null;
            /** @description Where the handler threw the error, as `file:line`. */
            readonly location: string | null;
            readonly dismissed: boolean;
            /** @description Its jobs have not failed: they are held for a mismatch of their code, or by retry.exhausted. */
            readonly held: boolean;
            /** @description Its jobs have not failed for good: they wait for their next attempt. */
            readonly retrying: boolean;
            /** @description The workers of its jobs' last attempts: the 10 with the most jobs. */
            readonly workers: readonly components["schemas"]["FailureWorker"][];
            /** @description How many such workers there are in all. */
            readonly workerCount: number;
            /** @description The 10 tenants with the most of its newest `tenantSample` jobs. */
            readonly tenants?: readonly components["schemas"]["FailureTenant"][];
            /** @description How many tenants those jobs have in all. */
            readonly tenantCount?: number;
            /** @description At most 200; 0 if neither its first nor its last job has a concurrency key. */
            readonly tenantSample?: number;
            readonly silence: {
                /** Format: date-time */
                readonly until: string;
                readonly note: string | null;
            } | null;
            /**
             * @description Present only for the scope `observe`: payloads, results and messages are stand-ins, and other fields that may contain values of jobs are absent, even required ones.
             * @constant
             */
            readonly valuesHidden?: true;
        };
        readonly FailureWorker: {
            readonly id: string;
            readonly count: number;
        };
        readonly FailureTenant: {
            readonly concurrencyKey: string;
            readonly count: number;
        };
        readonly AlertSilence: {
            /** @description 0 ends the silence. */
            readonly for: number | string;
            /** @description A note that explains why. */
            readonly note?: string | null;
        };
        readonly AlertRule: {
            readonly name: string;
            /**
             * @description Entries from the configuration file can't be changed through the API.
             * @enum {string}
             */
            readonly source: "file" | "api";
            readonly on: readonly ("job.failed" | "sla.start" | "sla.finish" | "sla.cancel" | "schedule.missed" | "schedule.paused" | "schedule.failing" | "schedule.blocked" | "schedule.undeclared" | "queue.backlog" | "failure-rate" | "node.lost" | "shard.quarantined" | "webhook.paused" | "store.down" | "connection.down" | "source.backlog")[];
            readonly match: {
                readonly [key: string]: readonly string[];
            };
            readonly channels: readonly string[];
            readonly threshold: {
                readonly count: number;
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly window: number;
                readonly depth?: number;
                /**
                 * Format: int64
                 * @description Milliseconds.
                 */
                readonly age?: number;
                readonly rate: number;
                readonly minimum: number;
            };
            readonly groupBy?: readonly string[];
            /**
             * Format: int64
             * @description Milliseconds.
             */
            readonly group: number;
            /**
             * Format: int64
             * @description Milliseconds.
             */
            readonly throttle: number;
            /**
             * Format: int64
             * @description Milliseconds.
             */
            readonly resolveAfter: number;
            readonly silence: readonly {
                readonly from: string;
                readonly to: string;
                readonly days?: readonly string[];
                readonly timezone?: string;
            }[];
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
        };
        readonly AlertRuleRequest: {
            /** @description The rule's name, by default built from `on` and `channels`. Changing it starts new incidents. */
            readonly name?: string;
            /** @description The events that trigger the rule. */
            readonly on: readonly ("job.failed" | "sla.start" | "sla.finish" | "sla.cancel" | "schedule.missed" | "schedule.paused" | "schedule.failing" | "schedule.blocked" | "schedule.undeclared" | "queue.backlog" | "failure-rate" | "node.lost" | "shard.quarantined" | "webhook.paused" | "store.down" | "connection.down" | "source.backlog")[];
            /**
             * @description Only for events that match all the labels given here: `queue`, `name`, `schedule`, `node`, `webhook`, `connection` or `tag`. Each is a pattern with `*`, or a list of which one pattern must match.
             * @default {}
             */
            readonly match?: {
                readonly queue?: string | readonly string[];
                readonly name?: string | readonly string[];
                readonly schedule?: string | readonly string[];
                readonly node?: string | readonly string[];
                readonly webhook?: string | readonly string[];
                readonly connection?: string | readonly string[];
                readonly tag?: string | readonly string[];
            };
            /** @default {} */
            readonly threshold?: {
                /**
                 * @description The number of events within `window` that opens an incident.
                 * @default 1
                 */
                readonly count?: number;
                /**
                 * @description The period for `count` and `rate`.
                 * @default 5m
                 */
                readonly window?: number | string;
                /** @description For `queue.backlog` and `source.backlog`: alert if more due jobs or messages than this are waiting. Defaults to 1000 unless `age` is given. */
                readonly depth?: number;
                /** @description For `queue.backlog`: alert if the oldest job has been due for longer than this. */
                readonly age?: number | string;
                /**
                 * @description For `failure-rate`: alert if at least this fraction of the jobs that finished within `window` failed.
                 * @default 0.5
                 */
                readonly rate?: number;
                /**
                 * @description For `failure-rate`: alert only if at least this many jobs finished within `window`.
                 * @default 10
                 */
                readonly minimum?: number;
            };
            /** @description Channels to notify. */
            readonly channels: readonly string[];
            /** @description Events of one kind with the same values of these labels form one incident. The default is `queue` and `name` for events of jobs, and otherwise the affected queue, schedule, node, webhook or connection. */
            readonly groupBy?: readonly ("queue" | "name" | "schedule" | "node" | "webhook" | "connection")[];
            /**
             * @description How long to collect events before the first notification.
             * @default 500ms
             */
            readonly group?: number | string;
            /**
             * @description Minimum time between notifications while an incident lasts. The notification of its end doesn't wait.
             * @default 15m
             */
            readonly throttle?: number | string;
            /**
             * @description Close an incident after this time without events. Some kinds, such as `node.lost`, check whether their cause remains instead; see docs/reference/alerts.md.
             * @default 1h
             */
            readonly resolveAfter?: number | string;
            /** @description Periods without notifications; see docs/reference/alerts.md. */
            readonly silence?: readonly {
                readonly from: string;
                readonly to: string;
                /** @default [] */
                readonly days?: readonly ("sun" | "mon" | "tue" | "wed" | "thu" | "fri" | "sat")[];
                /** @default UTC */
                readonly timezone?: string;
            }[];
        };
        readonly AlertChannel: {
            readonly name: string;
            /** @enum {string} */
            readonly type: "slack" | "pagerduty" | "email" | "webhook" | "alertmanager";
            /**
             * @description Entries from the configuration file can't be changed through the API.
             * @enum {string}
             */
            readonly source: "file" | "api";
            /** @description Null: the address is in a file or a variable. */
            readonly host: string | null;
            readonly hasSecret: boolean;
            readonly from?: string;
            readonly to?: readonly string[];
            readonly requireTls?: boolean;
            /** @description Why the latest delivery or test failed; null after a success. */
            readonly lastError: {
                readonly message: string;
                /** Format: date-time */
                readonly at: string;
                readonly jobId: string;
            } | null;
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
        };
        readonly AlertChannelRequest: {
            /** @enum {string} */
            readonly type: "slack" | "pagerduty" | "email" | "webhook" | "alertmanager";
            /** @description Omit to keep the current address. Separate several Alertmanager URLs with spaces. */
            readonly url?: string;
            /** @description The routing key, password, signing secret or token. Omit to keep the current one; null removes it. */
            readonly secret?: string | null;
            readonly from?: string;
            readonly to?: readonly string[];
            /** @description Send no mail without TLS. The default is true if there is a password. */
            readonly requireTls?: boolean;
        };
        readonly AlertPage: {
            readonly alerts: readonly components["schemas"]["Alert"][];
            /** @description Null on the last page. */
            readonly cursor: string | null;
        };
        readonly Alert: {
            readonly id: string;
            /** @enum {string} */
            readonly status: "firing" | "resolved";
            /** @enum {string} */
            readonly kind: "job.failed" | "sla.start" | "sla.finish" | "sla.cancel" | "schedule.missed" | "schedule.paused" | "schedule.failing" | "schedule.blocked" | "schedule.undeclared" | "queue.backlog" | "failure-rate" | "node.lost" | "shard.quarantined" | "webhook.paused" | "store.down" | "connection.down" | "source.backlog";
            /** @enum {string} */
            readonly severity: "critical" | "error" | "warning";
            readonly rule: string;
            readonly labels: {
                readonly [key: string]: string;
            };
            /** @description How many times the incident was opened. */
            readonly episode: number;
            /** @description Events since it was opened. */
            readonly count: number;
            /** @description The number of problems that are still unresolved. */
            readonly open: number;
            /** @description The latest unresolved problems. */
            readonly subjects: readonly string[];
            readonly first: {
                readonly subject: string;
                readonly message: string;
                /** Format: date-time */
                readonly at: string;
            } | null;
            readonly last: {
                readonly subject: string;
                readonly message: string;
                /** Format: date-time */
                readonly at: string;
            } | null;
            /** Format: date-time */
            readonly openedAt: string;
            readonly resolvedAt: string | null;
            readonly silence: {
                /** Format: date-time */
                readonly until: string;
                readonly note: string | null;
            } | null;
            readonly channels: {
                readonly [key: string]: {
                    readonly told: ("firing" | "resolved") | null;
                    /** Format: date-time */
                    readonly at: string;
                    /** @description The job that delivers the notification. */
                    readonly jobId: components["schemas"]["JobId"] | null;
                    /**
                     * @description The state of the latest notification.
                     * @enum {string}
                     */
                    readonly state: "sending" | "retrying" | "failed" | "delivered" | "silenced";
                    /** @description The delivery error, if any. */
                    readonly error: string | null;
                };
            };
        };
        readonly AlertCounts: {
            readonly raised: {
                readonly "job.failed"?: number;
                readonly "sla.start"?: number;
                readonly "sla.finish"?: number;
                readonly "sla.cancel"?: number;
                readonly "schedule.missed"?: number;
                readonly "schedule.paused"?: number;
                readonly "schedule.failing"?: number;
                readonly "schedule.blocked"?: number;
                readonly "schedule.undeclared"?: number;
                readonly "queue.backlog"?: number;
                readonly "failure-rate"?: number;
                readonly "node.lost"?: number;
                readonly "shard.quarantined"?: number;
                readonly "webhook.paused"?: number;
                readonly "store.down"?: number;
                readonly "connection.down"?: number;
                readonly "source.backlog"?: number;
            };
        };
        readonly AlertTestAnswer: {
            readonly channel: string;
            readonly delivered: boolean;
            readonly jobId: components["schemas"]["JobId"];
            readonly state: components["schemas"]["JobStateName"];
            readonly error: {
                readonly name: string;
                readonly message: string;
            } | null;
        };
        readonly AlertTest: {
            /** @description The channel's name. */
            readonly channel: string;
        };
        readonly AlertClose: {
            /** @description A note that explains why. */
            readonly note?: string | null;
        };
        readonly Webhooks: {
            readonly webhooks: readonly components["schemas"]["Webhook"][];
        };
        readonly Webhook: {
            readonly id: components["schemas"]["WebhookName"];
            readonly url: string;
            readonly description: string | null;
            readonly states: readonly components["schemas"]["JobStateName"][];
            readonly queues: readonly string[];
            readonly names: readonly string[];
            readonly tags: readonly string[];
            readonly progress: boolean;
            readonly batch: number;
            /** @description Where the secret is kept: `stored`, `env:NAME` or `file:NAME`. */
            readonly secret: string;
            /** @enum {string} */
            readonly status: "active" | "failing" | "paused";
            /** @description Why it is paused. */
            readonly why: string | null;
            /** @description The sequence number of the webhook's latest event. */
            readonly sequence: number;
            /** @description Events that have not been delivered yet. */
            readonly waiting: number;
            /** @description Events that were dropped because the backlog was too large, or a replay no longer found them. */
            readonly lost: number;
            /** Format: date-time */
            readonly createdAt: string;
            readonly deliveredAt: string | null;
            readonly failingSince: string | null;
            readonly nextTryAt: string | null;
            readonly lastError: {
                readonly message: string;
                /** Format: date-time */
                readonly at: string;
            } | null;
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
        };
        readonly WebhookName: string;
        readonly WebhookCreated: {
            readonly id: components["schemas"]["WebhookName"];
            readonly url: string;
            readonly description: string | null;
            readonly states: readonly components["schemas"]["JobStateName"][];
            readonly queues: readonly string[];
            readonly names: readonly string[];
            readonly tags: readonly string[];
            readonly progress: boolean;
            readonly batch: number;
            /** @description Where the secret is kept: `stored`, `env:NAME` or `file:NAME`. */
            readonly secret: string;
            /** @enum {string} */
            readonly status: "active" | "failing" | "paused";
            /** @description Why it is paused. */
            readonly why: string | null;
            /** @description The sequence number of the webhook's latest event. */
            readonly sequence: number;
            /** @description Events that have not been delivered yet. */
            readonly waiting: number;
            /** @description Events that were dropped because the backlog was too large, or a replay no longer found them. */
            readonly lost: number;
            /** Format: date-time */
            readonly createdAt: string;
            readonly deliveredAt: string | null;
            readonly failingSince: string | null;
            readonly nextTryAt: string | null;
            readonly lastError: {
                readonly message: string;
                /** Format: date-time */
                readonly at: string;
            } | null;
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
            /** @description The generated signing secret. It is only returned once. */
            readonly signingSecret: string | null;
        };
        readonly WebhookRequest: {
            readonly id: components["schemas"]["WebhookName"];
            /** @description An https URL, or an http URL on this machine. */
            readonly url: string;
            /** @default null */
            readonly description?: string | null;
            /**
             * @description Send an event when a job enters one of these states. Empty means all. `failed` also sends the cancellations by `sla.cancelAfter`.
             * @default []
             */
            readonly states?: readonly components["schemas"]["JobStateName"][];
            /**
             * @description Matches any of these. `*` is a wildcard: `billing*` also matches `billings`. Empty matches all.
             * @default []
             */
            readonly queues?: readonly string[];
            /**
             * @description Matches any of these. `*` is a wildcard: `billing*` also matches `billings`. Empty matches all.
             * @default []
             */
            readonly names?: readonly string[];
            /**
             * @description Matches any of these. `*` is a wildcard: `billing*` also matches `billings`. Empty matches all.
             * @default []
             */
            readonly tags?: readonly string[];
            /**
             * @description Whether to also send progress events.
             * @default false
             */
            readonly progress?: boolean;
            /**
             * @description The maximum number of events per request. Above 1, the body is a JSON array.
             * @default 1
             */
            readonly batch?: number;
            /** @description The signing secret. It is never returned. */
            readonly secret?: string;
            readonly secretEnv?: string;
            readonly secretFile?: string;
        };
        readonly WebhookSettings: {
            /** @description An https URL, or an http URL on this machine. */
            readonly url: string;
            /** @default null */
            readonly description?: string | null;
            /**
             * @description Send an event when a job enters one of these states. Empty means all. `failed` also sends the cancellations by `sla.cancelAfter`.
             * @default []
             */
            readonly states?: readonly components["schemas"]["JobStateName"][];
            /**
             * @description Matches any of these. `*` is a wildcard: `billing*` also matches `billings`. Empty matches all.
             * @default []
             */
            readonly queues?: readonly string[];
            /**
             * @description Matches any of these. `*` is a wildcard: `billing*` also matches `billings`. Empty matches all.
             * @default []
             */
            readonly names?: readonly string[];
            /**
             * @description Matches any of these. `*` is a wildcard: `billing*` also matches `billings`. Empty matches all.
             * @default []
             */
            readonly tags?: readonly string[];
            /**
             * @description Whether to also send progress events.
             * @default false
             */
            readonly progress?: boolean;
            /**
             * @description The maximum number of events per request. Above 1, the body is a JSON array.
             * @default 1
             */
            readonly batch?: number;
            /** @description The signing secret. It is never returned. */
            readonly secret?: string;
            readonly secretEnv?: string;
            readonly secretFile?: string;
        };
        readonly WebhookReplay: {
            readonly from: components["schemas"]["Instant"];
            /** @description Changes nothing, but returns the warning about skipped events. */
            readonly dryRun?: boolean;
        } | {
            readonly sequence: number;
            /** @description Changes nothing, but returns the warning about skipped events. */
            readonly dryRun?: boolean;
        };
        readonly WebhookTest: {
            readonly delivered: boolean;
            readonly error: string | null;
        };
        readonly JobHistory: {
            /** Format: date-time */
            readonly from: string;
            /** Format: date-time */
            readonly to: string;
            /** @description The interval between points, in ms. */
            readonly step: number;
            readonly total: components["schemas"]["JobStats"];
            /** @description Oldest first. The last interval is still in progress. */
            readonly points: readonly components["schemas"]["HistoryPoint"][];
            /** @description With `by`: busiest first, 500 names at most. */
            readonly groups: readonly components["schemas"]["HistoryGroup"][];
        };
        readonly JobStats: {
            readonly completed: number;
            /** @description Jobs that failed with no retries left. */
            readonly failed: number;
            readonly cancelled: number;
            /** @description Attempts and steps that failed or were lost, and are retried. */
            readonly retried: number;
            /** @description Time from due to started; null if nothing started. */
            readonly lag: components["schemas"]["Durations"] | null;
            /** @description The handler's own run time, in attempts that returned, threw or timed out. */
            readonly runTime: components["schemas"]["Durations"] | null;
        };
        /** @description Durations of `count` attempts, in ms. Percentiles are estimates. */
        readonly Durations: {
            readonly count: number;
            readonly mean: number;
            readonly p50: number;
            readonly p95: number;
            readonly p99: number;
            readonly max: number;
        };
        readonly HistoryPoint: {
            /**
             * Format: date-time
             * @description The start of the interval.
             */
            readonly at: string;
            readonly completed: number;
            /** @description Jobs that failed with no retries left. */
            readonly failed: number;
            readonly cancelled: number;
            /** @description Attempts and steps that failed or were lost, and are retried. */
            readonly retried: number;
            /** @description Time from due to started; null if nothing started. */
            readonly lag: components["schemas"]["Durations"] | null;
            /** @description The handler's own run time, in attempts that returned, threw or timed out. */
            readonly runTime: components["schemas"]["Durations"] | null;
        };
        readonly HistoryGroup: {
            /** @description The handler or queue; null for all others combined. */
            readonly key: string | null;
            readonly total: components["schemas"]["JobStats"];
            /** @description One value per point. */
            readonly completed: readonly number[];
            /** @description One value per point. */
            readonly failed: readonly number[];
            /** @description The latest run times and those before; absent if too few points have attempts. */
            readonly runTimeChange?: components["schemas"]["RunTimeChange"];
        };
        readonly RunTimeChange: {
            /**
             * Format: date-time
             * @description When the median last changed; if it hasn't, about halfway.
             */
            readonly since: string;
            readonly recent: components["schemas"]["Durations"];
            readonly before: components["schemas"]["Durations"];
            /** @description The median has grown by half or more, and by at least 5 ms. */
            readonly slower: boolean;
        };
        readonly Backlogs: {
            readonly queues: readonly components["schemas"]["Backlog"][];
        };
        readonly Backlog: {
            readonly queue: string;
            /** @enum {string} */
            readonly trend: "stalled" | "growing" | "steady" | "paused" | "unknown" | "shrinking" | "keeping-up";
            /**
             * Format: date-time
             * @description Present if only a cooldown pauses the queue.
             */
            readonly cooldownUntil?: string;
            /** @description Jobs whose time has come, and that have not started. */
            readonly due: number;
            /** @description Not all were counted: `due` and the estimates are lower bounds. */
            readonly partial: boolean;
            /** @description How long the oldest of them has been due. */
            readonly oldestAgeMs: number | null;
            /** @description Null if unknown. */
            readonly perMinute: {
                /** Format: date-time */
                readonly since: string;
                /** @description Jobs that became due, also for a retry or after a wait. */
                readonly arrived: number;
                /** @description Due or running jobs that ended, or went into a backoff or wait. */
                readonly departed: number;
                readonly completed: number;
            } | null;
            /** @description When the backlog will be gone at these rates. */
            readonly goneInMs: number | null;
            /** @description If it lacks slots: how many times the present ones would end it in the time `within`. */
            readonly capacityFactor: number | null;
            /** @description The same as a number of remote workers. */
            readonly workersNeeded: number | null;
            /** @description What to expect and to do, for people. */
            readonly outlook: string;
        };
        readonly JobFileRead: {
            readonly columns: readonly {
                readonly column: string;
                readonly field: string;
                readonly type: string;
                /** @description The value read from the column's first non-empty cell. */
                readonly first?: unknown;
            }[];
            /** @description The valid jobs, in the format of `POST /jobs`. */
            readonly jobs: readonly {
                readonly line: number;
                readonly job: {
                    readonly [key: string]: unknown;
                };
                /** @description Stands for the row in `POST /jobs/preview`, whatever the other rows are. */
                readonly rowKey?: string;
                /** @description A key for building the job's id. It is unique in the file and does not depend on the line number, but changes with the type of a column. */
                readonly digest: string;
            }[];
            readonly errors: readonly {
                readonly line: number;
                readonly why: string;
            }[];
            readonly warnings: readonly string[];
            /** @description The workbook's non-empty sheets. */
            readonly sheets?: readonly string[];
        };
        readonly JobFile: {
            /** @description The file's bytes, at most 4 MiB, in base64. */
            readonly content: string;
            /** @description The handler for all rows. */
            readonly name?: string;
            /** @description The sheet to read, if the workbook has several. */
            readonly sheet?: string;
            /** @description The time zone for times that have none. */
            readonly timezone?: string;
            /** @enum {string} */
            readonly decimal?: "." | ",";
            /** @description Columns to always treat as text. */
            readonly texts?: readonly string[];
            /** @description Maps column titles to job fields; `-` skips a column. */
            readonly fields?: {
                readonly [key: string]: string;
            };
            /**
             * @description Exported jobs that have started are left out, or repeat their finished steps. Without this field, a file that has one is refused.
             * @enum {string}
             */
            readonly started?: "skip" | "restart";
        };
        readonly CalendarFileRead: {
            readonly dates: readonly string[];
            /** @description With `preview`: all events of an .ics file. */
            readonly events?: readonly {
                readonly start: string;
                readonly summary: string;
                readonly categories: readonly string[];
                readonly location: string;
                readonly description: string;
                readonly chosen: boolean;
            }[];
            /** @description With `preview`: why there are no dates. */
            readonly problem?: string;
        };
        readonly CalendarFile: {
            /** @description The file's bytes, at most 4 MiB, in base64. */
            readonly content: string;
            /** @description Ends in .ics, .json, .csv or .txt. */
            readonly fileName: string;
            /** @description Only events that contain one of the given texts in each listed field. Matching is by whole words and ignores case; * matches the rest of a word, and "" an empty field. */
            readonly include?: {
                readonly summary?: readonly string[];
                readonly category?: readonly string[];
                readonly location?: readonly string[];
                readonly description?: readonly string[];
            };
            /** @description Skip events that contain any of these texts. */
            readonly exclude?: {
                readonly summary?: readonly string[];
                readonly category?: readonly string[];
                readonly location?: readonly string[];
                readonly description?: readonly string[];
            };
            /** @description If true and the selected events give no dates, return `problem` and the events instead of 400. */
            readonly preview?: boolean;
        };
        readonly Health: {
            readonly status: string;
            readonly node: string;
        };
        readonly Readiness: {
            readonly ready: boolean;
            readonly reasons: readonly string[];
        };
        readonly Handlers: {
            readonly node: string;
            readonly handlers: readonly {
                readonly name: string;
                /** @enum {string} */
                readonly kind: "builtin" | "module";
                /** @enum {string} */
                readonly isolation: "inline" | "worker";
                readonly idleTimeout?: number;
                readonly timeout: number | null;
                readonly file: string | null;
                /** @description The queue that it declares for its jobs */
                readonly queue?: string;
                /** @description Warnings about settings in the handler's file that may be mistakes */
                readonly warnings?: readonly string[];
            }[];
            readonly problems: readonly {
                readonly file: string;
                readonly problem: string;
                /** @description The handler from this file that keeps running its last working version */
                readonly handler: string | null;
                /** @description The handlers that were found in the file */
                readonly names: readonly string[];
            }[];
            /** @description Files that are still loading */
            readonly loading: readonly string[];
            /** @description Of the last 24 hours, from all nodes and workers, the latest first */
            readonly replayWarnings?: readonly {
                readonly handler: string;
                readonly queue: string;
                readonly text: string;
                /** @description The job that logged it last */
                readonly jobId: string;
                /** Format: date-time */
                readonly lastSeenAt: string;
            }[];
        };
        readonly Cluster: {
            readonly nodes: readonly {
                readonly id: string;
                /** @enum {string} */
                readonly state: "alive" | "suspect" | "dead" | "left" | "draining";
                /** @description Why a process that is still running takes no part; its state is `left` then */
                readonly excluded?: {
                    readonly reason: string;
                    readonly message: string;
                };
                readonly roles: readonly string[];
                readonly http: string | null;
                readonly peer: string | null;
                readonly load: {
                    readonly running: number;
                    readonly slots: number;
                };
                readonly shards: number;
                readonly version: string;
            }[];
            readonly shards: readonly {
                readonly shard: number;
                readonly owner: string | null;
                readonly epoch: number;
            }[];
        };
        readonly Drain: {
            readonly id: string;
            readonly state: string;
        };
        readonly Limits: {
            /** @description Of a payload or a result, as JSON: `limits.valueKiB`. */
            readonly valueBytesMax: number;
        };
        readonly WorkAnswer: {
            readonly attempts: readonly {
                readonly token: string;
                readonly jobId: string;
                readonly name: string;
                readonly queue: string;
                /** @description JSON text. */
                readonly payload: string;
                /**
                 * @description The payload is a list of items. Without this, a handler that declares `collect` gets it as the one item of a list.
                 * @constant
                 */
                readonly isList?: true;
                readonly attempt: number;
                readonly maxAttempts?: number;
                readonly idempotencyKey: string;
                readonly fence: number;
                readonly scheduledForMs: number;
                readonly timeoutMs?: number;
                readonly idleTimeoutMs?: number;
                readonly cancelInMs?: number;
                /** @constant */
                readonly mayRestartTimeout?: true;
                /** @description JSON text. */
                readonly checkpoint?: string;
                /** @constant */
                readonly checkpointFinal?: true;
                /** @description JSON text. */
                readonly checkpointNote?: string;
                readonly revision?: number;
                readonly valueBytesMax?: number;
                readonly steps?: readonly {
                    readonly name: string;
                    readonly turn: number;
                    /** @description JSON text. */
                    readonly result: string;
                    readonly submitted?: readonly {
                        /** @description JSON text. */
                        readonly request: string;
                        /** @description JSON text. */
                        readonly payload: string;
                        readonly step?: readonly (string | number)[];
                        readonly number?: number;
                        /** @constant */
                        readonly restored: true;
                    }[];
                    readonly submitOrder?: readonly (number | readonly (string | number)[])[];
                    readonly inner?: readonly (readonly (string | number)[])[];
                    /** @description JSON text. */
                    readonly status?: string;
                    /** @constant */
                    readonly nested?: true;
                    readonly try?: number;
                    readonly emitted?: number;
                    readonly error?: components["schemas"]["ErrorReport"];
                    /** @constant */
                    readonly retryable?: true;
                    readonly backoffMs?: number;
                    /** @constant */
                    readonly again?: true;
                }[];
                readonly begun?: readonly {
                    readonly name: string;
                    readonly turn: number;
                }[];
                readonly stepKeys?: readonly {
                    readonly name: string;
                    readonly turn: number;
                    readonly idempotencyKey: string;
                }[];
                readonly otherStepsKey?: string;
                /**
                 * @description Every node accepts `submitOrder` in `step` reports.
                 * @constant
                 */
                readonly takesSubmitOrder?: true;
                /** @constant */
                readonly restoresStatus?: true;
                readonly initialStatus?: string;
                /** @description Ignore it: it only tests the link. */
                readonly padding?: string;
                readonly waits?: {
                    readonly ended: readonly {
                        readonly id: string;
                        readonly check?: string;
                        readonly payloadCheck?: string;
                        /** @description JSON text. */
                        readonly result?: string;
                        readonly error?: components["schemas"]["ErrorReport"];
                        readonly signalKey?: string;
                        /** @constant */
                        readonly byKey?: true;
                        readonly position: number;
                    }[];
                    readonly open: readonly {
                        readonly id: string;
                        readonly check?: string;
                        readonly payloadCheck?: string;
                    }[];
                    readonly resumeAt?: number;
                    readonly emptyBelow?: number;
                    readonly notBegun?: readonly string[];
                    readonly cursors?: readonly {
                        readonly name: string;
                        readonly turn: number;
                        /** @description JSON text. */
                        readonly value: string;
                    }[];
                    readonly accepted?: readonly string[];
                    /** @constant */
                    readonly isLoose?: true;
                    readonly lost?: readonly string[];
                    readonly signals: number;
                };
                /** @description The worker may keep the history, and name it so in Kept-Histories. */
                readonly keepAs?: string;
                /** @description So many items of that kept history come before `steps` and `waits.ended`. */
                readonly kept?: {
                    readonly id: string;
                    readonly steps: number;
                    readonly ended: number;
                };
                /** @description JSON text. */
                readonly parents?: string;
                readonly run?: number;
                readonly traceparent?: string;
                readonly traceContext?: {
                    readonly [key: string]: string;
                };
                readonly metadata?: {
                    readonly [key: string]: string;
                };
                readonly tags?: readonly string[];
                readonly createdAtMs?: number;
                readonly concurrencyKey?: string;
            }[];
            readonly verdicts: readonly {
                /** @enum {string} */
                readonly verdict: "ok" | "retry" | "stale" | "refused";
                readonly message?: string;
                readonly id?: string;
                readonly retryable?: boolean;
                readonly recoveredAttempts?: number;
                /** @enum {string} */
                readonly state?: "scheduled" | "pending" | "running" | "retrying" | "completed" | "failed" | "cancelled";
                readonly held?: boolean;
                readonly error?: {
                    readonly name: string;
                    readonly message: string;
                };
                readonly begun?: boolean;
                readonly ended?: readonly {
                    readonly id: string;
                    readonly check?: string;
                    readonly payloadCheck?: string;
                    /** @description JSON text. */
                    readonly result?: string;
                    readonly error?: components["schemas"]["ErrorReport"];
                    readonly signalKey?: string;
                    /** @constant */
                    readonly byKey?: true;
                }[];
                readonly signals?: number;
                readonly askInMs?: number;
                readonly outcomes?: readonly {
                    readonly index: number;
                    readonly jobId: string;
                    /** @enum {string} */
                    readonly state: "completed" | "failed" | "cancelled";
                    /** @description JSON text. */
                    readonly result?: string;
                    readonly error?: components["schemas"]["ErrorReport"];
                }[];
            }[];
            readonly stop: readonly {
                readonly token: string;
                /** @enum {string} */
                readonly reason: "cancelled" | "timeout" | "stale";
                /** @constant */
                readonly deadline?: true;
            }[];
            readonly heartbeatMs: number;
            /** @description The wait that polls should ask for. */
            readonly pollWaitMs: number;
            /** @description The node's process, for Slow-Request. Only for polls and reports in a cluster. */
            readonly instance?: string;
            readonly waitedMs: number;
            /** @description The digest that the worker may send in place of its declaration. */
            readonly declaration?: string;
        };
        readonly WorkRequest: {
            readonly worker: components["schemas"]["WorkerDeclaration"] | components["schemas"]["KnownWorker"];
            readonly poll?: {
                readonly number: number;
                readonly free: number;
                readonly waitMs?: number;
            };
            readonly heartbeat?: {
                readonly held: readonly string[];
                readonly finishedPoll: number;
                /** @enum {string} */
                readonly state?: "stopping" | "stopped";
            };
            readonly reports?: readonly components["schemas"]["WorkerReport"][];
        };
        readonly WorkerDeclaration: {
            readonly id: string;
            readonly handlers: readonly {
                readonly name: string;
                /** @description Queue to run the job in. Defaults to the queue that its handler declares, the API key's queue, or `default`. */
                readonly queue?: string;
                /** @description Priority; 9 runs first. */
                readonly priority?: number;
                readonly retry?: components["schemas"]["RetryRequest"];
                /** @description Timeout per attempt. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 604800000 ms. */
                readonly timeout?: number | string;
                /** @description End an attempt that has stored no step, checkpoint, cursor or progress for this long. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 604800000 ms. */
                readonly idleTimeout?: number | string;
                /** @description Cancel the job if it has not started by then: a time, or a duration from when it is due. Once started, it is retried as usual. */
                readonly expires?: number | string;
                /** @description Deadlines for the job to start, finish (in any state) and succeed, measured from when it is due. A missed deadline is recorded immediately and raises an alert. Only `cancelAfter` stops the job. */
                readonly sla?: {
                    /** @description Alert if the job has not started this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                    readonly startWithin?: number | string;
                    /** @description Alert if the job has not finished this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                    readonly finishWithin?: number | string;
                    /** @description Alert if the job has not succeeded this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                    readonly succeedWithin?: number | string;
                    /** @description Cancel the job if it has not ended this long after it is due. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
                    readonly cancelAfter?: number | string;
                };
                /**
                 * @description Whether to run the job again if an attempt is lost in a crash.
                 * @enum {string}
                 */
                readonly delivery?: "at-least-once" | "at-most-once";
                /** @description A tag. */
                readonly tags?: readonly string[];
                readonly retention?: {
                    /** @description How long to keep the job after it completes. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                    readonly completed?: number | string;
                    /** @description How long to keep the job after it fails or is cancelled. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                    readonly failed?: number | string;
                };
                /** @description Key for the queue's per-key limits, such as a tenant id. */
                readonly concurrencyKey?: string;
                /** @description Your own values, such as a request id. Jobs that this one submits inherit them. */
                readonly metadata?: {
                    readonly [key: string]: string;
                };
                /** @description Fail the job if its handler postpones it more often than this. Defaults to no limit. */
                readonly maxPostponements?: number;
                readonly collect?: {
                    readonly key?: never;
                    /** @description The list is due this long after its first item. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                    readonly wait: number | string;
                    /** @description A list with so many items is due at once. Defaults to 1000. */
                    readonly size?: number;
                    /** @description Refuses items without a `collect.key`, which would all share one list. */
                    readonly requireKey?: boolean;
                };
                /** @description The time to clean up after a stop order. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 3600000 ms. */
                readonly grace?: number | string;
                /** @description The handler that gets a job when a job of this one fails for good, or misses its deadline. */
                readonly onFailure?: string;
                readonly schedule?: unknown;
            }[];
            readonly queues?: readonly string[];
            /** @description True: it also takes the jobs of its `queues` that have other names. */
            readonly fallback?: boolean;
            readonly leaseMs?: number;
            readonly concurrency?: number;
            readonly name?: string;
            readonly host?: string;
            readonly sdk?: string;
            readonly pid?: number;
        };
        readonly KnownWorker: {
            readonly id: string;
            /** @description From the latest answer. */
            readonly declaration: string;
        };
        readonly WorkerReport: {
            readonly token: string;
            /** @constant */
            readonly kind: "progress";
            readonly seq?: number;
            readonly percent: number;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "check";
            readonly seq?: number;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "status";
            readonly seq?: number;
            readonly value: string;
            readonly beforeError?: "" | string;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "begun";
            readonly seq?: number;
            readonly steps: readonly components["schemas"]["WorkerBegunStep"][];
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "cooldown";
            readonly seq?: number;
            readonly delayMs?: number;
            readonly untilMs?: number;
            /** @enum {string} */
            readonly pause: "queue" | "key";
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "log";
            readonly seq?: number;
            readonly lines: readonly string[];
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "checkpoint";
            readonly seq?: number;
            readonly value: string;
            /** @constant */
            readonly final?: true;
            readonly note?: string;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "step";
            readonly seq?: number;
            readonly name: string;
            readonly turn: number;
            readonly result: string;
            readonly submitted?: readonly components["schemas"]["WorkerCall"][];
            readonly submitOrder?: readonly (number | readonly [
                string,
                number,
                number
            ])[];
            readonly inner?: readonly (readonly [
                string,
                number
            ])[];
            readonly after?: string;
            readonly outer?: readonly [
                string,
                number
            ];
            /** @constant */
            readonly afterError?: true;
            readonly status?: string;
            readonly nested?: boolean;
            readonly position?: number;
            readonly try?: number;
            readonly emitted?: number;
            readonly error?: components["schemas"]["WorkerError"];
            readonly retryable?: boolean;
            readonly backoffMs?: number;
            readonly runMs?: number;
            readonly agoMs?: number;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "undo";
            readonly seq?: number;
            readonly name: string;
            readonly turn: number;
            readonly try?: number;
            /** @constant */
            readonly dropped?: true;
            readonly request: string;
            readonly payload: string;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "cursor";
            readonly seq?: number;
            readonly name: string;
            readonly turn: number;
            readonly value: string;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "emit";
            readonly seq?: number;
            readonly first: number;
            readonly entries: readonly components["schemas"]["WorkerEmitEntry"][];
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "wait";
            readonly seq?: number;
            readonly known: number;
            readonly begin: readonly components["schemas"]["WorkerWait"][];
            readonly awaited: readonly string[];
            readonly revision?: number;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "items";
            readonly seq?: number;
            readonly name: string;
            readonly turn: number;
            readonly request: string;
            readonly page: number;
            readonly payloads: readonly string[];
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "outcomes";
            readonly seq?: number;
            readonly batch: string;
            readonly page: number;
            readonly after: number;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "waiting";
            readonly seq?: number;
            readonly known: number;
            readonly begin: readonly components["schemas"]["WorkerWait"][];
            readonly awaited: readonly string[];
            readonly revision?: number;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "submit";
            readonly seq?: number;
            readonly call: components["schemas"]["WorkerCall"];
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "completed";
            readonly seq?: number;
            readonly result?: string;
            readonly submitted?: readonly components["schemas"]["WorkerCall"][];
            readonly unread?: readonly {
                readonly name: string;
                readonly body: string;
                readonly signalKey?: string;
                /** @constant */
                readonly byKey?: true;
            }[];
            readonly runMs?: number;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "continued";
            readonly seq?: number;
            readonly payload: string;
            readonly submitted?: readonly components["schemas"]["WorkerCall"][];
            readonly unread?: readonly {
                readonly name: string;
                readonly body: string;
                readonly signalKey?: string;
                /** @constant */
                readonly byKey?: true;
            }[];
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "failed";
            readonly seq?: number;
            readonly error: components["schemas"]["WorkerError"];
            readonly retryable?: boolean;
            readonly retryAfterMs?: number;
            readonly rerun?: readonly (readonly [
                string,
                number,
                number
            ] | string)[];
            readonly runMs?: number;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "postponed";
            readonly seq?: number;
            readonly delayMs?: number;
            readonly untilMs?: number;
            readonly rerun?: readonly (readonly [
                string,
                number,
                number
            ] | string)[];
            /** @enum {string} */
            readonly pause?: "queue" | "key";
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "timeout";
            readonly seq?: number;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "cancelled";
            readonly seq?: number;
        } | {
            readonly token: string;
            /** @constant */
            readonly kind: "interrupted";
            readonly seq?: number;
            readonly begun?: boolean;
        };
        readonly WorkerBegunStep: {
            readonly name: string;
            readonly turn: number;
            readonly try?: number;
            readonly after?: string;
            readonly outer?: readonly [
                string,
                number
            ];
            /** @constant */
            readonly afterError?: true;
            readonly runMs: number;
            readonly agoMs?: number;
            readonly error?: {
                readonly name: string;
                readonly message: string;
            };
        };
        readonly WorkerCall: {
            readonly request: string;
            readonly payload: string;
            readonly step?: readonly [
                string,
                number,
                number
            ];
            readonly number?: number;
            readonly restored?: boolean;
        };
        readonly WorkerError: {
            readonly name: string;
            readonly message: string;
            readonly stack?: string;
            readonly code?: string | number;
            readonly details?: {
                readonly [key: string]: string | number | boolean;
            };
            readonly bases?: readonly string[];
            readonly cause?: components["schemas"]["WorkerError"];
            readonly errors?: readonly components["schemas"]["WorkerError"][];
        };
        readonly WorkerEmitEntry: {
            readonly name: string;
            readonly turn: number;
            readonly value?: string;
            /** @constant */
            readonly discard?: true;
        };
        readonly WorkerWait: {
            /** @constant */
            readonly kind: "sleep";
            readonly name: string;
            readonly turn: number;
            readonly check?: string;
            readonly after?: string;
            readonly stepsSince?: number;
            readonly delayMs?: number;
            readonly untilMs?: number;
        } | {
            /** @constant */
            readonly kind: "signal";
            readonly name: string;
            readonly turn: number;
            readonly check?: string;
            readonly after?: string;
            readonly stepsSince?: number;
            readonly delayMs?: number;
            readonly untilMs?: number;
            readonly signal: string;
        } | {
            /** @constant */
            readonly kind: "call";
            readonly name: string;
            readonly turn: number;
            readonly check?: string;
            readonly after?: string;
            readonly stepsSince?: number;
            readonly request: string;
            readonly payload: string;
            readonly detached?: boolean;
            readonly undo?: string;
        } | {
            /** @constant */
            readonly kind: "each";
            readonly name: string;
            readonly turn: number;
            readonly check?: string;
            readonly after?: string;
            readonly stepsSince?: number;
            readonly request: string;
            readonly payload: string;
            readonly total: number;
            readonly concurrency: number;
            readonly maxFailures?: number;
        };
        readonly WorkerList: {
            readonly workers: readonly components["schemas"]["Worker"][];
            /** @description Due jobs that neither a worker nor a node handles. */
            readonly unserved: readonly {
                readonly name: string;
                readonly queue: string;
                readonly waiting: number;
            }[];
            /** @description Present if `unserved` may be incomplete: more pairs of name and queue than this have waiting jobs. */
            readonly unservedLimit?: number;
            /** @description Nodes that didn't answer: the jobs that they supervise are missing. */
            readonly unreachable: readonly string[];
        };
        readonly Worker: {
            readonly id: string;
            readonly name: string | null;
            readonly host: string | null;
            readonly pid: number | null;
            readonly sdk: string | null;
            /** @enum {string} */
            readonly state: "working" | "stopping";
            /** @description It gets no new jobs. */
            readonly paused: boolean;
            /** @description The name of its key. */
            readonly key: string;
            /** @description Null: all that its key allows. */
            readonly queues: readonly string[] | null;
            /** @description True: it takes jobs of any name. */
            readonly fallback?: boolean;
            readonly concurrency: number | null;
            readonly leaseMs: number;
            readonly handlers: readonly {
                readonly name: string;
                readonly queue?: string;
                /** @description As in a job, with durations in ms. */
                readonly retry?: unknown;
                readonly timeoutMs?: number;
                readonly idleTimeoutMs?: number;
                readonly graceMs?: number;
                /** @description The other options that it declares for its jobs. */
                readonly options?: {
                    readonly [key: string]: unknown;
                };
                readonly schedule?: unknown;
            }[];
            /** Format: date-time */
            readonly connectedAt: string;
            /** Format: date-time */
            readonly lastSeenAt: string;
            readonly running: number;
            /** @description The 100 that have run longest. */
            readonly jobs: readonly {
                readonly id: string;
                readonly name: string;
                readonly queue: string;
                readonly attempt: number;
                /** Format: date-time */
                readonly startedAt: string;
            }[];
            /** @description Its attempts that have ended in the last 10 minutes. */
            readonly recent: {
                readonly attempts: number;
                /** @description Those that threw, timed out or were lost. */
                readonly failed: number;
                /** @description At least 5 have failed, and their share is at least a tenth, and three times that of the other workers or 40 points above it. */
                readonly failing: boolean;
                readonly lastFailedJobId: string | null;
            };
            /** @description The handlers whose jobs it keeps failing while other workers don't: it gets few of them until one succeeds. Absent if there are none. */
            readonly probation?: readonly string[];
        };
        readonly Pauses: {
            readonly pauses: readonly components["schemas"]["Pause"][];
            /** @description How many cooldowns there are beyond the first 200. */
            readonly unlisted?: number;
            readonly warnings?: readonly string[];
        };
        readonly Pause: {
            /**
             * @description `queues`: all, or all of `namespace`.
             * @enum {string}
             */
            readonly kind: "queues" | "queue" | "handler" | "tenant" | "worker";
            /** @description The queue, handler, concurrency key or worker's id; null for `queues`. */
            readonly name: string | null;
            /** @description The namespace to which the pause is limited, or to which the worker belongs. */
            readonly namespace: string | null;
            /** @description Null for `queue` and `queues` without an end. */
            readonly since: string | null;
            /**
             * Format: date-time
             * @description Absent: it lasts until it is resumed.
             */
            readonly until?: string;
            /** @description Present: it is a cooldown, which resuming doesn't end. */
            readonly cooldown?: {
                readonly queue: string;
                /** @description The job that set its end; null: a request. */
                readonly job: string | null;
                /** @description How often jobs have asked for it, from `since` on. */
                readonly count: number;
            };
            /** @description Present while the paused worker is connected. */
            readonly worker?: {
                readonly name: string | null;
                readonly host: string | null;
            };
        };
        readonly CooldownRequest: {
            /** @description How long it lasts from now; 0 ends it. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 86400000 ms. */
            readonly for: number | string;
            /** @description Only for this concurrency key. */
            readonly key?: string;
            /** @description Your name for a separate cooldown while you remove jobs. Meanwhile, a submission whose id or unique key is taken gets a 503. */
            readonly hold?: string;
        };
        readonly HandlerPauseRequest: {
            readonly name: string;
            /** @description Only in the queue NAME and all queues NAME.*. Default: all queues of the API key. */
            readonly namespace?: string;
        };
        readonly TenantPauseRequest: {
            /** @description The concurrency key. */
            readonly name: string;
            /** @description Only in the queue NAME and all queues NAME.*. Default: all queues of the API key. */
            readonly namespace?: string;
        };
        readonly WorkerPauseRequest: {
            /** @description The worker's id, or at least its first 8 characters. */
            readonly id: string;
        };
        readonly Tenants: {
            /** @description The namespace whose jobs the limits count; null: all queues. */
            readonly namespace: string | null;
            /** @description The limit in force; null: none. */
            readonly concurrency: number | null;
            readonly rate: {
                readonly limit: number;
                /** @description A named interval, or a number of milliseconds. */
                readonly per: ("second" | "minute" | "hour" | "day") | number;
                /** @description How many jobs may start at once after idle time; absent unless it was set. */
                readonly burst?: number;
            } | null;
            readonly limitsFrom: components["schemas"]["TenantLimitSources"];
            /** @description The limits over all queues, or over a wider namespace, which apply as well. Absent if there are none, and in the items of a list. */
            readonly wider?: readonly components["schemas"]["WiderTenantLimits"][];
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
            /** @description The API key's namespaces in which limits for tenants are set. */
            readonly namespaces: readonly string[];
            /** @description Those with limits of their own, the oldest first. */
            readonly tenants: readonly components["schemas"]["Tenant"][];
            /** @description Null on the last page. */
            readonly cursor: string | null;
        };
        /** @description Where each limit was set: for this `tenant`, as the `default` by `PUT /tenants`, or in the `configuration`; null: nowhere. */
        readonly TenantLimitSources: {
            readonly concurrency: ("tenant" | "default" | "configuration") | null;
            readonly rate: ("tenant" | "default" | "configuration") | null;
        };
        readonly WiderTenantLimits: {
            /** @description The namespace whose jobs the limits count; null: all queues. */
            readonly namespace: string | null;
            /** @description The limit in force; null: none. */
            readonly concurrency: number | null;
            readonly rate: {
                readonly limit: number;
                /** @description A named interval, or a number of milliseconds. */
                readonly per: ("second" | "minute" | "hour" | "day") | number;
                /** @description How many jobs may start at once after idle time; absent unless it was set. */
                readonly burst?: number;
            } | null;
        };
        readonly Tenant: {
            /** @description The `concurrencyKey` of its jobs. */
            readonly key: string;
            /** @description The namespace whose jobs the limits count; null: all queues. */
            readonly namespace: string | null;
            /** @description The limit in force; null: none. */
            readonly concurrency: number | null;
            readonly rate: {
                readonly limit: number;
                /** @description A named interval, or a number of milliseconds. */
                readonly per: ("second" | "minute" | "hour" | "day") | number;
                /** @description How many jobs may start at once after idle time; absent unless it was set. */
                readonly burst?: number;
            } | null;
            readonly limitsFrom: components["schemas"]["TenantLimitSources"];
            /** @description The limits over all queues, or over a wider namespace, which apply as well. Absent if there are none, and in the items of a list. */
            readonly wider?: readonly components["schemas"]["WiderTenantLimits"][];
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
            readonly inUse: {
                /** @description Its running jobs in these queues, on all nodes. */
                readonly running: number;
            };
        };
        readonly TenantDefaults: {
            /** @description The namespace whose jobs the limits count; null: all queues. */
            readonly namespace: string | null;
            /** @description The limit in force; null: none. */
            readonly concurrency: number | null;
            readonly rate: {
                readonly limit: number;
                /** @description A named interval, or a number of milliseconds. */
                readonly per: ("second" | "minute" | "hour" | "day") | number;
                /** @description How many jobs may start at once after idle time; absent unless it was set. */
                readonly burst?: number;
            } | null;
            readonly limitsFrom: components["schemas"]["TenantLimitSources"];
            /** @description The limits over all queues, or over a wider namespace, which apply as well. Absent if there are none, and in the items of a list. */
            readonly wider?: readonly components["schemas"]["WiderTenantLimits"][];
            /** @description Warnings about settings that may not behave as you expect. */
            readonly warnings?: readonly string[];
        };
        readonly TenantUpdate: {
            /** @description How many jobs of a tenant may run at once; "none" for no limit, or null for the default. */
            readonly concurrency?: (number | "none") | null;
            /** @description How fast the jobs of a tenant may start; "none" for no limit, or null for the default. */
            readonly rate?: ({
                /** @description The maximum number of job starts in any interval of this length. */
                readonly limit: number;
                readonly per: ("second" | "minute" | "hour" | "day") | (number | string) | string;
                /** @description How many jobs may start at once after idle time, from 1 to `limit`; 1 spaces all starts evenly. If omitted: 10, or `limit` if that is less, and more at high rates. */
                readonly burst?: number;
            } | "none") | null;
        };
        readonly ReplayPage: {
            readonly attempts: readonly {
                readonly token: string;
                readonly jobId: string;
                readonly name: string;
                readonly queue: string;
                /** @description JSON text. */
                readonly payload: string;
                /**
                 * @description The payload is a list of items. Without this, a handler that declares `collect` gets it as the one item of a list.
                 * @constant
                 */
                readonly isList?: true;
                readonly attempt: number;
                readonly maxAttempts?: number;
                readonly idempotencyKey: string;
                readonly fence: number;
                readonly scheduledForMs: number;
                readonly timeoutMs?: number;
                readonly idleTimeoutMs?: number;
                readonly cancelInMs?: number;
                /** @constant */
                readonly mayRestartTimeout?: true;
                /** @description JSON text. */
                readonly checkpoint?: string;
                /** @constant */
                readonly checkpointFinal?: true;
                /** @description JSON text. */
                readonly checkpointNote?: string;
                readonly revision?: number;
                readonly valueBytesMax?: number;
                readonly steps?: readonly {
                    readonly name: string;
                    readonly turn: number;
                    /** @description JSON text. */
                    readonly result: string;
                    readonly submitted?: readonly {
                        /** @description JSON text. */
                        readonly request: string;
                        /** @description JSON text. */
                        readonly payload: string;
                        readonly step?: readonly (string | number)[];
                        readonly number?: number;
                        /** @constant */
                        readonly restored: true;
                    }[];
                    readonly submitOrder?: readonly (number | readonly (string | number)[])[];
                    readonly inner?: readonly (readonly (string | number)[])[];
                    /** @description JSON text. */
                    readonly status?: string;
                    /** @constant */
                    readonly nested?: true;
                    readonly try?: number;
                    readonly emitted?: number;
                    readonly error?: components["schemas"]["ErrorReport"];
                    /** @constant */
                    readonly retryable?: true;
                    readonly backoffMs?: number;
                    /** @constant */
                    readonly again?: true;
                }[];
                readonly begun?: readonly {
                    readonly name: string;
                    readonly turn: number;
                }[];
                readonly stepKeys?: readonly {
                    readonly name: string;
                    readonly turn: number;
                    readonly idempotencyKey: string;
                }[];
                readonly otherStepsKey?: string;
                /**
                 * @description Every node accepts `submitOrder` in `step` reports.
                 * @constant
                 */
                readonly takesSubmitOrder?: true;
                /** @constant */
                readonly restoresStatus?: true;
                readonly initialStatus?: string;
                /** @description Ignore it: it only tests the link. */
                readonly padding?: string;
                readonly waits?: {
                    readonly ended: readonly {
                        readonly id: string;
                        readonly check?: string;
                        readonly payloadCheck?: string;
                        /** @description JSON text. */
                        readonly result?: string;
                        readonly error?: components["schemas"]["ErrorReport"];
                        readonly signalKey?: string;
                        /** @constant */
                        readonly byKey?: true;
                        readonly position: number;
                    }[];
                    readonly open: readonly {
                        readonly id: string;
                        readonly check?: string;
                        readonly payloadCheck?: string;
                    }[];
                    readonly resumeAt?: number;
                    readonly emptyBelow?: number;
                    readonly notBegun?: readonly string[];
                    readonly cursors?: readonly {
                        readonly name: string;
                        readonly turn: number;
                        /** @description JSON text. */
                        readonly value: string;
                    }[];
                    readonly accepted?: readonly string[];
                    /** @constant */
                    readonly isLoose?: true;
                    readonly lost?: readonly string[];
                    readonly signals: number;
                };
                /** @description The worker may keep the history, and name it so in Kept-Histories. */
                readonly keepAs?: string;
                /** @description So many items of that kept history come before `steps` and `waits.ended`. */
                readonly kept?: {
                    readonly id: string;
                    readonly steps: number;
                    readonly ended: number;
                };
                /** @description JSON text. */
                readonly parents?: string;
                readonly run?: number;
                readonly traceparent?: string;
                readonly traceContext?: {
                    readonly [key: string]: string;
                };
                readonly metadata?: {
                    readonly [key: string]: string;
                };
                readonly tags?: readonly string[];
                readonly createdAtMs?: number;
                readonly concurrencyKey?: string;
            }[];
            /** @description Unfinished jobs with a history that can't be replayed safely. */
            readonly skipped: readonly {
                readonly jobId: string;
                readonly queue: string;
                readonly reason: string;
            }[];
            /** @description Only null ends the list. */
            readonly cursor: string | null;
        };
        readonly ReplayReport: {
            readonly token: components["schemas"]["JobId"];
            /** @enum {string} */
            readonly kind: "submit" | "outcomes";
        } & {
            readonly [key: string]: unknown;
        };
        readonly ConnectionList: {
            /** @description The node that answered. */
            readonly node: string;
            readonly connections: readonly components["schemas"]["Connection"][];
        };
        readonly Connection: {
            readonly name: string;
            /** @enum {string} */
            readonly type: "kafka" | "amqp" | "sqs";
            /** @enum {string} */
            readonly state: "connecting" | "connected" | "down";
            /**
             * Format: date-time
             * @description When it connected or went down.
             */
            readonly since: string;
            /** @description It stays after a recovery. */
            readonly lastError: {
                readonly message: string;
                /** Format: date-time */
                readonly at: string;
            } | null;
            /** @description Attempts to publish on this node since its start. */
            readonly published: {
                readonly confirmed: number;
                readonly failed: number;
            };
            readonly sources: readonly components["schemas"]["Source"][];
        };
        readonly Source: {
            readonly name: string;
            /** @description The topic or queue. */
            readonly from: string;
            readonly handler: string;
            /** @enum {string} */
            readonly state: "connecting" | "connected" | "paused" | "down";
            /**
             * Format: date-time
             * @description When it connected or went down.
             */
            readonly since: string;
            /** @description It stays after a recovery. */
            readonly lastError: {
                readonly message: string;
                /** Format: date-time */
                readonly at: string;
            } | null;
            readonly pausedBecause: string | null;
            /** @description Messages that wait in the broker, for all nodes together; null: unknown. */
            readonly lag: number | null;
            /** @description Messages that this node has received since its start. */
            readonly messages: {
                readonly accepted: number;
                readonly redelivered: number;
                readonly unreadable: number;
            };
        };
        readonly Keys: {
            readonly keys: readonly components["schemas"]["Key"][];
            /**
             * Format: date-time
             * @description Key usage has been tracked since this time, when a gateway started.
             */
            readonly usesSince: string;
        };
        readonly Key: {
            readonly name: components["schemas"]["KeyName"];
            /**
             * @description `file`: the key is defined in the configuration file and can only be changed there.
             * @enum {string}
             */
            readonly source: "api" | "file";
            readonly scopes: readonly ("read" | "write" | "admin" | "metrics" | "alerts" | "work" | "observe")[];
            readonly namespaces: readonly string[] | null;
            readonly expires: string | null;
            readonly rate: {
                readonly requests: number;
                readonly per: number;
                readonly burst: number;
            } | null;
            readonly auditReads: boolean;
            readonly handlers: readonly string[] | null;
            readonly queue: string | null;
            readonly waitingMax: number | null;
            /** @description When the key was last used. Only uses since the list's `usesSince` are known. */
            readonly lastUsedAt: string | null;
        };
        readonly KeyName: string;
        readonly KeyCreated: {
            readonly name: components["schemas"]["KeyName"];
            /**
             * @description `file`: the key is defined in the configuration file and can only be changed there.
             * @enum {string}
             */
            readonly source: "api" | "file";
            readonly scopes: readonly ("read" | "write" | "admin" | "metrics" | "alerts" | "work" | "observe")[];
            readonly namespaces: readonly string[] | null;
            readonly expires: string | null;
            readonly rate: {
                readonly requests: number;
                readonly per: number;
                readonly burst: number;
            } | null;
            readonly auditReads: boolean;
            readonly handlers: readonly string[] | null;
            readonly queue: string | null;
            readonly waitingMax: number | null;
            /** @description When the key was last used. Only uses since the list's `usesSince` are known. */
            readonly lastUsedAt: string | null;
            /** @description The secret key. It is only returned once. */
            readonly key: string;
        };
        readonly KeyRequest: {
            readonly scopes: readonly ("read" | "write" | "admin" | "metrics" | "alerts" | "work" | "observe")[];
            /** @description Restricts the key to these namespaces: each queue NAME and all queues NAME.*. Null: all queues. */
            readonly namespaces?: readonly string[] | null;
            /** @description When the key expires: a duration from now, or a time. Null: never. */
            readonly expires?: string | null;
            /** @description Request rate limit across all nodes. Null: no limit. */
            readonly rate?: {
                readonly requests: number;
                /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 86400000 ms. */
                readonly per?: number | string;
                readonly burst?: number;
            } | null;
            /** @description Also record the key's reads in the audit log. */
            readonly auditReads?: boolean;
            /** @description Restricts the key to submitting these job names. Null: any name. */
            readonly handlers?: readonly string[] | null;
            /** @description The default queue for jobs submitted with this key. */
            readonly queue?: string | null;
            /** @description Submissions are rejected once this many jobs are waiting in the key's queues. */
            readonly waitingMax?: number | null;
            readonly name: components["schemas"]["KeyName"];
        };
        readonly KeyChange: {
            readonly scopes?: readonly ("read" | "write" | "admin" | "metrics" | "alerts" | "work" | "observe")[];
            /** @description Restricts the key to these namespaces: each queue NAME and all queues NAME.*. Null: all queues. */
            readonly namespaces?: readonly string[] | null;
            /** @description When the key expires: a duration from now, or a time. Null: never. */
            readonly expires?: string | null;
            /** @description Request rate limit across all nodes. Null: no limit. */
            readonly rate?: {
                readonly requests: number;
                /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 86400000 ms. */
                readonly per?: number | string;
                readonly burst?: number;
            } | null;
            /** @description Also record the key's reads in the audit log. */
            readonly auditReads?: boolean;
            /** @description Restricts the key to submitting these job names. Null: any name. */
            readonly handlers?: readonly string[] | null;
            /** @description The default queue for jobs submitted with this key. */
            readonly queue?: string | null;
            /** @description Submissions are rejected once this many jobs are waiting in the key's queues. */
            readonly waitingMax?: number | null;
        };
        readonly SignedOut: {
            /** @description The URL that also ends the session at the identity provider. */
            readonly next: string | null;
        };
        /** @description The caller and its permissions. */
        readonly Caller: {
            readonly name: string;
            readonly scopes: readonly ("read" | "write" | "admin" | "metrics" | "alerts" | "work" | "observe")[];
            readonly namespaces: readonly string[] | null;
            /** @description The signed-in user. Absent for an API key or a token. */
            readonly person?: {
                readonly name: string;
                /** @description The user's id at the identity provider. */
                readonly subject: string;
                /**
                 * Format: date-time
                 * @description When the user has to sign in again.
                 */
                readonly until: string;
                /** @description How other groups change what the scope `observe` shows. Absent if they don't. */
                readonly warnings?: readonly string[];
            };
        };
        readonly GraphqlResult: {
            readonly data?: {
                readonly [key: string]: unknown;
            } | null;
            readonly errors?: readonly ({
                readonly message: string;
            } & {
                readonly [key: string]: unknown;
            })[];
        } & {
            readonly [key: string]: unknown;
        };
        readonly GraphqlRequest: {
            readonly query: string;
            readonly variables?: {
                readonly [key: string]: unknown;
            } | null;
            readonly operationName?: string | null;
            readonly extensions?: {
                readonly [key: string]: unknown;
            } | null;
        };
        readonly DashboardSettings: {
            readonly node: string;
            readonly version: string;
            readonly traceUrl: string | null;
            readonly key: components["schemas"]["Caller"];
        };
    };
    responses: never;
    parameters: never;
    requestBodies: never;
    headers: never;
    pathItems: never;
}
export type Problem = components['schemas']['Problem'];
export type JobEvent = components['schemas']['JobEvent'];
export type JobId = components['schemas']['JobId'];
export type JobStateName = components['schemas']['JobStateName'];
export type FanOutCounts = components['schemas']['FanOutCounts'];
export type Job = components['schemas']['Job'];
export type ErrorReport = components['schemas']['ErrorReport'];
export type Attempt = components['schemas']['Attempt'];
export type OpenWait = components['schemas']['OpenWait'];
export type FanOutProgress = components['schemas']['FanOutProgress'];
export type Undo = components['schemas']['Undo'];
export type AcceptedJob = components['schemas']['AcceptedJob'];
export type Schedule = components['schemas']['Schedule'];
export type ScheduleId = components['schemas']['ScheduleId'];
export type JobTemplate = components['schemas']['JobTemplate'];
export type JobRequest = components['schemas']['JobRequest'];
export type RetryRequest = components['schemas']['RetryRequest'];
export type Instant = components['schemas']['Instant'];
export type ScheduleTiming = components['schemas']['ScheduleTiming'];
export type ZonedMoment = components['schemas']['ZonedMoment'];
export type BulkAnswer = components['schemas']['BulkAnswer'];
export type BatchAnswer = components['schemas']['BatchAnswer'];
export type RowsPreview = components['schemas']['RowsPreview'];
export type WaitRequest = components['schemas']['WaitRequest'];
export type DeadlockChecked = components['schemas']['DeadlockChecked'];
export type DeadlockCheck = components['schemas']['DeadlockCheck'];
export type JobPage = components['schemas']['JobPage'];
export type JobCounts = components['schemas']['JobCounts'];
export type JobMatches = components['schemas']['JobMatches'];
export type WaitCount = components['schemas']['WaitCount'];
export type JobActionAnswer = components['schemas']['JobActionAnswer'];
export type RefusalGroup = components['schemas']['RefusalGroup'];
export type PurgedDescendants = components['schemas']['PurgedDescendants'];
export type ActionPreview = components['schemas']['ActionPreview'];
export type RerunEffect = components['schemas']['RerunEffect'];
export type JobRetryAction = components['schemas']['JobRetryAction'];
export type JobRunAction = components['schemas']['JobRunAction'];
export type JobAction = components['schemas']['JobAction'];
export type JobPurgeAction = components['schemas']['JobPurgeAction'];
export type JobRetryRequest = components['schemas']['JobRetryRequest'];
export type JobLog = components['schemas']['JobLog'];
export type JobSteps = components['schemas']['JobSteps'];
export type JobUpdate = components['schemas']['JobUpdate'];
export type PurgedJob = components['schemas']['PurgedJob'];
export type SignalReceipt = components['schemas']['SignalReceipt'];
export type SignalBody = components['schemas']['SignalBody'];
export type DroppedSignals = components['schemas']['DroppedSignals'];
export type JobTimeline = components['schemas']['JobTimeline'];
export type TimelineEntry = components['schemas']['TimelineEntry'];
export type Queues = components['schemas']['Queues'];
export type Queue = components['schemas']['Queue'];
export type QueuePauses = components['schemas']['QueuePauses'];
export type QueueUpdate = components['schemas']['QueueUpdate'];
export type QueueResetRequest = components['schemas']['QueueResetRequest'];
export type QueuePauseRequest = components['schemas']['QueuePauseRequest'];
export type JobAmendment = components['schemas']['JobAmendment'];
export type JobCompletion = components['schemas']['JobCompletion'];
export type SchedulePage = components['schemas']['SchedulePage'];
export type ScheduleRequest = components['schemas']['ScheduleRequest'];
export type JobTemplateRequest = components['schemas']['JobTemplateRequest'];
export type SchedulePause = components['schemas']['SchedulePause'];
export type ScheduleNext = components['schemas']['ScheduleNext'];
export type SchedulePreviewed = components['schemas']['SchedulePreviewed'];
export type SchedulePreviewRequest = components['schemas']['SchedulePreviewRequest'];
export type ScheduleOccurrences = components['schemas']['ScheduleOccurrences'];
export type ScheduleTriggered = components['schemas']['ScheduleTriggered'];
export type ScheduleBackfilled = components['schemas']['ScheduleBackfilled'];
export type ScheduleBackfill = components['schemas']['ScheduleBackfill'];
export type Calendars = components['schemas']['Calendars'];
export type Calendar = components['schemas']['Calendar'];
export type CalendarRequest = components['schemas']['CalendarRequest'];
export type Flow = components['schemas']['Flow'];
export type FlowId = components['schemas']['FlowId'];
export type FlowStateName = components['schemas']['FlowStateName'];
export type FlowNodeState = components['schemas']['FlowNodeState'];
export type FlowRequest = components['schemas']['FlowRequest'];
export type FlowNodeRequest = components['schemas']['FlowNodeRequest'];
export type FlowJobRequest = components['schemas']['FlowJobRequest'];
export type FlowParent = components['schemas']['FlowParent'];
export type FlowPolicy = components['schemas']['FlowPolicy'];
export type FlowPage = components['schemas']['FlowPage'];
export type FlowSummary = components['schemas']['FlowSummary'];
export type FlowParents = components['schemas']['FlowParents'];
export type FailureGroups = components['schemas']['FailureGroups'];
export type FailureGroup = components['schemas']['FailureGroup'];
export type FailureWorker = components['schemas']['FailureWorker'];
export type FailureTenant = components['schemas']['FailureTenant'];
export type AlertSilence = components['schemas']['AlertSilence'];
export type AlertRule = components['schemas']['AlertRule'];
export type AlertRuleRequest = components['schemas']['AlertRuleRequest'];
export type AlertChannel = components['schemas']['AlertChannel'];
export type AlertChannelRequest = components['schemas']['AlertChannelRequest'];
export type AlertPage = components['schemas']['AlertPage'];
export type Alert = components['schemas']['Alert'];
export type AlertCounts = components['schemas']['AlertCounts'];
export type AlertTestAnswer = components['schemas']['AlertTestAnswer'];
export type AlertTest = components['schemas']['AlertTest'];
export type AlertClose = components['schemas']['AlertClose'];
export type Webhooks = components['schemas']['Webhooks'];
export type Webhook = components['schemas']['Webhook'];
export type WebhookName = components['schemas']['WebhookName'];
export type WebhookCreated = components['schemas']['WebhookCreated'];
export type WebhookRequest = components['schemas']['WebhookRequest'];
export type WebhookSettings = components['schemas']['WebhookSettings'];
export type WebhookReplay = components['schemas']['WebhookReplay'];
export type WebhookTest = components['schemas']['WebhookTest'];
export type JobHistory = components['schemas']['JobHistory'];
export type JobStats = components['schemas']['JobStats'];
export type Durations = components['schemas']['Durations'];
export type HistoryPoint = components['schemas']['HistoryPoint'];
export type HistoryGroup = components['schemas']['HistoryGroup'];
export type RunTimeChange = components['schemas']['RunTimeChange'];
export type Backlogs = components['schemas']['Backlogs'];
export type Backlog = components['schemas']['Backlog'];
export type JobFileRead = components['schemas']['JobFileRead'];
export type JobFile = components['schemas']['JobFile'];
export type CalendarFileRead = components['schemas']['CalendarFileRead'];
export type CalendarFile = components['schemas']['CalendarFile'];
export type Health = components['schemas']['Health'];
export type Readiness = components['schemas']['Readiness'];
export type Handlers = components['schemas']['Handlers'];
export type Cluster = components['schemas']['Cluster'];
export type Drain = components['schemas']['Drain'];
export type Limits = components['schemas']['Limits'];
export type WorkAnswer = components['schemas']['WorkAnswer'];
export type WorkRequest = components['schemas']['WorkRequest'];
export type WorkerDeclaration = components['schemas']['WorkerDeclaration'];
export type KnownWorker = components['schemas']['KnownWorker'];
export type WorkerReport = components['schemas']['WorkerReport'];
export type WorkerBegunStep = components['schemas']['WorkerBegunStep'];
export type WorkerCall = components['schemas']['WorkerCall'];
export type WorkerError = components['schemas']['WorkerError'];
export type WorkerEmitEntry = components['schemas']['WorkerEmitEntry'];
export type WorkerWait = components['schemas']['WorkerWait'];
export type WorkerList = components['schemas']['WorkerList'];
export type Worker = components['schemas']['Worker'];
export type Pauses = components['schemas']['Pauses'];
export type Pause = components['schemas']['Pause'];
export type CooldownRequest = components['schemas']['CooldownRequest'];
export type HandlerPauseRequest = components['schemas']['HandlerPauseRequest'];
export type TenantPauseRequest = components['schemas']['TenantPauseRequest'];
export type WorkerPauseRequest = components['schemas']['WorkerPauseRequest'];
export type Tenants = components['schemas']['Tenants'];
export type TenantLimitSources = components['schemas']['TenantLimitSources'];
export type WiderTenantLimits = components['schemas']['WiderTenantLimits'];
export type Tenant = components['schemas']['Tenant'];
export type TenantDefaults = components['schemas']['TenantDefaults'];
export type TenantUpdate = components['schemas']['TenantUpdate'];
export type ReplayPage = components['schemas']['ReplayPage'];
export type ReplayReport = components['schemas']['ReplayReport'];
export type ConnectionList = components['schemas']['ConnectionList'];
export type Connection = components['schemas']['Connection'];
export type Source = components['schemas']['Source'];
export type Keys = components['schemas']['Keys'];
export type Key = components['schemas']['Key'];
export type KeyName = components['schemas']['KeyName'];
export type KeyCreated = components['schemas']['KeyCreated'];
export type KeyRequest = components['schemas']['KeyRequest'];
export type KeyChange = components['schemas']['KeyChange'];
export type SignedOut = components['schemas']['SignedOut'];
export type Caller = components['schemas']['Caller'];
export type GraphqlResult = components['schemas']['GraphqlResult'];
export type GraphqlRequest = components['schemas']['GraphqlRequest'];
export type DashboardSettings = components['schemas']['DashboardSettings'];
export type $defs = Record<string, never>;
export interface operations {
    readonly submitJob: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description a unique name for this request, for `after` of a following POST /jobs/batch */
                readonly "Batch-Name"?: string;
                /** @description For a unique, debounced or throttled job: random text without a dot, the same in all tries. If the first try was in a batch with a `token`: that token, a dot, and the job's index. With `Retry-Age`, it finds what an earlier try has done with the job, even if that has ended */
                readonly "Batch-Token"?: string;
                /** @description 1 to 255 visible characters; can't be combined with a custom id */
                readonly "Idempotency-Key"?: string;
                /** @description return=minimal: respond with only the job's id, which is faster for high volumes */
                readonly Prefer?: string;
                /** @description When you repeat a request whose outcome is unknown: the seconds since that try began, rounded up. If what it created may have been deleted since, nothing is created, and the answer is a 504 with `repeatable: false`. For several jobs, one number for all, or a list with commas that has 0 for a first try */
                readonly "Retry-Age"?: string;
                /** @description W3C trace context; its trace id is stored with every job that the request creates */
                readonly traceparent?: string;
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["JobRequest"];
            };
        };
        readonly responses: {
            /** @description The same request was accepted before; or, with `Deduplicated: kept`, another job has the unique key */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"] | components["schemas"]["AcceptedJob"];
                };
            };
            /** @description With a schedule: created, and durable */
            readonly 201: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Schedule"];
                };
            };
            /** @description Accepted and durable. With `Deduplicated`, it was merged into an earlier job with the same key, or that job has got its signal */
            readonly 202: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"] | components["schemas"]["AcceptedJob"];
                };
            };
            /** @description The id is in use, or another job has the unique key; `id` identifies that job */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listJobs: {
        readonly parameters: {
            readonly query?: {
                readonly state?: components["schemas"]["JobStateName"];
                readonly name?: string;
                readonly queue?: string;
                readonly tag?: string;
                readonly concurrencyKey?: string;
                readonly scheduleId?: components["schemas"]["JobId"];
                readonly flowId?: components["schemas"]["JobId"];
                readonly failure?: string;
                readonly waitingFor?: string;
                readonly search?: string;
                readonly where?: string | readonly string[];
                readonly worker?: string;
                readonly level?: "top" | "child";
                readonly finishedFrom?: components["schemas"]["Instant"];
                readonly finishedTo?: components["schemas"]["Instant"];
                readonly from?: components["schemas"]["Instant"];
                readonly to?: components["schemas"]["Instant"];
                readonly queued?: "true";
                readonly idPrefix?: string;
                readonly idCount?: number;
                readonly tookAtLeast?: string;
                readonly order?: "newest" | "oldest";
                readonly limit?: number;
                readonly cursor?: string;
                readonly before?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description A page. With the scope `observe`, it lacks the fields that may contain values of jobs. Of the required ones, these may be absent: `Job.uniqueKey`, `Job.collected.key`, `Job.metadata`. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobPage"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly submitJobs: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description When you repeat a request whose outcome is unknown: the seconds since that try began, rounded up. If what it created may have been deleted since, nothing is created, and the answer is a 504 with `repeatable: false`. For several jobs, one number for all, or a list with commas that has 0 for a first try */
                readonly "Retry-Age"?: string;
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": readonly components["schemas"]["JobRequest"][];
                readonly "application/x-ndjson": readonly components["schemas"]["JobRequest"][];
            };
        };
        readonly responses: {
            /** @description The result for each job */
            readonly 202: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["BulkAnswer"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly submitBatch: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description When you repeat a request whose outcome is unknown: the seconds since that try began, rounded up. If what it created may have been deleted since, nothing is created, and the answer is a 504 with `repeatable: false`. For several jobs, one number for all, or a list with commas that has 0 for a first try */
                readonly "Retry-Age"?: string;
                /** @description W3C trace context; its trace id is stored with every job that the request creates */
                readonly traceparent?: string;
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": {
                    readonly submissions: readonly {
                        readonly job: components["schemas"]["JobRequest"];
                        /** @description As the header of `POST /job`. */
                        readonly idempotencyKey?: string;
                        /** @description As the header `Batch-Token` of `POST /job`; replaces that of the batch. */
                        readonly token?: string;
                        /** @description As the header of `POST /job`; defaults to that of this request. */
                        readonly traceparent?: string;
                    }[];
                    /** @description The submissions get the outcomes and the order of calls that are made one after another. The node may stop early, as after a 429: those without an outcome have not begun, so send them again. */
                    readonly serial?: boolean;
                    /** @description Random text, new for each batch. With it, a unique, debounced or throttled job can be repeated safely: see `Batch-Token` of `POST /job`. Also send it in that header, with `Retry-Age: 0`: if a proxy removes either, a serial batch stops after its first job. */
                    readonly token?: string;
                    /** @description A unique name, for `after` of the next batch. */
                    readonly name?: string;
                    /** @description The name of a batch that is not answered yet and must begin before this one. */
                    readonly after?: string;
                };
            };
        };
        readonly responses: {
            /** @description The outcome of each submission, in order */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["BatchAnswer"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly previewJobs: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": {
                    readonly rows: readonly {
                        readonly job: components["schemas"]["JobRequest"];
                        /** @description From `POST /files/jobs`. A job without an `id`, `unique`, `debounce` or `throttle` gets an id that is made of it. */
                        readonly rowKey?: string;
                    }[];
                };
            };
        };
        readonly responses: {
            /** @description The outcome of each row, in order */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["RowsPreview"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly waitForJobs: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["WaitRequest"];
            };
        };
        readonly responses: {
            /** @description Server-sent events */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/event-stream": string;
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly checkDeadlock: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["DeadlockCheck"];
            };
        };
        readonly responses: {
            /** @description No deadlock is known */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["DeadlockChecked"];
                };
            };
            /** @description None of the awaited jobs can end while this one waits */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly countJobs: {
        readonly parameters: {
            readonly query?: {
                readonly queue?: string;
                readonly waitingFor?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The number of jobs by state and queue. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobCounts"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly countMatchingJobs: {
        readonly parameters: {
            readonly query?: {
                readonly state?: components["schemas"]["JobStateName"];
                readonly name?: string;
                readonly queue?: string;
                readonly tag?: string;
                readonly concurrencyKey?: string;
                readonly scheduleId?: components["schemas"]["JobId"];
                readonly flowId?: components["schemas"]["JobId"];
                readonly failure?: string;
                readonly waitingFor?: string;
                readonly search?: string;
                readonly where?: string | readonly string[];
                readonly worker?: string;
                readonly level?: "top" | "child";
                readonly finishedFrom?: components["schemas"]["Instant"];
                readonly finishedTo?: components["schemas"]["Instant"];
                readonly from?: components["schemas"]["Instant"];
                readonly to?: components["schemas"]["Instant"];
                readonly id?: components["schemas"]["JobId"];
                readonly ids?: readonly (components["schemas"]["JobId"] | "")[];
                readonly asOf?: components["schemas"]["Instant"];
                readonly queued?: "true";
                readonly by?: "concurrencyKey" | "priority" | "waitingFor";
                readonly cursor?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The number of matching jobs. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobMatches"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly retryJobs: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["JobRetryAction"];
            };
        };
        readonly responses: {
            /** @description How many jobs matched and were changed */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobActionAnswer"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly runJobs: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["JobRunAction"];
            };
        };
        readonly responses: {
            /** @description How many jobs matched and were changed */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobActionAnswer"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly cancelJobs: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["JobAction"];
            };
        };
        readonly responses: {
            /** @description How many jobs matched and were changed */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobActionAnswer"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly purgeJobs: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["JobPurgeAction"];
            };
        };
        readonly responses: {
            /** @description How many jobs matched and were changed */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobActionAnswer"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly dismissJobs: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["JobAction"];
            };
        };
        readonly responses: {
            /** @description How many jobs matched and were changed */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobActionAnswer"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly restoreJobs: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["JobAction"];
            };
        };
        readonly responses: {
            /** @description How many jobs matched and were changed */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobActionAnswer"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getJob: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The job. With the scope `observe`, it lacks the fields that may contain values of jobs. Of the required ones, these may be absent: `Job.uniqueKey`, `Job.collected.key`, `Job.metadata`. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly cancelJob: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Done */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"];
                };
            };
            /** @description A running attempt is being stopped */
            readonly 202: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"];
                };
            };
            /** @description Its record could not be read, and was deleted */
            readonly 204: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            /** @description Not allowed in the job's current state */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly updateJob: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["JobUpdate"];
            };
        };
        readonly responses: {
            /** @description Changed */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"];
                };
            };
            /** @description The job is running or finished, or would expire before its new start time */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly revokeJob: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The job, cancelled or unchanged */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly retryJob: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description 1 to 255 visible characters; for a day, a repetition with this key isn't done again */
                readonly "Idempotency-Key"?: string;
            };
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: {
            readonly content: {
                readonly "application/json": components["schemas"]["JobRetryRequest"];
            };
        };
        readonly responses: {
            /** @description Done */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"];
                };
            };
            /** @description Not allowed in the job's current state */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description The Idempotency-Key was used with another request */
            readonly 422: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly runJob: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description 1 to 255 visible characters; for a day, a repetition with this key isn't done again */
                readonly "Idempotency-Key"?: string;
            };
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Done */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"];
                };
            };
            /** @description Not allowed in the job's current state */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description The Idempotency-Key was used with another request */
            readonly 422: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getJobLogs: {
        readonly parameters: {
            readonly query?: {
                readonly after?: number;
                readonly limit?: number;
            };
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description A page of lines, oldest first */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobLog"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getJobSteps: {
        readonly parameters: {
            readonly query?: {
                readonly after?: number;
            };
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The steps, in order. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobSteps"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly purgeJob: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Deleted */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["PurgedJob"];
                };
            };
            /** @description The job has not finished: cancel it first */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getUniqueJob: {
        readonly parameters: {
            readonly query: {
                readonly key: string;
                readonly queue?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The job */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"];
                };
            };
            /** @description No job has this key */
            readonly 404: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly cancelUniqueJob: {
        readonly parameters: {
            readonly query: {
                readonly key: string;
                readonly queue?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Done */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"];
                };
            };
            /** @description A running attempt is being stopped */
            readonly 202: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"];
                };
            };
            /** @description No job has this key */
            readonly 404: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Not allowed in the job's current state */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly signalJob: {
        readonly parameters: {
            readonly query?: {
                readonly key?: string;
            };
            readonly header?: {
                /** @description 1 to 255 visible characters; the job takes one signal with this name and key */
                readonly "Idempotency-Key"?: string;
                /** @description When you repeat a signal whose outcome is unknown: the seconds since that try began, rounded up. If the job is newer than that try, the answer is a 504, or close to it a warning */
                readonly "Retry-Age"?: string;
            };
            readonly path: {
                readonly id: components["schemas"]["JobId"];
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["SignalBody"];
            };
        };
        readonly responses: {
            /** @description The same signal was accepted before */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["SignalReceipt"];
                };
            };
            /** @description Accepted, and durable */
            readonly 202: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["SignalReceipt"];
                };
            };
            /** @description The job has finished or is being cancelled, or its mailbox is full */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description The Idempotency-Key was used with another body */
            readonly 422: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly dropSignals: {
        readonly parameters: {
            readonly query?: {
                readonly key?: string;
                readonly olderThan?: string;
            };
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["JobId"];
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description They are gone */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["DroppedSignals"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getJobTimeline: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The timeline. With the scope `observe`, it lacks the fields that may contain values of jobs. Of the required ones, these may be absent: `TimelineEntry.resultOmitted`. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobTimeline"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly followEvents: {
        readonly parameters: {
            readonly query?: {
                readonly queue?: string;
                readonly name?: string;
                readonly state?: components["schemas"]["JobStateName"];
                readonly outcomes?: string;
            };
            readonly header?: {
                /** @description the id of the last event that the client received */
                readonly "Last-Event-ID"?: string;
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Server-sent events */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/event-stream": string;
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly followJob: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description the id of the last event that the client received */
                readonly "Last-Event-ID"?: string;
            };
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Server-sent events */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/event-stream": string;
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly streamJob: {
        readonly parameters: {
            readonly query?: {
                readonly follow?: boolean;
            };
            readonly header?: {
                /** @description the id of the last event that the client received */
                readonly "Last-Event-ID"?: string;
            };
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Server-sent events */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/event-stream": string;
                };
            };
            /** @description Last-Event-ID is that of `end`, and nothing has happened since */
            readonly 204: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listQueues: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description All queues, sorted by name. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Queues"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getQueue: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The settings. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Queue"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly setQueue: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["QueueUpdate"];
            };
        };
        readonly responses: {
            /** @description The updated settings */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Queue"];
                };
            };
            /** @description It would become ordered, but has unfinished jobs with keys */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly resetQueue: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: {
            readonly content: {
                readonly "application/json": components["schemas"]["QueueResetRequest"];
            };
        };
        readonly responses: {
            /** @description The settings, and what has changed */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Queue"];
                };
            };
            /** @description It would become ordered, but has unfinished jobs with keys */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly pauseQueues: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: {
            readonly content: {
                readonly "application/json": {
                    /** @description A namespace: the queue NAME and all queues NAME.*. */
                    readonly namespace?: string;
                    /** @description The pause ends by itself after this time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
                    readonly for?: number | string;
                };
            };
        };
        readonly responses: {
            /** @description The pauses that are now in effect */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["QueuePauses"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly resumeQueues: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: {
            readonly content: {
                readonly "application/json": components["schemas"]["QueuePauseRequest"];
            };
        };
        readonly responses: {
            /** @description The pauses that are now in effect */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["QueuePauses"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly amendJob: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["JobAmendment"];
            };
        };
        readonly responses: {
            /** @description Changed */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"];
                };
            };
            /** @description awaitParents was set, but the job is in no upfront flow, or would close a circle of waiting jobs; it still waits for its key; or its retention can't be shortened */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly completeJob: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description 1 to 255 visible characters; a repetition with this key and result succeeds */
                readonly "Idempotency-Key"?: string;
            };
            readonly path: {
                readonly id: components["schemas"]["JobId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["JobCompletion"];
            };
        };
        readonly responses: {
            /** @description Completed */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"];
                };
            };
            /** @description The job is running, cancelled or completed, undos have run, or its parent has gone on without it */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listSchedules: {
        readonly parameters: {
            readonly query?: {
                readonly state?: "active" | "paused" | "ended";
                readonly name?: string;
                readonly queue?: string;
                readonly calendar?: string;
                readonly problems?: boolean;
                readonly search?: string;
                readonly limit?: number;
                readonly cursor?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description A page. With the scope `observe`, it lacks the fields that may contain values of jobs. Of the required ones, these may be absent: `Schedule.pauseNote`, `Schedule.problems.advice`. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["SchedulePage"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly createSchedule: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["ScheduleRequest"];
            };
        };
        readonly responses: {
            /** @description Created, and durable */
            readonly 201: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Schedule"];
                };
            };
            /** @description A schedule with this id already exists */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getSchedule: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["ScheduleId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The schedule. With the scope `observe`, it lacks the fields that may contain values of jobs. Of the required ones, these may be absent: `Schedule.pauseNote`, `Schedule.problems.advice`. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Schedule"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly putSchedule: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["ScheduleId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["ScheduleRequest"];
            };
        };
        readonly responses: {
            /** @description The schedule was replaced */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Schedule"];
                };
            };
            /** @description Created, and durable */
            readonly 201: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Schedule"];
                };
            };
            /** @description A handler declares the schedule, or it would never fire again */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly deleteSchedule: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["ScheduleId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Done */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Schedule"];
                };
            };
            /** @description Its record could not be read, and was deleted */
            readonly 204: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            /** @description Not allowed in the schedule's current state */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getScheduleRequest: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["ScheduleId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The request */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": {
                        readonly id: string;
                        /** @description The fields of a `ScheduleRequest`, without `id`. */
                        readonly request: {
                            readonly [key: string]: unknown;
                        };
                    };
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly pauseSchedule: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["ScheduleId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: {
            readonly content: {
                readonly "application/json": components["schemas"]["SchedulePause"];
            };
        };
        readonly responses: {
            /** @description Done */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Schedule"];
                };
            };
            /** @description Not allowed in the schedule's current state */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly resumeSchedule: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["ScheduleId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Done */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Schedule"];
                };
            };
            /** @description Not allowed in the schedule's current state */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getScheduleNext: {
        readonly parameters: {
            readonly query?: {
                readonly count?: number;
                readonly after?: components["schemas"]["Instant"];
            };
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["ScheduleId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The times, soonest first. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["ScheduleNext"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly previewSchedule: {
        readonly parameters: {
            readonly query?: {
                readonly count?: number;
                readonly after?: components["schemas"]["Instant"];
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["SchedulePreviewRequest"];
            };
        };
        readonly responses: {
            /** @description The times, soonest first */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["SchedulePreviewed"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getScheduleOccurrences: {
        readonly parameters: {
            readonly query?: {
                readonly after?: number;
                readonly limit?: number;
                readonly order?: "newest" | "oldest";
            };
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["ScheduleId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description A page. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["ScheduleOccurrences"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly triggerSchedule: {
        readonly parameters: {
            readonly query?: {
                readonly unlessRunSince?: components["schemas"]["Instant"];
            };
            readonly header?: {
                /** @description 1 to 255 visible characters; for a day, a repetition with this key isn't done again */
                readonly "Idempotency-Key"?: string;
            };
            readonly path: {
                readonly id: components["schemas"]["ScheduleId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The job is durable */
            readonly 202: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["ScheduleTriggered"];
                };
            };
            /** @description An earlier run is unfinished and `overlap` allows no second one, or it has had a run since `unlessRunSince` */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description The Idempotency-Key was used with another request */
            readonly 422: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly backfillSchedule: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["ScheduleId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["ScheduleBackfill"];
            };
        };
        readonly responses: {
            /** @description The jobs are durable, unless it is a dry run */
            readonly 202: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["ScheduleBackfilled"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listCalendars: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description All calendars, sorted by name. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Calendars"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getCalendar: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The calendar. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Calendar"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly putCalendar: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["CalendarRequest"];
            };
        };
        readonly responses: {
            /** @description The updated calendar */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Calendar"];
                };
            };
            /** @description The calendar is defined in a file on the node, or there are too many calendars */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly deleteCalendar: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The deleted calendar */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Calendar"];
                };
            };
            /** @description Its record could not be read, and was deleted */
            readonly 204: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            /** @description A schedule names the calendar, or it is defined in a file on the node */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly createFlow: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description 1 to 255 visible characters; can't be combined with a custom id */
                readonly "Idempotency-Key"?: string;
                /** @description When you repeat a request whose outcome is unknown: the seconds since that try began, rounded up. If what it created may have been deleted since, nothing is created, and the answer is a 504 with `repeatable: false`. For several jobs, one number for all, or a list with commas that has 0 for a first try */
                readonly "Retry-Age"?: string;
                /** @description W3C trace context; its trace id is stored with every job that the request creates */
                readonly traceparent?: string;
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["FlowRequest"];
            };
        };
        readonly responses: {
            /** @description The same request was accepted before */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Flow"];
                };
            };
            /** @description Accepted, and durable */
            readonly 202: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Flow"];
                };
            };
            /** @description A flow with this id already exists */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description A dependency cycle, an unknown or duplicate key, or too many jobs */
            readonly 422: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listFlows: {
        readonly parameters: {
            readonly query?: {
                readonly state?: "running" | "cancelling" | "completed" | "failed" | "cancelled";
                readonly limit?: number;
                readonly cursor?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description A page. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["FlowPage"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getFlow: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["FlowId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The flow. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Flow"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly cancelFlow: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["FlowId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Done */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Flow"];
                };
            };
            /** @description Unfinished jobs are being cancelled */
            readonly 202: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Flow"];
                };
            };
            /** @description Its record could not be read, and was deleted */
            readonly 204: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            /** @description Not allowed in the flow's current state */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getFlowParents: {
        readonly parameters: {
            readonly query: {
                readonly job: components["schemas"]["JobId"];
                readonly offset?: number;
            };
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["FlowId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description A page */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["FlowParents"];
                };
            };
            /** @description It is no upfront flow with that job */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly detachFlowParent: {
        readonly parameters: {
            readonly query: {
                readonly job: components["schemas"]["JobId"];
                readonly parent: components["schemas"]["JobId"];
            };
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["FlowId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Done */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Flow"];
                };
            };
            /** @description It is no upfront flow with that dependency */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly retryFlow: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description 1 to 255 visible characters; for a day, a repetition with this key isn't done again */
                readonly "Idempotency-Key"?: string;
            };
            readonly path: {
                readonly id: components["schemas"]["FlowId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Done */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Flow"];
                };
            };
            /** @description Not allowed in the flow's current state */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description The Idempotency-Key was used with another request */
            readonly 422: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly revokeFlowJob: {
        readonly parameters: {
            readonly query: {
                readonly key: string;
            };
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["FlowId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Done */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Flow"];
                };
            };
            /** @description No job with this key waits for its parents */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listFailures: {
        readonly parameters: {
            readonly query?: {
                readonly queue?: string;
                readonly dismissed?: boolean;
                readonly retrying?: boolean;
                readonly limit?: number;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The groups. With the scope `observe`, it lacks the fields that may contain values of jobs. Of the required ones, these may be absent: `FailureGroup.location`, `FailureGroup.silence.note`. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["FailureGroups"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getFailure: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The group. With the scope `observe`, it lacks the fields that may contain values of jobs. Of the required ones, these may be absent: `FailureGroup.location`, `FailureGroup.silence.note`. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["FailureGroup"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly silenceFailure: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["AlertSilence"];
            };
        };
        readonly responses: {
            /** @description The group */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["FailureGroup"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listAlertRules: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description All rules */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": {
                        readonly rules: readonly components["schemas"]["AlertRule"][];
                    };
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly putAlertRule: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["AlertRuleRequest"];
            };
        };
        readonly responses: {
            /** @description The rule */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["AlertRule"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly deleteAlertRule: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Deleted */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": {
                        readonly name: string;
                    };
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listAlertChannels: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description All channels */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": {
                        readonly channels: readonly components["schemas"]["AlertChannel"][];
                    };
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly putAlertChannel: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["AlertChannelRequest"];
            };
        };
        readonly responses: {
            /** @description The channel */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["AlertChannel"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly deleteAlertChannel: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Deleted */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": {
                        readonly name: string;
                    };
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listAlerts: {
        readonly parameters: {
            readonly query?: {
                readonly status?: "firing" | "resolved";
                readonly limit?: number;
                readonly cursor?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description A page. With the scope `observe`, it lacks the fields that may contain values of jobs. Of the required ones, these may be absent: `Alert.silence.note`. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["AlertPage"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly countAlerts: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The number of incidents. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["AlertCounts"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly testAlert: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description 1 to 255 visible characters; for a day, a repetition with this key isn't done again */
                readonly "Idempotency-Key"?: string;
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["AlertTest"];
            };
        };
        readonly responses: {
            /** @description The delivery result */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["AlertTestAnswer"];
                };
            };
            /** @description The Idempotency-Key was used with another request */
            readonly 422: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getAlert: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The incident. With the scope `observe`, it lacks the fields that may contain values of jobs. Of the required ones, these may be absent: `Alert.silence.note`. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Alert"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly silenceAlert: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["AlertSilence"];
            };
        };
        readonly responses: {
            /** @description The updated incident */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Alert"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly closeAlert: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: {
            readonly content: {
                readonly "application/json": components["schemas"]["AlertClose"];
            };
        };
        readonly responses: {
            /** @description The updated incident */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Alert"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listWebhooks: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description All webhooks */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Webhooks"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly createWebhook: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["WebhookRequest"];
            };
        };
        readonly responses: {
            /** @description The webhook, and its secret */
            readonly 201: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["WebhookCreated"];
                };
            };
            /** @description A webhook with this id exists, or there are too many webhooks */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getWebhook: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["WebhookName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The updated webhook */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Webhook"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly putWebhook: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["WebhookName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["WebhookSettings"];
            };
        };
        readonly responses: {
            /** @description The updated webhook */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Webhook"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly deleteWebhook: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["WebhookName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The deleted webhook */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Webhook"];
                };
            };
            /** @description Its record could not be read, and was deleted */
            readonly 204: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly pauseWebhook: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["WebhookName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The updated webhook */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Webhook"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly resumeWebhook: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: components["schemas"]["WebhookName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The updated webhook */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Webhook"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly replayWebhook: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description 1 to 255 visible characters; for a day, a repetition with this key isn't done again */
                readonly "Idempotency-Key"?: string;
            };
            readonly path: {
                readonly id: components["schemas"]["WebhookName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["WebhookReplay"];
            };
        };
        readonly responses: {
            /** @description The updated webhook */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Webhook"];
                };
            };
            /** @description The Idempotency-Key was used with another request */
            readonly 422: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly testWebhook: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description 1 to 255 visible characters; for a day, a repetition with this key isn't done again */
                readonly "Idempotency-Key"?: string;
            };
            readonly path: {
                readonly id: components["schemas"]["WebhookName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The delivery result */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["WebhookTest"];
                };
            };
            /** @description The Idempotency-Key was used with another request */
            readonly 422: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getHistory: {
        readonly parameters: {
            readonly query?: {
                readonly range?: "hour" | "day" | "week";
                readonly name?: string;
                readonly queue?: string;
                readonly by?: "name" | "queue";
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Totals for the whole cluster. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobHistory"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listBacklogs: {
        readonly parameters: {
            readonly query?: {
                readonly queue?: string;
                readonly within?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The queues that have jobs, most urgent first. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Backlogs"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly readJobFile: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["JobFile"];
            };
        };
        readonly responses: {
            /** @description The jobs and errors found in the file */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["JobFileRead"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly readCalendarFile: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["CalendarFile"];
            };
        };
        readonly responses: {
            /** @description The dates found in the file */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["CalendarFileRead"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly health: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The process is alive */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Health"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly readiness: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The node is ready */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Readiness"];
                };
            };
            /** @description The node is not ready; `reasons` says why */
            readonly 503: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly metrics: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Metrics in Prometheus text format */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/plain": string;
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listHandlers: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The handlers of the node that received the request. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Handlers"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly reloadHandlers: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The handlers now in use; files in `loading` are not ready yet */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Handlers"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly cluster: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The cluster as this node sees it. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Cluster"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly drainNode: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The drain has begun */
            readonly 202: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Drain"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getLimits: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The limit */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Limits"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly work: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /** @description early-verdicts: a poll may wait in a request with reports; the verdicts are then sent ahead, as the first line of the answer */
                readonly Prefer?: string;
                /** @description INSTANCE MS: the worker's previous request has spent so long on its way to that node and back */
                readonly "Slow-Request"?: string;
                /** @description The `keepAs` of the histories that the worker has kept, separated by spaces */
                readonly "Kept-Histories"?: string;
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["WorkRequest"];
            };
        };
        readonly responses: {
            /** @description Attempts, verdicts and stop orders */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["WorkAnswer"];
                };
            };
            /** @description The worker's id or poll number is used */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listWorkers: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Of the whole cluster. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["WorkerList"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listPauses: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The pauses that are in effect. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Pauses"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly setCooldown: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["CooldownRequest"];
            };
        };
        readonly responses: {
            /** @description The pauses that are in effect */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Pauses"];
                };
            };
            /** @description There are too many pauses */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly pauseHandler: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": {
                    readonly name: string;
                    /** @description Only in the queue NAME and all queues NAME.*. Default: all queues of the API key. */
                    readonly namespace?: string;
                    /** @description The pause ends by itself after this time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
                    readonly for?: number | string;
                };
            };
        };
        readonly responses: {
            /** @description The pauses that are in effect */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Pauses"];
                };
            };
            /** @description There are too many pauses */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly pauseTenant: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": {
                    /** @description The concurrency key. */
                    readonly name: string;
                    /** @description Only in the queue NAME and all queues NAME.*. Default: all queues of the API key. */
                    readonly namespace?: string;
                    /** @description The pause ends by itself after this time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
                    readonly for?: number | string;
                };
            };
        };
        readonly responses: {
            /** @description The pauses that are in effect */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Pauses"];
                };
            };
            /** @description There are too many pauses */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly pauseWorker: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": {
                    /** @description The worker's id, or at least its first 8 characters. */
                    readonly id: string;
                    /** @description The pause ends by itself after this time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
                    readonly for?: number | string;
                };
            };
        };
        readonly responses: {
            /** @description The pauses that are in effect */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Pauses"];
                };
            };
            /** @description No such worker is connected */
            readonly 404: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Several ids begin like this */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly resumeHandler: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["HandlerPauseRequest"];
            };
        };
        readonly responses: {
            /** @description The pauses that are in effect */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Pauses"];
                };
            };
            /** @description It was paused with another namespace */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly resumeTenant: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["TenantPauseRequest"];
            };
        };
        readonly responses: {
            /** @description The pauses that are in effect */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Pauses"];
                };
            };
            /** @description It was paused with another namespace */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly resumeWorker: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["WorkerPauseRequest"];
            };
        };
        readonly responses: {
            /** @description The pauses that are in effect */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Pauses"];
                };
            };
            /** @description No such worker is connected */
            readonly 404: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Several ids begin like this */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listTenants: {
        readonly parameters: {
            readonly query?: {
                readonly namespace?: string;
                readonly limit?: number;
                readonly cursor?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The default, and one page. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Tenants"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly setTenantDefaults: {
        readonly parameters: {
            readonly query?: {
                readonly namespace?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["TenantUpdate"];
            };
        };
        readonly responses: {
            /** @description The default limits */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["TenantDefaults"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly deleteTenantDefaults: {
        readonly parameters: {
            readonly query?: {
                readonly namespace?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The default limits */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["TenantDefaults"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly getTenant: {
        readonly parameters: {
            readonly query?: {
                readonly namespace?: string;
            };
            readonly header?: never;
            readonly path: {
                readonly key: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The tenant. With the scope `observe`, it lacks the fields that may contain values of jobs. */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Tenant"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly setTenant: {
        readonly parameters: {
            readonly query?: {
                readonly namespace?: string;
            };
            readonly header?: never;
            readonly path: {
                readonly key: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["TenantUpdate"];
            };
        };
        readonly responses: {
            /** @description The tenant */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Tenant"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly deleteTenant: {
        readonly parameters: {
            readonly query?: {
                readonly namespace?: string;
            };
            readonly header?: never;
            readonly path: {
                readonly key: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The tenant */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Tenant"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listReplays: {
        readonly parameters: {
            readonly query: {
                readonly name: string;
                readonly cursor?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description A page, which may be empty */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["ReplayPage"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly answerReplay: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["ReplayReport"];
            };
        };
        readonly responses: {
            /** @description The verdict */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": {
                        /** @enum {string} */
                        readonly verdict: "ok" | "retry" | "stale" | "refused";
                        readonly message?: string;
                        readonly id?: string;
                        readonly retryable?: boolean;
                        readonly recoveredAttempts?: number;
                        /** @enum {string} */
                        readonly state?: "scheduled" | "pending" | "running" | "retrying" | "completed" | "failed" | "cancelled";
                        readonly held?: boolean;
                        readonly error?: {
                            readonly name: string;
                            readonly message: string;
                        };
                        readonly begun?: boolean;
                        readonly ended?: readonly {
                            readonly id: string;
                            readonly check?: string;
                            readonly payloadCheck?: string;
                            /** @description JSON text. */
                            readonly result?: string;
                            readonly error?: components["schemas"]["ErrorReport"];
                            readonly signalKey?: string;
                            /** @constant */
                            readonly byKey?: true;
                        }[];
                        readonly signals?: number;
                        readonly askInMs?: number;
                        readonly outcomes?: readonly {
                            readonly index: number;
                            readonly jobId: string;
                            /** @enum {string} */
                            readonly state: "completed" | "failed" | "cancelled";
                            /** @description JSON text. */
                            readonly result?: string;
                            readonly error?: components["schemas"]["ErrorReport"];
                        }[];
                    };
                };
            };
            /** @description The job no longer exists */
            readonly 404: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listConnections: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description As this node sees them */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["ConnectionList"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly backup: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description A SQLite file */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/vnd.sqlite3": string;
                };
            };
            /** @description The store is not SQLite, or another backup is in progress */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly deleteUnreadable: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly id: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Its record could not be read, and was deleted */
            readonly 204: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            /** @description The record is readable, so it was not deleted */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly listKeys: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description All valid keys, sorted by name */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Keys"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly createKey: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["KeyRequest"];
            };
        };
        readonly responses: {
            /** @description The key's permissions and its secret, which is only returned once */
            readonly 201: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["KeyCreated"];
                };
            };
            /** @description A key with this name exists, or there are too many keys */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly changeKey: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["KeyChange"];
            };
        };
        readonly responses: {
            /** @description The updated key */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Key"];
                };
            };
            /** @description The key is defined in the configuration file, or it is the caller's own, and no key could create keys afterwards */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly revokeKey: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                readonly name: string;
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The revoked key */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Key"];
                };
            };
            /** @description Its record could not be read, and was deleted */
            readonly 204: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            /** @description The key is defined in the configuration file */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly signIn: {
        readonly parameters: {
            readonly query?: {
                readonly to?: string;
                readonly afresh?: boolean;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Redirect to the identity provider */
            readonly 302: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            /** @description Access denied, with the reason and what to do */
            readonly 403: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/html": string;
                };
            };
            /** @description The identity provider is unavailable */
            readonly 503: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/html": string;
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly finishSignIn: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Redirect to the dashboard, with a session cookie */
            readonly 302: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            /** @description The sign-in was not started in this browser */
            readonly 400: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/html": string;
                };
            };
            /** @description Access denied, with the reason and what to do */
            readonly 403: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/html": string;
                };
            };
            /** @description The identity provider is unavailable */
            readonly 503: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/html": string;
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly signOut: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Signed out */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["SignedOut"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly me: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The API key or the signed-in user */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Caller"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly graphql: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["GraphqlRequest"];
            };
        };
        readonly responses: {
            /** @description The data and any errors */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["GraphqlResult"];
                };
            };
            /** @description The document is missing or too complex */
            readonly 400: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/graphql-response+json": components["schemas"]["GraphqlResult"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly dashboard: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The page */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/html": string;
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly dashboardSettings: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The settings */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["DashboardSettings"];
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly openApi: {
        readonly parameters: {
            readonly query?: {
                readonly exact?: boolean;
                readonly generator?: "java" | "csharp" | "ruby";
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The OpenAPI document */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": {
                        readonly [key: string]: unknown;
                    };
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
    readonly docs: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The page */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/html": string;
                };
            };
            /** @description Refused */
            readonly default: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
        };
    };
}
