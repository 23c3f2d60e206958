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
         * @description A 202 means that the job is durable. A 504 means that nobody knows: repeat it with the same Idempotency-Key, which answers 200 with the job if it was accepted.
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
         * @description Every given condition must hold. A page may be shorter than its limit, even empty: only a null cursor ends the list. `previous` leads back, to jobs that have come since, too.
         */
        readonly get: operations["listJobs"];
        readonly put?: never;
        /**
         * Submit many jobs
         * @description A JSON array (at most 50000 jobs), or application/x-ndjson without end: one job per line, read as fast as they become durable. A bad job rejects only itself. The answer comes after the last line; with Accept: application/x-ndjson it is streamed, one line per job as soon as it is durable and a summary as the last line. Read it while you write.
         */
        readonly post: operations["submitJobs"];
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
         * Count the jobs of a filter
         * @description Repeat it with the cursor of the answer until that is null, and add the counts up.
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
         * @description At most 500 jobs per call: repeat it with the cursor of the answer until that is null. Without a filter, all: true is required.
         */
        readonly post: operations["retryJobs"];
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
         * @description At most 500 jobs per call: repeat it with the cursor of the answer until that is null. Without a filter, all: true is required.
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
         * Delete finished jobs for good by filter
         * @description At most 500 jobs per call: repeat it with the cursor of the answer until that is null. Without a filter, all: true is required.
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
         * Take failed jobs out of the inbox; they stay failed
         * @description At most 500 jobs per call: repeat it with the cursor of the answer until that is null. Without a filter, all: true is required.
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
         * Put dismissed jobs back into the inbox
         * @description At most 500 jobs per call: repeat it with the cursor of the answer until that is null. Without a filter, all: true is required.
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
         * Change a job that waits
         * @description What is left out stays. Either the whole change is there when it starts, or none of it: then it has started, and the answer is a 409.
         */
        readonly patch: operations["updateJob"];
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
         * Run a finished job again
         * @description With a payload in the body it runs with that one; its log tells what it was. Steps that are done, and the checkpoint, are kept, unless it is to begin anew: fromStart. A completed job runs again only with that.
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
        /** Lines that the job's attempts have logged */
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
        /** Steps that the job's attempts have completed, with their results */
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
         * Delete a finished job for good
         * @description Its record, log and steps are gone when this answers, and so is what its flow and its children there had of it. Its id, and its Idempotency-Key, are free.
         */
        readonly post: operations["purgeJob"];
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
         * @description Changes that any node makes are told on every node. Besides `job` there are `reset` (events are missing), `cut` (you read too slowly), and `bye` (the stream ends). Come back with Last-Event-ID. A first `hello` tells where the stream begins. After a `reset` read again what you need.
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
         * @description Changes that any node makes are told on every node. Besides `job` there are `reset` (events are missing), `cut` (you read too slowly), and `bye` (the stream ends). Come back with Last-Event-ID. Without Last-Event-ID it begins with the current state, which also follows a `reset`.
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
        /** Get a queue's settings, and what of its limits is in use */
        readonly get: operations["getQueue"];
        /** Pause a queue, or set its limits: they hold for all nodes together */
        readonly put: operations["setQueue"];
        readonly post?: never;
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
         * Pause all queues, or all of a namespace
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
         * Resume all queues, or all of a namespace
         * @description Queues and namespaces that were paused by themselves stay paused.
         */
        readonly post: operations["resumeQueues"];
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
         * @description The newest first. A page may be shorter than its limit, even empty: only a null cursor ends the list.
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
         * @description A 504 means that nobody knows: with an own id, PUT /schedule/{id} repeats it.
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
         * Create a schedule, or give it another spec
         * @description Everything that is left out has its default again. Times that were due before are decided by the old spec: no fire is lost or repeated. A paused schedule stays paused, one that has ended goes on.
         */
        readonly put: operations["putSchedule"];
        readonly post?: never;
        /**
         * Delete a schedule
         * @description Jobs that it made stay; nothing that waits is made any more.
         */
        readonly delete: operations["deleteSchedule"];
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
         * Stop a schedule from firing
         * @description What comes while it is paused is noted in the ledger and never made up for.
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
         * Let a paused schedule fire again
         * @description From its next time on. One that is not paused stays as it is.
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
         * The times that come next
         * @description Times that don't fire are told as well, with the reason. A fire's job is due at its time, or later by the jitter.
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
         * The times at which a schedule would fire
         * @description Nothing is stored. With the `id` of a schedule that is there, these are the times that it would have after a PUT; with its job, too, `change` says what that would do. Times that don't fire are told as well, with the reason. A fire's job is due at its time, or later by the jitter.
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
         * The ledger: what was decided about each nominal time
         * @description The latest 1000 lines are kept.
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
         * Fire now
         * @description Whatever the rule and the overlap policy say, paused or not. It does not count as one of the schedule's fires. Each call makes a job.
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
         * Make the jobs of past times that have none
         * @description Of all nominal times from `from` to `to`, as far as they are decided. Times that have a job, or had one by the ledger, are left as they are: the call may be repeated.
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
        /** List the calendars that schedules can name */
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
         * Make a calendar, or give it other dates
         * @description Schedules that name it heed the dates from their next fire on, on every node within about a second.
         */
        readonly put: operations["putCalendar"];
        readonly post?: never;
        /**
         * Delete a calendar
         * @description Schedules that name it go on; nothing is excluded by it any more.
         */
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
         * Submit jobs that wait for one another
         * @description A 202 means that the flow is durable: its jobs are made as their parents end. A 504 means that nobody knows: repeat it with the same Idempotency-Key or own id.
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
         * @description The newest first, without their jobs. A page may be shorter than its limit, even empty: only a null cursor ends the list.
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
         * @description Jobs that wait are not made any more, compensations neither; open ones are stopped.
         */
        readonly delete: operations["cancelFlow"];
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
         * Run again what did not complete
         * @description Jobs that failed, were cancelled or skipped get another chance, in order. Completed ones stay, compensations that ran as well.
         */
        readonly post: operations["retryFlow"];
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
        /** List failed jobs grouped by error, the latest first */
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
        /** Raise no job.failed alerts for this error for a while */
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
        /** List alert rules, those of the configuration file too */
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
         * List incidents, those that are over too
         * @description Those that were first seen last come first. Only a null cursor ends the list.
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
        /** How many events of each kind this node took on since its start */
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
        /** Tell a channel something, and wait for what comes of it */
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
        /** Tell nobody of an incident for a while, but that it is over */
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
         * Say that an incident is over that nothing else ends
         * @description Of a node that was removed, for instance. Whoever was told of it is told that it is closed.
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
         * Have the events of jobs sent to a receiver
         * @description It hears of what happens from now on, on other nodes within some seconds.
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
        /** Get a webhook, and how far its receiver is */
        readonly get: operations["getWebhook"];
        /**
         * Give a webhook other settings
         * @description What is left out has its default; a secret that is left out stays as it is.
         */
        readonly put: operations["putWebhook"];
        readonly post?: never;
        /** Delete a webhook; what waits is sent no more */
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
        /** Send nothing for a while; events wait */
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
        /** Send what waits, and what comes */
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
         * Go on with an earlier event, or a later one
         * @description `from`: with the first kept event that came then; `sequence`: with this one.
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
        /** Send an event that is none, and say what came of it */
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
    readonly "/files/jobs": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /** Read a CSV, Excel, JSON or YAML file of jobs, and submit nothing */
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
        /** Read the dates of a file, and store nothing */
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
        /** Is the process alive? */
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
        /** Can the node do its work? */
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
        /** What the node measures of itself, for Prometheus */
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
        /** The handlers that are loaded on this node, and what is wrong with which file */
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
        /** Read this node's handlers folder again, as SIGHUP does */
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
        /** The nodes and the owners of the shards */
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
        /** Let a node finish its work and leave */
        readonly post: operations["drainNode"];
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
         * Download the embedded store as it is at this moment
         * @description Needs the scope `read`, too. `Backup-Time` is the moment.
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
         * @description `orrery doctor`, the log and error responses name such records.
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
         * Make an API key
         * @description It holds on every node within a second. Where no key was asked for, keys are from now on: the first one needs the scope admin.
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
         * Let a key do more or less, or give it an end
         * @description What is left out stays. Event streams that it opened end, and can come back.
         */
        readonly put: operations["changeKey"];
        readonly post?: never;
        /**
         * Revoke a key
         * @description It is refused on every node within a second, and what it has opened ends.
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
        /** Where the identity provider sends browsers back to */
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
         * Query, change and follow by GraphQL
         * @description Each field that asks needs the scope of the request that it stands for, and counts as one for the key's rate. Subscriptions need `Accept: text/event-stream`.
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
        /** What the dashboard shows of the node and the key */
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
        /** This document */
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
        /** This document for people */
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
            }[];
            /** @description Of a conflict: the id that is already in use. */
            readonly id?: string;
            /** @description Of a 401 where people sign in: where a browser does. */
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
            /** @description How late the attempt under way was started, ms. */
            readonly lag: number | null;
            /** Format: date-time */
            readonly at: string;
        };
        /** @description In a path, write `/` as `,` or `%2F`. */
        readonly JobId: string;
        /** @enum {string} */
        readonly JobStateName: "scheduled" | "pending" | "running" | "retrying" | "completed" | "failed" | "cancelled";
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
            /** @description The failure group of a failed job. */
            readonly failure: string | null;
            readonly progress: number | null;
            /** Format: date-time */
            readonly createdAt: string;
            /** Format: date-time */
            readonly runAt: string;
            /** @description Unless it has begun by then it is cancelled. */
            readonly expiresAt: string | null;
            readonly startedAt: string | null;
            readonly finishedAt: string | null;
            readonly attempt: number;
            readonly maxAttempts: number;
            readonly attempts: readonly components["schemas"]["Attempt"][];
            readonly sla: {
                readonly startBy: string | null;
                readonly finishBy: string | null;
                readonly succeedBy: string | null;
                readonly breached: readonly ("start" | "finish" | "success")[];
            };
            readonly tags: readonly string[];
            readonly scheduleId: string | null;
            readonly flowId: string | null;
            /** @description The job whose handler submitted it. */
            readonly submittedBy: string | null;
            /** @description Ids of the jobs that its handler submitted with its successful end. */
            readonly submitted: readonly string[];
            /** @description The key, `jwt:` and the subject, or `oidc:` and who signed in. */
            readonly submitter: string | null;
            /** @description Who changed it last, or had it run again or at once. */
            readonly changedBy: string | null;
            /** @description Who cancelled it last. */
            readonly cancelledBy: string | null;
            readonly shard: number;
            readonly node: string | null;
            readonly traceId: string | null;
            /** @description Why a due job does not run yet. */
            readonly waiting: {
                /** @enum {string} */
                readonly reason: "handler-unknown" | "queue-paused" | "concurrency-limit" | "rate-limit" | "no-free-slot";
                readonly detail: string;
            } | null;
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
            };
            readonly timeout: number | null;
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
            /** @description One more with every change. */
            readonly version: number;
            /** @description What may surprise whoever asked for it so. */
            readonly warnings?: readonly string[];
        };
        readonly ErrorReport: {
            readonly name: string;
            readonly message: string;
            readonly stack?: string;
            /** @description As systems and libraries number their errors: ECONNREFUSED, 23505. */
            readonly code?: string | number;
            /** @description What else they say of it: status, errno, constraint, stderr. */
            readonly details?: {
                readonly [key: string]: string | number | boolean;
            };
            /** @description What led to it. */
            readonly cause?: components["schemas"]["ErrorReport"];
            /** @description Those that it gathers. */
            readonly errors?: readonly components["schemas"]["ErrorReport"][];
        };
        readonly Attempt: {
            readonly number: number;
            readonly node: string;
            /** Format: date-time */
            readonly startedAt: string;
            /** Format: date-time */
            readonly finishedAt: string;
            /**
             * @description An interrupted one is repeated under its number, and so is one by which the handler postponed the job: its error is named Postponed.
             * @enum {string}
             */
            readonly outcome: "ok" | "error" | "timeout" | "lost" | "cancelled" | "interrupted";
            readonly error: components["schemas"]["ErrorReport"] | null;
        };
        /** @description With `Prefer: return=minimal`. */
        readonly AcceptedJob: {
            readonly id: components["schemas"]["JobId"];
            /** @description What may surprise whoever asked for it so. */
            readonly warnings?: readonly string[];
        };
        readonly Schedule: {
            readonly id: components["schemas"]["ScheduleId"];
            /** @description How its rule is read: 1 for the first way, 2 for the present one. */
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
             * @description In UTC. A local time that the clock skips has the offset from before the change.
             */
            readonly startAt?: string;
            /**
             * Format: date-time
             * @description In UTC. A local time that the clock skips has the offset from before the change.
             */
            readonly endAt?: string;
            readonly count?: number;
            /**
             * Format: int64
             * @description Milliseconds.
             */
            readonly jitter: number;
            /** @enum {string} */
            readonly overlap: "skip" | "queue-one" | "queue-all" | "allow" | "cancel-previous";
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
            /** @description What each fire makes instead of a job, as it was asked for. */
            readonly flow?: {
                readonly [key: string]: unknown;
            };
            /** @enum {string} */
            readonly state: "active" | "paused" | "ended" | "deleted";
            readonly pauseNote: string | null;
            /** Format: date-time */
            readonly createdAt: string;
            /** @description When it fires next; null: not any more, or not while it is paused. */
            readonly nextAt: string | null;
            /** @description Fires so far, without triggers and backfills. */
            readonly fired: number;
            /** @description The latest job that it made. */
            readonly last: {
                /** Format: date-time */
                readonly nominalAt: string;
                readonly jobId: components["schemas"]["JobId"] | null;
                /** @description Of a schedule that makes flows. */
                readonly flowId?: string;
                /** @description Of that job or flow, as long as it is kept. Only in answers to GET. */
                readonly state?: string;
            } | null;
            /** @description Fires that wait for the run before them. */
            readonly waiting: number;
            /** @description Runs that failed in a row, with `pauseAfterFailures` or `alertAfterFailures`. */
            readonly failures?: number;
            /** @description One more with every change. */
            readonly version: number;
            /** @description What may surprise whoever asked for it so. */
            readonly warnings?: readonly string[];
        };
        /** @description must be 1 to 150 of A-Z a-z 0-9 . _ : ~ + = - and not "." or ".." */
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
            };
            /**
             * Format: int64
             * @description Milliseconds.
             */
            readonly timeout?: number;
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
            /**
             * Format: int64
             * @description Milliseconds.
             */
            readonly expires?: number;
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
            };
        };
        readonly JobRequest: {
            /**
             * @description The handler's name.
             * @example send-invoice
             */
            readonly name: string;
            /** @description Any JSON, at most 256 KiB. */
            readonly payload?: unknown;
            /** @description The queue. If omitted: the queue of the API key, or `default`. */
            readonly queue?: string;
            /**
             * @description 9 goes first.
             * @default 0
             */
            readonly priority?: number;
            readonly retry?: components["schemas"]["RetryRequest"];
            /** @description The longest that an attempt may take. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 604800000 ms. */
            readonly timeout?: number | string;
            /** @description A job that has not begun by then is cancelled: a duration, counted from when it is due, or a time. One that has begun is retried as ever. */
            readonly expires?: number | string;
            /** @description By when it is to have started, ended (however) and completed, after its time. What is missed is noted at once, and raised as an alert. */
            readonly sla?: {
                /** @description Alert when it has not started that long after its time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly startWithin?: number | string;
                /** @description Alert when it has not ended that long after its time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly finishWithin?: number | string;
                /** @description Alert when it has not completed that long after its time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly succeedWithin?: number | string;
            };
            /**
             * @description Whether a lost attempt is made again.
             * @enum {string}
             */
            readonly delivery?: "at-least-once" | "at-most-once";
            /** @description A tag. */
            readonly tags?: readonly string[];
            readonly retention?: {
                /** @description How long it is kept when it has completed. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly completed?: number | string;
                /** @description How long it is kept when it has failed or was cancelled. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly failed?: number | string;
            };
            /** @description One of a tenant, say: the queue's limits of each key hold for it. */
            readonly concurrencyKey?: string;
            /** @description An id of your own. */
            readonly id?: components["schemas"]["JobId"];
            /** @description Start then, as in 2027-01-01T00:00:00Z. */
            readonly runAt?: components["schemas"]["Instant"];
            /** @description Start that much later. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
            readonly delay?: number | string;
            /** @description While a job of the key is not over, there is no other. */
            readonly unique?: {
                /** @example invoice-7 */
                readonly key: string;
                /** @description From a job's acceptance on no other one of the key, though it be completed. */
                readonly window?: number | string;
                /**
                 * @description queue-one: while the job of the key runs, one more waits for its end, which is the latest of those that come meanwhile.
                 * @default reject
                 * @enum {string}
                 */
                readonly onConflict?: "reject" | "keep" | "replace" | "queue-one";
            };
            /** @description Of the submissions of the key, the last runs after `wait`. */
            readonly debounce?: {
                /** @example invoice-7 */
                readonly key: string;
                /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
                readonly wait: number | string;
                /** @description From the first submission on, however many follow. */
                readonly maxWait?: number | string;
            };
            /** @description One run per period: the first at once, the last at its end. */
            readonly throttle?: {
                /** @example invoice-7 */
                readonly key: string;
                /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
                readonly every: number | string;
            };
            /** @description Makes it the job of a new recurring schedule, under the id. */
            readonly schedule?: components["schemas"]["ScheduleTiming"];
        };
        readonly RetryRequest: {
            /** @description Attempts in all, the first included. */
            readonly attempts?: number;
            /**
             * @description Whether delays between attempts grow.
             * @enum {string}
             */
            readonly backoff?: "exponential" | "fixed";
            /** @description The delay before the first retry. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
            readonly base?: number | string;
            /** @description By how much delays grow. */
            readonly factor?: number;
            /** @description The longest delay between attempts. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
            readonly max?: number | string;
            /** @description The share by which delays vary. */
            readonly jitter?: number;
            /** @description Only errors of these names are retried. */
            readonly on?: readonly string[];
            /** @description Errors of these names are never retried. */
            readonly notOn?: readonly string[];
        };
        /**
         * Format: date-time
         * @description ISO 8601 with a zone, 1970 to 2199.
         */
        readonly Instant: string;
        readonly ScheduleTiming: {
            /**
             * @description How the rule is read; 1: as schedules were that were made before there were readings.
             * @default 2
             */
            readonly reading?: 1 | 2;
            /**
             * @description 5 or 6 fields, with names, L, # and W, or a macro such as @daily.
             * @example 0 2 * * *
             */
            readonly cron?: string;
            /**
             * @description Whose cron text it is: they differ in their fields and the numbers of weekdays.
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
             * @description IANA name.
             * @default UTC
             */
            readonly timezone?: string;
            /** @description Nothing fires before. */
            readonly startAt?: components["schemas"]["ZonedMoment"];
            /** @description Nothing fires after. */
            readonly endAt?: components["schemas"]["ZonedMoment"];
            /** @description Fires in all. */
            readonly count?: number;
            /** @description By when each run must have succeeded: the first such local time after its own. */
            readonly succeedBy?: string;
            /** @description So many runs that fail in a row pause it; resuming counts anew. */
            readonly pauseAfterFailures?: number;
            /** @description So many runs that fail in a row raise `schedule.failing`; the next success resolves it. */
            readonly alertAfterFailures?: number;
            /** @description Each fire is late by up to this, at most a day; the same one always by the same. */
            readonly jitter?: number | string;
            /** @description The part of each day in which it fires, both ends included; an `every` begins anew with it. */
            readonly daily?: {
                readonly from: string;
                readonly to: string;
            };
            /**
             * @default skip
             * @enum {string}
             */
            readonly overlap?: "skip" | "queue-one" | "queue-all" | "allow" | "cancel-previous";
            readonly misfire?: {
                /**
                 * @default fire-once
                 * @enum {string}
                 */
                readonly policy?: "fire-once" | "skip" | "catch-up";
                /** @description Older fires are never made up for. */
                readonly window?: number | string;
                /**
                 * @description Fires that a catch-up makes up for.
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
                /** @description Local dates on which nothing fires, or single times, like 2027-12-25T09:00. */
                readonly dates?: readonly string[];
                /** @description Names of calendars, on whose dates nothing fires. */
                readonly calendars?: readonly string[];
                /** @description True: Saturdays and Sundays are excluded dates too. */
                readonly weekends?: boolean;
                /**
                 * @description Where times of excluded dates go: to the nearest day from Monday to Friday that is not excluded.
                 * @enum {string}
                 */
                readonly move?: "next-workday" | "previous-workday";
            };
        };
        /** @description must be an existing date and time from 1970 to 2199, like 2027-01-01T08:00 in the schedule's zone, or with a zone like 2027-01-01T08:00:00Z */
        readonly ZonedMoment: string;
        readonly BulkAnswer: {
            readonly accepted: number;
            readonly rejected: number;
            readonly jobs: readonly {
                readonly index: number;
                readonly id: components["schemas"]["JobId"];
                /** @description What may surprise whoever asked for it so. */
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
                }[];
                /**
                 * @description Of a 409: the id is not that of a job of yours. Absent: it is.
                 * @constant
                 */
                readonly takenBy?: "others";
            }[];
            /** @description Counted, but not listed: the lists are bounded. */
            readonly omitted?: {
                readonly jobs: number;
                readonly errors: number;
            };
            /** @description Why the node stopped reading before the stream's end. */
            readonly incomplete?: string;
        };
        readonly JobPage: {
            readonly jobs: readonly components["schemas"]["Job"][];
            /** @description Null: this was the last page. */
            readonly cursor: string | null;
            /** @description Ask with before= this for the page before; null: this is the first one. */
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
            /** @description With `by`: the jobs of each concurrency key in each queue. */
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
             * @description Now, or `to` if earlier. As `to`, it leaves out later jobs.
             */
            readonly at: string;
            /** @description Null: this was the last page. */
            readonly cursor: string | null;
        };
        readonly JobActionAnswer: {
            readonly matched: number;
            readonly done: number;
            readonly refused: number;
            /** @description Null: this was the last page. */
            readonly cursor: string | null;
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
            /** @description A part of the payload, the error, the name or a tag, in any case. */
            readonly search?: string;
            /** @description Created at or after. */
            readonly from?: components["schemas"]["Instant"];
            /** @description Created before. */
            readonly to?: components["schemas"]["Instant"];
            /** @description Only these jobs. */
            readonly ids?: readonly components["schemas"]["JobId"][];
            /** @description an empty filter means every job: ask for that with all: true */
            readonly all?: boolean;
            /** @description Jobs that one call may touch. */
            readonly limit?: number;
            /** @description From the page before; null there means that it was the last. */
            readonly cursor?: string;
            /** @description Begins anew: no step and no checkpoint is kept. Completed jobs run again only so. */
            readonly fromStart?: boolean;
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
            /** @description A part of the payload, the error, the name or a tag, in any case. */
            readonly search?: string;
            /** @description Created at or after. */
            readonly from?: components["schemas"]["Instant"];
            /** @description Created before. */
            readonly to?: components["schemas"]["Instant"];
            /** @description Only these jobs. */
            readonly ids?: readonly components["schemas"]["JobId"][];
            /** @description an empty filter means every job: ask for that with all: true */
            readonly all?: boolean;
            /** @description Jobs that one call may touch. */
            readonly limit?: number;
            /** @description From the page before; null there means that it was the last. */
            readonly cursor?: string;
        };
        readonly JobRetryRequest: {
            /** @description Any JSON, at most 256 KiB. */
            readonly payload?: unknown;
            /** @description Begins anew: no step and no checkpoint is kept. Completed jobs run again only so. */
            readonly fromStart?: boolean;
        };
        readonly JobLog: {
            readonly lines: readonly {
                readonly n: number;
                readonly text: string;
            }[];
            /** @description Ask with after= this for later lines. */
            readonly next: number;
        };
        readonly JobSteps: {
            readonly steps: readonly {
                readonly name: string;
                readonly result: unknown;
            }[];
            /** @description Only if the page was cut at 8 MiB: pass it as `after` to get the following steps. */
            readonly next?: number;
        };
        readonly JobUpdate: {
            readonly runAt?: components["schemas"]["Instant"];
            /** @description From now on. */
            readonly delay?: number | string;
            /** @description Any JSON, at most 256 KiB. */
            readonly payload?: unknown;
            /** @description The queue. */
            readonly queue?: string;
            /** @description 9 goes first. */
            readonly priority?: number;
            /** @description What of it is left out stays. */
            readonly retry?: components["schemas"]["RetryRequest"];
            /** @description Null: none. */
            readonly timeout?: (number | string) | null;
            /** @description Null: none. */
            readonly expires?: (number | string) | null;
            /** @description A tag. */
            readonly tags?: readonly string[];
            /** @description Null: none. */
            readonly concurrencyKey?: string | null;
        };
        readonly PurgedJob: {
            readonly id: components["schemas"]["JobId"];
        };
        readonly Queues: {
            readonly queues: readonly components["schemas"]["Queue"][];
            readonly paused: components["schemas"]["QueuePauses"];
        };
        readonly Queue: {
            readonly name: string;
            readonly paused: boolean;
            /** @description `*` while all queues are paused, `NAME.*` while those of its namespace are. It then starts no job, whatever `paused` says. */
            readonly pausedBy?: string;
            readonly concurrency: number | null;
            readonly rate: {
                readonly limit: number;
                /** @description A span by name, or ms. */
                readonly per: ("second" | "minute" | "hour" | "day") | number;
            } | null;
            readonly perKey: {
                readonly concurrency: number | null;
                readonly rate: {
                    readonly limit: number;
                    /** @description A span by name, or ms. */
                    readonly per: ("second" | "minute" | "hour" | "day") | number;
                } | null;
            };
            /** @description Keys with limits of their own, if any; null: as in `perKey`. */
            readonly keys?: {
                readonly [key: string]: {
                    readonly concurrency: number | null;
                    readonly rate: {
                        readonly limit: number;
                        /** @description A span by name, or ms. */
                        readonly per: ("second" | "minute" | "hour" | "day") | number;
                    } | null;
                };
            };
            readonly inUse: {
                /** @description Attempts under way on all nodes. */
                readonly running: number;
                /** @description Starts within the rate's last span. */
                readonly starts: number | null;
            };
        };
        readonly QueuePauses: {
            /** @description All queues are paused. */
            readonly all: boolean;
            /** @description The namespaces whose queues are paused. */
            readonly namespaces: readonly string[];
        };
        readonly QueueUpdate: {
            /** @description A paused queue starts no job. */
            readonly paused?: boolean;
            /** @description Jobs of it that may run at once on all nodes; null: no limit. */
            readonly concurrency?: number | null;
            /** @description How fast jobs are started; null: as fast as they come. */
            readonly rate?: {
                /** @description Starts in any span of that length. */
                readonly limit: number;
                readonly per: ("second" | "minute" | "hour" | "day") | (number | string) | string;
            } | null;
            /** @description Limits of each concurrency key; null: none. */
            readonly perKey?: {
                /** @description The same of each concurrency key. */
                readonly concurrency?: number | null;
                /** @description How fast jobs are started; null: as fast as they come. */
                readonly rate?: {
                    /** @description Starts in any span of that length. */
                    readonly limit: number;
                    readonly per: ("second" | "minute" | "hour" | "day") | (number | string) | string;
                } | null;
            } | null;
            /** @description Limits of single concurrency keys, which go before `perKey`. Keys that are left out stay as they are; null removes a key's limits, or one of them. */
            readonly keys?: {
                readonly [key: string]: {
                    readonly concurrency?: number | null;
                    /** @description How fast jobs are started; null: as fast as they come. */
                    readonly rate?: {
                        /** @description Starts in any span of that length. */
                        readonly limit: number;
                        readonly per: ("second" | "minute" | "hour" | "day") | (number | string) | string;
                    } | null;
                } | null;
            };
        };
        readonly QueuePauseRequest: {
            /** @description Only the queue of this name, and those whose names continue it after a dot. */
            readonly namespace?: string;
        };
        readonly SchedulePage: {
            readonly schedules: readonly components["schemas"]["Schedule"][];
            /** @description Null: this was the last page. */
            readonly cursor: string | null;
        };
        readonly ScheduleRequest: {
            readonly id?: components["schemas"]["ScheduleId"];
            /**
             * @description How the rule is read; 1: as schedules were that were made before there were readings.
             * @default 2
             */
            readonly reading?: 1 | 2;
            /**
             * @description 5 or 6 fields, with names, L, # and W, or a macro such as @daily.
             * @example 0 2 * * *
             */
            readonly cron?: string;
            /**
             * @description Whose cron text it is: they differ in their fields and the numbers of weekdays.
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
             * @description IANA name.
             * @default UTC
             */
            readonly timezone?: string;
            /** @description Nothing fires before. */
            readonly startAt?: components["schemas"]["ZonedMoment"];
            /** @description Nothing fires after. */
            readonly endAt?: components["schemas"]["ZonedMoment"];
            /** @description Fires in all. */
            readonly count?: number;
            /** @description By when each run must have succeeded: the first such local time after its own. */
            readonly succeedBy?: string;
            /** @description So many runs that fail in a row pause it; resuming counts anew. */
            readonly pauseAfterFailures?: number;
            /** @description So many runs that fail in a row raise `schedule.failing`; the next success resolves it. */
            readonly alertAfterFailures?: number;
            /** @description Each fire is late by up to this, at most a day; the same one always by the same. */
            readonly jitter?: number | string;
            /** @description The part of each day in which it fires, both ends included; an `every` begins anew with it. */
            readonly daily?: {
                readonly from: string;
                readonly to: string;
            };
            /**
             * @default skip
             * @enum {string}
             */
            readonly overlap?: "skip" | "queue-one" | "queue-all" | "allow" | "cancel-previous";
            readonly misfire?: {
                /**
                 * @default fire-once
                 * @enum {string}
                 */
                readonly policy?: "fire-once" | "skip" | "catch-up";
                /** @description Older fires are never made up for. */
                readonly window?: number | string;
                /**
                 * @description Fires that a catch-up makes up for.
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
                /** @description Local dates on which nothing fires, or single times, like 2027-12-25T09:00. */
                readonly dates?: readonly string[];
                /** @description Names of calendars, on whose dates nothing fires. */
                readonly calendars?: readonly string[];
                /** @description True: Saturdays and Sundays are excluded dates too. */
                readonly weekends?: boolean;
                /**
                 * @description Where times of excluded dates go: to the nearest day from Monday to Friday that is not excluded.
                 * @enum {string}
                 */
                readonly move?: "next-workday" | "previous-workday";
            };
            /** @description What each fire makes; or a `flow`. */
            readonly job?: components["schemas"]["JobTemplateRequest"];
            /** @description What each fire makes instead of a job: as for `POST /flow`, without `id`. */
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
            /** @description Any JSON, at most 256 KiB. */
            readonly payload?: unknown;
            /** @description The queue. If omitted: the queue of the API key, or `default`. */
            readonly queue?: string;
            /**
             * @description 9 goes first.
             * @default 0
             */
            readonly priority?: number;
            readonly retry?: components["schemas"]["RetryRequest"];
            /** @description The longest that an attempt may take. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 604800000 ms. */
            readonly timeout?: number | string;
            /** @description A job that has not begun by then is cancelled: a duration, counted from when it is due, or a time. One that has begun is retried as ever. */
            readonly expires?: number | string;
            /** @description By when it is to have started, ended (however) and completed, after its time. What is missed is noted at once, and raised as an alert. */
            readonly sla?: {
                /** @description Alert when it has not started that long after its time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly startWithin?: number | string;
                /** @description Alert when it has not ended that long after its time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly finishWithin?: number | string;
                /** @description Alert when it has not completed that long after its time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly succeedWithin?: number | string;
            };
            /**
             * @description Whether a lost attempt is made again.
             * @enum {string}
             */
            readonly delivery?: "at-least-once" | "at-most-once";
            /** @description A tag. */
            readonly tags?: readonly string[];
            readonly retention?: {
                /** @description How long it is kept when it has completed. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly completed?: number | string;
                /** @description How long it is kept when it has failed or was cancelled. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly failed?: number | string;
            };
            /** @description One of a tenant, say: the queue's limits of each key hold for it. */
            readonly concurrencyKey?: string;
            readonly id?: never;
            readonly runAt?: never;
            readonly delay?: never;
            readonly schedule?: never;
            readonly unique?: never;
            readonly debounce?: never;
            readonly throttle?: never;
        };
        readonly SchedulePause: {
            /** @description Why, for people. */
            readonly note?: string | null;
        };
        readonly ScheduleNext: {
            readonly next: readonly {
                /** Format: date-time */
                readonly at: string;
                /** @description The wall clock's time in the schedule's zone. */
                readonly local: string;
                readonly fires: boolean;
                /**
                 * @description What is special about it.
                 * @enum {string}
                 */
                readonly note?: "dst-gap" | "dst-overlap" | "excluded" | "moved";
            }[];
        };
        readonly SchedulePreviewed: {
            readonly next: readonly {
                /** Format: date-time */
                readonly at: string;
                /** @description The wall clock's time in the schedule's zone. */
                readonly local: string;
                readonly fires: boolean;
                /**
                 * @description What is special about it.
                 * @enum {string}
                 */
                readonly note?: "dst-gap" | "dst-overlap" | "excluded" | "moved";
            }[];
            /**
             * @description What a PUT would do.
             * @enum {string}
             */
            readonly change?: "created" | "changed" | "unchanged";
            /** @description What may surprise whoever asked for it so. */
            readonly warnings?: readonly string[];
        };
        readonly SchedulePreviewRequest: {
            readonly id?: components["schemas"]["ScheduleId"];
            /**
             * @description How the rule is read; 1: as schedules were that were made before there were readings.
             * @default 2
             */
            readonly reading?: 1 | 2;
            /**
             * @description 5 or 6 fields, with names, L, # and W, or a macro such as @daily.
             * @example 0 2 * * *
             */
            readonly cron?: string;
            /**
             * @description Whose cron text it is: they differ in their fields and the numbers of weekdays.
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
             * @description IANA name.
             * @default UTC
             */
            readonly timezone?: string;
            /** @description Nothing fires before. */
            readonly startAt?: components["schemas"]["ZonedMoment"];
            /** @description Nothing fires after. */
            readonly endAt?: components["schemas"]["ZonedMoment"];
            /** @description Fires in all. */
            readonly count?: number;
            /** @description By when each run must have succeeded: the first such local time after its own. */
            readonly succeedBy?: string;
            /** @description So many runs that fail in a row pause it; resuming counts anew. */
            readonly pauseAfterFailures?: number;
            /** @description So many runs that fail in a row raise `schedule.failing`; the next success resolves it. */
            readonly alertAfterFailures?: number;
            /** @description Each fire is late by up to this, at most a day; the same one always by the same. */
            readonly jitter?: number | string;
            /** @description The part of each day in which it fires, both ends included; an `every` begins anew with it. */
            readonly daily?: {
                readonly from: string;
                readonly to: string;
            };
            /**
             * @default skip
             * @enum {string}
             */
            readonly overlap?: "skip" | "queue-one" | "queue-all" | "allow" | "cancel-previous";
            readonly misfire?: {
                /**
                 * @default fire-once
                 * @enum {string}
                 */
                readonly policy?: "fire-once" | "skip" | "catch-up";
                /** @description Older fires are never made up for. */
                readonly window?: number | string;
                /**
                 * @description Fires that a catch-up makes up for.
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
                /** @description Local dates on which nothing fires, or single times, like 2027-12-25T09:00. */
                readonly dates?: readonly string[];
                /** @description Names of calendars, on whose dates nothing fires. */
                readonly calendars?: readonly string[];
                /** @description True: Saturdays and Sundays are excluded dates too. */
                readonly weekends?: boolean;
                /**
                 * @description Where times of excluded dates go: to the nearest day from Monday to Friday that is not excluded.
                 * @enum {string}
                 */
                readonly move?: "next-workday" | "previous-workday";
            };
            readonly job?: components["schemas"]["JobTemplateRequest"];
            /** @description What each fire makes instead of a job: as for `POST /flow`, without `id`. */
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
                /** @description Of a schedule that makes flows. */
                readonly flowId?: string;
                /** @description Who decided. */
                readonly node: string;
                /**
                 * Format: date-time
                 * @description When it was decided.
                 */
                readonly at: string;
            }[];
            /** @description Ask with after= this for more; null: no more. */
            readonly cursor: string | null;
        };
        readonly ScheduleTriggered: {
            readonly jobId: components["schemas"]["JobId"] | null;
            /** @description Of a schedule that makes flows. */
            readonly flowId?: string;
        };
        readonly ScheduleBackfilled: {
            /** @description Of a schedule that makes flows: their ids. */
            readonly jobIds: readonly components["schemas"]["JobId"][];
            /** @description Too many for one request: repeat it from here on. Null: it is done. */
            readonly next: string | null;
        };
        readonly ScheduleBackfill: {
            /** @description The first nominal time, included. */
            readonly from: components["schemas"]["Instant"];
            /** @description The last one, included. */
            readonly to: components["schemas"]["Instant"];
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
             * @description Local dates on which nothing fires.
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
            /** @description 1, and one more with every retry. */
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
            readonly callbackJobId: components["schemas"]["JobId"] | null;
            /** @description The schedule that started it. */
            readonly scheduleId?: string;
            /**
             * Format: date-time
             * @description The time of that fire.
             */
            readonly scheduledFor?: string;
            /**
             * Format: date-time
             * @description When it must have completed.
             */
            readonly succeedBy?: string;
            /** @description Whether it has missed `succeedBy`. */
            readonly late?: boolean;
            /** @description One more with every change. */
            readonly version: number;
            readonly jobs: readonly {
                readonly key: string;
                readonly name: string;
                readonly state: components["schemas"]["FlowNodeState"];
                /** @description Null: there is no job of it. */
                readonly jobId: components["schemas"]["JobId"] | null;
                /** @description Why its job could not be made: another job has its id. */
                readonly error?: {
                    readonly name: string;
                    readonly message: string;
                };
                readonly dependsOn: readonly {
                    readonly key: string;
                    /** @enum {string} */
                    readonly onFailure: "fail" | "ignore" | "compensate";
                }[];
            }[];
            /** @description What may surprise whoever asked for it so. */
            readonly warnings?: readonly string[];
        };
        /** @description must be 1 to 99 of A-Z a-z 0-9 . _ : ~ + = - and not "." or ".." */
        readonly FlowId: string;
        /** @enum {string} */
        readonly FlowStateName: "running" | "cancelling" | "completed" | "failed" | "cancelled";
        /** @enum {string} */
        readonly FlowNodeState: "waiting" | "active" | "completed" | "failed" | "cancelled" | "skipped";
        readonly FlowRequest: {
            readonly id?: components["schemas"]["FlowId"];
            readonly jobs: readonly components["schemas"]["FlowNodeRequest"][];
            /**
             * @description For edges that say nothing, and for jobs without children.
             * @default fail
             */
            readonly onFailure?: components["schemas"]["FlowPolicy"];
            /** @description A job that is made when all others are over. Its payload, an object, gets the member `flow`: how it went. An `http` job sends that as its body, unless it has one. */
            readonly callback?: components["schemas"]["FlowJobRequest"];
        };
        readonly FlowNodeRequest: {
            /** @description Unique in the flow; the job's name, unless given. The job's id is <flow>/<key>. */
            readonly key?: string;
            readonly job: components["schemas"]["FlowJobRequest"];
            /** @description Jobs that must be over before this one is made. */
            readonly dependsOn?: readonly components["schemas"]["FlowParent"][];
        };
        readonly FlowJobRequest: {
            /**
             * @description The handler's name.
             * @example send-invoice
             */
            readonly name: string;
            /** @description Any JSON, at most 256 KiB. */
            readonly payload?: unknown;
            /** @description The queue. If omitted: the queue of the API key, or `default`. */
            readonly queue?: string;
            /**
             * @description 9 goes first.
             * @default 0
             */
            readonly priority?: number;
            readonly retry?: components["schemas"]["RetryRequest"];
            /** @description The longest that an attempt may take. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 604800000 ms. */
            readonly timeout?: number | string;
            /** @description A job that has not begun by then is cancelled: a duration, counted from when it is due, or a time. One that has begun is retried as ever. */
            readonly expires?: number | string;
            /** @description By when it is to have started, ended (however) and completed, after its time. What is missed is noted at once, and raised as an alert. */
            readonly sla?: {
                /** @description Alert when it has not started that long after its time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly startWithin?: number | string;
                /** @description Alert when it has not ended that long after its time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly finishWithin?: number | string;
                /** @description Alert when it has not completed that long after its time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly succeedWithin?: number | string;
            };
            /**
             * @description Whether a lost attempt is made again.
             * @enum {string}
             */
            readonly delivery?: "at-least-once" | "at-most-once";
            /** @description A tag. */
            readonly tags?: readonly string[];
            readonly retention?: {
                /** @description How long it is kept when it has completed. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly completed?: number | string;
                /** @description How long it is kept when it has failed or was cancelled. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
                readonly failed?: number | string;
            };
            /** @description One of a tenant, say: the queue's limits of each key hold for it. */
            readonly concurrencyKey?: string;
            readonly runAt?: components["schemas"]["Instant"];
            /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
            readonly delay?: number | string;
            readonly id?: never;
            readonly schedule?: never;
        };
        readonly FlowParent: string | {
            readonly key: string;
            readonly onFailure?: components["schemas"]["FlowPolicy"];
        };
        /**
         * @description What a child does when its parent does not complete. `fail`: it is skipped, and the flow fails; `ignore`: it runs all the same; `compensate`: it runs only then.
         * @enum {string}
         */
        readonly FlowPolicy: "fail" | "ignore" | "compensate";
        readonly FlowPage: {
            readonly flows: readonly components["schemas"]["FlowSummary"][];
            /** @description Null: this was the last page. */
            readonly cursor: string | null;
        };
        readonly FlowSummary: {
            readonly id: components["schemas"]["FlowId"];
            readonly state: components["schemas"]["FlowStateName"];
            /** Format: date-time */
            readonly createdAt: string;
            readonly endedAt: string | null;
            /** @description 1, and one more with every retry. */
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
            readonly callbackJobId: components["schemas"]["JobId"] | null;
            /** @description The schedule that started it. */
            readonly scheduleId?: string;
            /**
             * Format: date-time
             * @description The time of that fire.
             */
            readonly scheduledFor?: string;
            /**
             * Format: date-time
             * @description When it must have completed.
             */
            readonly succeedBy?: string;
            /** @description Whether it has missed `succeedBy`. */
            readonly late?: boolean;
            /** @description One more with every change. */
            readonly version: number;
        };
        readonly FailureGroups: {
            readonly failures: readonly components["schemas"]["FailureGroup"][];
            /** @description Failed jobs in other groups, or not grouped yet. */
            readonly unlisted: number;
        };
        readonly FailureGroup: {
            /** @description For `failure` in a filter of jobs. */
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
            /** @description Where the handler threw it: `file:line`. */
            readonly location: string | null;
            readonly dismissed: boolean;
            readonly silence: {
                /** Format: date-time */
                readonly until: string;
                readonly note: string | null;
            } | null;
        };
        readonly AlertSilence: {
            /** @description 0: it is silent no longer. */
            readonly for: number | string;
            /** @description Why, for people. */
            readonly note?: string | null;
        };
        readonly AlertRule: {
            readonly name: string;
            /**
             * @description Those of the file can't be changed here.
             * @enum {string}
             */
            readonly source: "file" | "api";
            readonly on: readonly ("job.failed" | "sla.start" | "sla.finish" | "schedule.missed" | "schedule.paused" | "schedule.failing" | "queue.backlog" | "failure-rate" | "node.lost" | "shard.quarantined" | "webhook.paused" | "store.down")[];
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
        };
        readonly AlertRuleRequest: {
            /** @description The rule's name, by default made of `on` and `channels`. Changing it starts new incidents. */
            readonly name?: string;
            /** @description Which events it is for. */
            readonly on: readonly ("job.failed" | "sla.start" | "sla.finish" | "schedule.missed" | "schedule.paused" | "schedule.failing" | "queue.backlog" | "failure-rate" | "node.lost" | "shard.quarantined" | "webhook.paused" | "store.down")[];
            /**
             * @description Only for events with these labels: `queue`, `name`, `schedule`, `node`, `tag`, each a pattern with `*` or a list of patterns.
             * @default {}
             */
            readonly match?: {
                readonly queue?: string | readonly string[];
                readonly name?: string | readonly string[];
                readonly schedule?: string | readonly string[];
                readonly node?: string | readonly string[];
                readonly webhook?: string | readonly string[];
                readonly tag?: string | readonly string[];
            };
            /** @default {} */
            readonly threshold?: {
                /**
                 * @description Events within `window` that make an incident.
                 * @default 1
                 */
                readonly count?: number;
                /**
                 * @description The period for `count` and `rate`.
                 * @default 5m
                 */
                readonly window?: number | string;
                /** @description `queue.backlog`: if more due jobs than this wait. 1000 unless `age` is given. */
                readonly depth?: number;
                /** @description `queue.backlog`: if the oldest has been due for longer than this. */
                readonly age?: number | string;
                /**
                 * @description `failure-rate`: if this part of the jobs that ended within `window` failed.
                 * @default 0.5
                 */
                readonly rate?: number;
                /**
                 * @description `failure-rate`: if at least this many ended.
                 * @default 10
                 */
                readonly minimum?: number;
            };
            /** @description Channels to notify. */
            readonly channels: readonly string[];
            /** @description Labels whose events form one incident; null: queue and name for jobs, otherwise the affected thing. */
            readonly groupBy?: readonly ("queue" | "name" | "schedule" | "node" | "webhook")[];
            /**
             * @description How long to collect events before the first notification.
             * @default 500ms
             */
            readonly group?: number | string;
            /**
             * @description Minimum time between notifications of one incident.
             * @default 15m
             */
            readonly throttle?: number | string;
            /**
             * @description Close an incident after this time without events.
             * @default 1h
             */
            readonly resolveAfter?: number | string;
            /** @description Periods without notifications; see docs/alerts.md. */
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
             * @description Those of the file can't be changed here.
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
        };
        readonly AlertChannelRequest: {
            /** @enum {string} */
            readonly type: "slack" | "pagerduty" | "email" | "webhook" | "alertmanager";
            /** @description Left out: as before. Several Alertmanagers have spaces between them. */
            readonly url?: string;
            /** @description The routing key, password, signing secret or token. Left out: as before; null: none. */
            readonly secret?: string | null;
            readonly from?: string;
            readonly to?: readonly string[];
            readonly requireTls?: boolean;
        };
        readonly AlertPage: {
            readonly alerts: readonly components["schemas"]["Alert"][];
            /** @description Null: this was the last page. */
            readonly cursor: string | null;
        };
        readonly Alert: {
            readonly id: string;
            /** @enum {string} */
            readonly status: "firing" | "resolved";
            /** @enum {string} */
            readonly kind: "job.failed" | "sla.start" | "sla.finish" | "schedule.missed" | "schedule.paused" | "schedule.failing" | "queue.backlog" | "failure-rate" | "node.lost" | "shard.quarantined" | "webhook.paused" | "store.down";
            /** @enum {string} */
            readonly severity: "critical" | "error" | "warning";
            readonly rule: string;
            readonly labels: {
                readonly [key: string]: string;
            };
            /** @description How often it was opened. */
            readonly episode: number;
            /** @description Events since it was opened. */
            readonly count: number;
            /** @description How much is still wrong. */
            readonly open: number;
            /** @description The latest of that. */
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
                    /** @description The job that is telling it. */
                    readonly jobId: components["schemas"]["JobId"] | null;
                    /**
                     * @description The state of the latest notification.
                     * @enum {string}
                     */
                    readonly state: "sending" | "retrying" | "failed" | "delivered" | "silenced";
                    /** @description Why it has not arrived. */
                    readonly error: string | null;
                };
            };
        };
        readonly AlertCounts: {
            readonly raised: {
                readonly "job.failed"?: number;
                readonly "sla.start"?: number;
                readonly "sla.finish"?: number;
                readonly "schedule.missed"?: number;
                readonly "schedule.paused"?: number;
                readonly "schedule.failing"?: number;
                readonly "queue.backlog"?: number;
                readonly "failure-rate"?: number;
                readonly "node.lost"?: number;
                readonly "shard.quarantined"?: number;
                readonly "webhook.paused"?: number;
                readonly "store.down"?: number;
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
            /** @description Its name in the configuration. */
            readonly channel: string;
        };
        readonly AlertClose: {
            /** @description Why, for people. */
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
            /** @description Where it is: `stored`, `env:NAME` or `file:NAME`. */
            readonly secret: string;
            /** @enum {string} */
            readonly status: "active" | "failing" | "paused";
            /** @description Why it is paused. */
            readonly why: string | null;
            /** @description The number of the latest event that came for it. */
            readonly sequence: number;
            /** @description Events that the receiver has not taken. */
            readonly waiting: number;
            /** @description Events that were given up: too many waited, or too long. */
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
            /** @description Where it is: `stored`, `env:NAME` or `file:NAME`. */
            readonly secret: string;
            /** @enum {string} */
            readonly status: "active" | "failing" | "paused";
            /** @description Why it is paused. */
            readonly why: string | null;
            /** @description The number of the latest event that came for it. */
            readonly sequence: number;
            /** @description Events that the receiver has not taken. */
            readonly waiting: number;
            /** @description Events that were given up: too many waited, or too long. */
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
            /** @description The secret that was made for it: shown now and never again. */
            readonly signingSecret: string | null;
        };
        readonly WebhookRequest: {
            readonly id: components["schemas"]["WebhookName"];
            /** @description An address that begins with https, or http on this machine. */
            readonly url: string;
            /** @default null */
            readonly description?: string | null;
            /**
             * @description States whose beginning is told. Empty: all.
             * @default []
             */
            readonly states?: readonly components["schemas"]["JobStateName"][];
            /**
             * @description Any of them; `*` stands for any text: `billing*` is `billings`, too. Empty: all.
             * @default []
             */
            readonly queues?: readonly string[];
            /**
             * @description Any of them; `*` stands for any text: `billing*` is `billings`, too. Empty: all.
             * @default []
             */
            readonly names?: readonly string[];
            /**
             * @description Any of them; `*` stands for any text: `billing*` is `billings`, too. Empty: all.
             * @default []
             */
            readonly tags?: readonly string[];
            /**
             * @description Whether progress within an attempt is told too.
             * @default false
             */
            readonly progress?: boolean;
            /**
             * @description Events of one request at most; above 1 they are a JSON array.
             * @default 1
             */
            readonly batch?: number;
            /** @description It is never shown again. */
            readonly secret?: string;
            readonly secretEnv?: string;
            readonly secretFile?: string;
        };
        readonly WebhookSettings: {
            /** @description An address that begins with https, or http on this machine. */
            readonly url: string;
            /** @default null */
            readonly description?: string | null;
            /**
             * @description States whose beginning is told. Empty: all.
             * @default []
             */
            readonly states?: readonly components["schemas"]["JobStateName"][];
            /**
             * @description Any of them; `*` stands for any text: `billing*` is `billings`, too. Empty: all.
             * @default []
             */
            readonly queues?: readonly string[];
            /**
             * @description Any of them; `*` stands for any text: `billing*` is `billings`, too. Empty: all.
             * @default []
             */
            readonly names?: readonly string[];
            /**
             * @description Any of them; `*` stands for any text: `billing*` is `billings`, too. Empty: all.
             * @default []
             */
            readonly tags?: readonly string[];
            /**
             * @description Whether progress within an attempt is told too.
             * @default false
             */
            readonly progress?: boolean;
            /**
             * @description Events of one request at most; above 1 they are a JSON array.
             * @default 1
             */
            readonly batch?: number;
            /** @description It is never shown again. */
            readonly secret?: string;
            readonly secretEnv?: string;
            readonly secretFile?: string;
        };
        readonly WebhookReplay: {
            readonly from: components["schemas"]["Instant"];
        } | {
            readonly sequence: number;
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
            /** @description From one point to the next, ms. */
            readonly step: number;
            readonly total: components["schemas"]["JobStats"];
            /** @description Oldest first. The last step is under way. */
            readonly points: readonly components["schemas"]["HistoryPoint"][];
            /** @description With `by`: busiest first, 500 names at most. */
            readonly groups: readonly components["schemas"]["HistoryGroup"][];
        };
        readonly JobStats: {
            readonly completed: number;
            /** @description Jobs that failed for good. */
            readonly failed: number;
            readonly cancelled: number;
            /** @description Attempts that failed or were lost, and are repeated. */
            readonly retried: number;
            /** @description From due to started; null: nothing started. */
            readonly lag: components["schemas"]["Durations"] | null;
            /** @description Of attempts that returned, threw or timed out. */
            readonly runTime: components["schemas"]["Durations"] | null;
        };
        /** @description Of `count` attempts, in ms. Percentiles are estimates. */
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
             * @description When the step begins.
             */
            readonly at: string;
            readonly completed: number;
            /** @description Jobs that failed for good. */
            readonly failed: number;
            readonly cancelled: number;
            /** @description Attempts that failed or were lost, and are repeated. */
            readonly retried: number;
            /** @description From due to started; null: nothing started. */
            readonly lag: components["schemas"]["Durations"] | null;
            /** @description Of attempts that returned, threw or timed out. */
            readonly runTime: components["schemas"]["Durations"] | null;
        };
        readonly HistoryGroup: {
            /** @description The handler or queue; null: all that there was no room for. */
            readonly key: string | null;
            readonly total: components["schemas"]["JobStats"];
            /** @description For each of the points. */
            readonly completed: readonly number[];
            /** @description For each of the points. */
            readonly failed: readonly number[];
        };
        readonly JobFileRead: {
            readonly columns: readonly {
                readonly column: string;
                readonly field: string;
                readonly type: string;
                /** @description What its first filled cell became. */
                readonly first?: unknown;
            }[];
            /** @description The valid ones, as `POST /jobs` takes them. */
            readonly jobs: readonly {
                readonly line: number;
                readonly job: {
                    readonly [key: string]: unknown;
                };
                /** @description Unique in the file, and the same for the same job on another line: for its id. */
                readonly digest: string;
            }[];
            readonly errors: readonly {
                readonly line: number;
                readonly why: string;
            }[];
            readonly warnings: readonly string[];
            /** @description Of a workbook: its sheets that hold anything. */
            readonly sheets?: readonly string[];
        };
        readonly JobFile: {
            /** @description The file's bytes, at most 4 MiB, in base64. */
            readonly content: string;
            /** @description The handler of all rows. */
            readonly name?: string;
            /** @description Of a workbook that has several tables. */
            readonly sheet?: string;
            /** @description Of times that have no zone. */
            readonly timezone?: string;
            /** @enum {string} */
            readonly decimal?: "." | ",";
            /** @description Columns that are text whatever they hold. */
            readonly texts?: readonly string[];
            /** @description The field that a column becomes, by its title; `-` leaves it out. */
            readonly fields?: {
                readonly [key: string]: string;
            };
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
            /** @description Only events that have one of the texts in each field that is named. Whole words match, in any case; * stands for the rest of a word, and "" for an empty field. */
            readonly include?: {
                readonly summary?: readonly string[];
                readonly category?: readonly string[];
                readonly location?: readonly string[];
                readonly description?: readonly string[];
            };
            /** @description No events that have any of these texts. */
            readonly exclude?: {
                readonly summary?: readonly string[];
                readonly category?: readonly string[];
                readonly location?: readonly string[];
                readonly description?: readonly string[];
            };
            /** @description True: if the chosen events give no dates, return `problem` and the events instead of 400. */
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
                readonly timeout: number | null;
                readonly file: string | null;
                /** @description What its file may mean otherwise than it was taken */
                readonly warnings?: readonly string[];
            }[];
            readonly problems: readonly {
                readonly file: string;
                readonly problem: string;
                /** @description The handler that the file gave before, and that goes on with the code that worked */
                readonly handler: string | null;
                /** @description The handlers in the file, as far as they were found */
                readonly names: readonly string[];
            }[];
            /** @description Files that are still being read */
            readonly loading: readonly string[];
        };
        readonly Cluster: {
            readonly nodes: readonly {
                readonly id: string;
                /** @enum {string} */
                readonly state: "alive" | "suspect" | "dead" | "left" | "draining";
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
        readonly Keys: {
            readonly keys: readonly components["schemas"]["Key"][];
            /**
             * Format: date-time
             * @description Uses are known since then: a gateway started.
             */
            readonly usesSince: string;
        };
        readonly Key: {
            readonly name: components["schemas"]["KeyName"];
            /**
             * @description `file`: the nodes' configuration holds it, and it is changed there.
             * @enum {string}
             */
            readonly source: "api" | "file";
            readonly scopes: readonly ("read" | "write" | "admin" | "metrics" | "alerts")[];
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
            /** @description As far as it is known: since `usesSince` of the list. */
            readonly lastUsedAt: string | null;
        };
        readonly KeyName: string;
        readonly KeyCreated: {
            readonly name: components["schemas"]["KeyName"];
            /**
             * @description `file`: the nodes' configuration holds it, and it is changed there.
             * @enum {string}
             */
            readonly source: "api" | "file";
            readonly scopes: readonly ("read" | "write" | "admin" | "metrics" | "alerts")[];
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
            /** @description As far as it is known: since `usesSince` of the list. */
            readonly lastUsedAt: string | null;
            /** @description The key itself: shown now and never again. */
            readonly key: string;
        };
        readonly KeyRequest: {
            readonly scopes: readonly ("read" | "write" | "admin" | "metrics" | "alerts")[];
            /** @description The queues of these names, and below them at a dot. null: all. */
            readonly namespaces?: readonly string[] | null;
            /** @description A span from now on, or a time. null: never. */
            readonly expires?: string | null;
            /** @description How often it may ask, over all nodes. null: no limit. */
            readonly rate?: {
                readonly requests: number;
                /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 86400000 ms. */
                readonly per?: number | string;
                readonly burst?: number;
            } | null;
            /** @description Write into the audit log what it reads, too. */
            readonly auditReads?: boolean;
            /** @description Names of the only jobs that it may have run. null: any. */
            readonly handlers?: readonly string[] | null;
            /** @description The queue of its jobs that name none. */
            readonly queue?: string | null;
            /** @description Most jobs that may wait in its queues when it submits one. */
            readonly waitingMax?: number | null;
            readonly name: components["schemas"]["KeyName"];
        };
        readonly KeyChange: {
            readonly scopes?: readonly ("read" | "write" | "admin" | "metrics" | "alerts")[];
            /** @description The queues of these names, and below them at a dot. null: all. */
            readonly namespaces?: readonly string[] | null;
            /** @description A span from now on, or a time. null: never. */
            readonly expires?: string | null;
            /** @description How often it may ask, over all nodes. null: no limit. */
            readonly rate?: {
                readonly requests: number;
                /** @description ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 86400000 ms. */
                readonly per?: number | string;
                readonly burst?: number;
            } | null;
            /** @description Write into the audit log what it reads, too. */
            readonly auditReads?: boolean;
            /** @description Names of the only jobs that it may have run. null: any. */
            readonly handlers?: readonly string[] | null;
            /** @description The queue of its jobs that name none. */
            readonly queue?: string | null;
            /** @description Most jobs that may wait in its queues when it submits one. */
            readonly waitingMax?: number | null;
        };
        readonly SignedOut: {
            /** @description Where the browser ends its session at the identity provider, too. */
            readonly next: string | null;
        };
        /** @description The caller and its permissions. */
        readonly Caller: {
            readonly name: string;
            readonly scopes: readonly ("read" | "write" | "admin" | "metrics" | "alerts")[];
            readonly namespaces: readonly string[] | null;
            /** @description Who signed in; absent: it is a key or a token. */
            readonly person?: {
                readonly name: string;
                /** @description The user's id at the identity provider. */
                readonly subject: string;
                /**
                 * Format: date-time
                 * @description When the user has to sign in again.
                 */
                readonly until: string;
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
export type Job = components['schemas']['Job'];
export type ErrorReport = components['schemas']['ErrorReport'];
export type Attempt = components['schemas']['Attempt'];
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
export type JobPage = components['schemas']['JobPage'];
export type JobCounts = components['schemas']['JobCounts'];
export type JobMatches = components['schemas']['JobMatches'];
export type JobActionAnswer = components['schemas']['JobActionAnswer'];
export type JobRetryAction = components['schemas']['JobRetryAction'];
export type JobAction = components['schemas']['JobAction'];
export type JobRetryRequest = components['schemas']['JobRetryRequest'];
export type JobLog = components['schemas']['JobLog'];
export type JobSteps = components['schemas']['JobSteps'];
export type JobUpdate = components['schemas']['JobUpdate'];
export type PurgedJob = components['schemas']['PurgedJob'];
export type Queues = components['schemas']['Queues'];
export type Queue = components['schemas']['Queue'];
export type QueuePauses = components['schemas']['QueuePauses'];
export type QueueUpdate = components['schemas']['QueueUpdate'];
export type QueuePauseRequest = components['schemas']['QueuePauseRequest'];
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
export type FailureGroups = components['schemas']['FailureGroups'];
export type FailureGroup = components['schemas']['FailureGroup'];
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
export type JobFileRead = components['schemas']['JobFileRead'];
export type JobFile = components['schemas']['JobFile'];
export type CalendarFileRead = components['schemas']['CalendarFileRead'];
export type CalendarFile = components['schemas']['CalendarFile'];
export type Health = components['schemas']['Health'];
export type Readiness = components['schemas']['Readiness'];
export type Handlers = components['schemas']['Handlers'];
export type Cluster = components['schemas']['Cluster'];
export type Drain = components['schemas']['Drain'];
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
                /** @description 1 to 255 visible characters; excludes an own id */
                readonly "Idempotency-Key"?: string;
                /** @description return=minimal: the answer carries the job's id alone, for those who submit much */
                readonly Prefer?: string;
                /** @description W3C trace context; its trace id is kept with every job that is made */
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
            /** @description Accepted, and durable; with `Deduplicated`, as an earlier job of its key */
            readonly 202: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Job"] | components["schemas"]["AcceptedJob"];
                };
            };
            /** @description The id exists, or another job has the unique key: its `id` */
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
                readonly search?: string;
                readonly from?: components["schemas"]["Instant"];
                readonly to?: components["schemas"]["Instant"];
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
            /** @description A page */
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
            readonly header?: never;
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
            /** @description What became of each job */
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
    readonly countJobs: {
        readonly parameters: {
            readonly query?: {
                readonly queue?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The counts */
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
                readonly search?: string;
                readonly from?: components["schemas"]["Instant"];
                readonly to?: components["schemas"]["Instant"];
                readonly id?: components["schemas"]["JobId"];
                readonly by?: "concurrencyKey";
                readonly cursor?: string;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The counts */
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
            /** @description What became of them */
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
            /** @description What became of them */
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
                readonly "application/json": components["schemas"]["JobAction"];
            };
        };
        readonly responses: {
            /** @description What became of them */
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
            /** @description What became of them */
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
            /** @description What became of them */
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
            /** @description The job */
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
            /** @description The job's state does not allow it */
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
            /** @description It runs, is over, or would have expired by then */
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
    readonly retryJob: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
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
            /** @description The job's state does not allow it */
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
    readonly runJob: {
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
            /** @description The job's state does not allow it */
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
            /** @description The steps, in their order */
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
            /** @description It is not over: cancel it first */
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
    readonly followEvents: {
        readonly parameters: {
            readonly query?: {
                readonly queue?: string;
                readonly name?: string;
                readonly state?: components["schemas"]["JobStateName"];
            };
            readonly header?: {
                /** @description the id of the last event that was seen */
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
                /** @description the id of the last event that was seen */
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
    readonly listQueues: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description All of them, by name */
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
            /** @description The settings */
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
            /** @description The settings as they are now */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Queue"];
                };
            };
            /** @description A node of an older version can't store limits of single keys */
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
                readonly "application/json": components["schemas"]["QueuePauseRequest"];
            };
        };
        readonly responses: {
            /** @description What is paused now */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["QueuePauses"];
                };
            };
            /** @description A node of an older version would ignore the pause */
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
            /** @description What is paused now */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["QueuePauses"];
                };
            };
            /** @description A node of an older version would ignore the pause */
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
            /** @description A page */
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
            /** @description There is a schedule of this id */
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
            /** @description The schedule */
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
            /** @description It goes by the new spec */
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
            /** @description The schedule's state does not allow it */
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
            /** @description The schedule's state does not allow it */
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
            /** @description The schedule's state does not allow it */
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
            /** @description The times, soonest first */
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
            /** @description A page */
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
            readonly query?: never;
            readonly header?: never;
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
            /** @description The jobs are durable */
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
            /** @description All of them, by name */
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
            /** @description The calendar */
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
            /** @description The calendar as it is now */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Calendar"];
                };
            };
            /** @description A file of the node holds it, or there are too many */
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
            /** @description The calendar as it was */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Calendar"];
                };
            };
            /** @description A file of the node holds it */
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
                /** @description 1 to 255 visible characters; excludes an own id */
                readonly "Idempotency-Key"?: string;
                /** @description W3C trace context; its trace id is kept with every job that is made */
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
            /** @description There is a flow of this id */
            readonly 409: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/problem+json": components["schemas"]["Problem"];
                };
            };
            /** @description A ring, an unknown or double key, or too many jobs */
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
            /** @description A page */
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
            /** @description The flow */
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
            /** @description Open jobs are being stopped */
            readonly 202: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Flow"];
                };
            };
            /** @description The flow's state does not allow it */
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
            /** @description The flow's state does not allow it */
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
                readonly limit?: number;
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The groups */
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
            /** @description It is deleted */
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
            /** @description It is deleted */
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
            /** @description A page */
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
            /** @description The counts */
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
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["AlertTest"];
            };
        };
        readonly responses: {
            /** @description What came of it */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["AlertTestAnswer"];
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
            /** @description The incident */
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
            /** @description The incident as it is now */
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
            /** @description The incident as it is now */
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
            /** @description All of them, by name */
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
            /** @description There is one of this name, or there are too many */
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
            /** @description The webhook as it is now */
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
            /** @description The webhook as it is now */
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
            /** @description As it was */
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
            /** @description The webhook as it is now */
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
            /** @description The webhook as it is now */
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
            readonly header?: never;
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
            /** @description The webhook as it is now */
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
    readonly testWebhook: {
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
            /** @description What came */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["WebhookTest"];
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
            /** @description Of all nodes together */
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
            /** @description What it holds */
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
            /** @description Its dates */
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
            /** @description It is */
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
            /** @description It can */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Readiness"];
                };
            };
            /** @description It cannot; `reasons` says why */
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
            /** @description Prometheus' text format */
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
            /** @description Those of the node that answers */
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
            /** @description What is in use now; `loading` comes later */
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
            /** @description As this node sees it */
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
            /** @description The store is Redis, or another backup is under way */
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
            /** @description The record can be read, and was left alone */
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
            /** @description All that hold, by name */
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
            /** @description What it may do, and the key, this once */
            readonly 201: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["KeyCreated"];
                };
            };
            /** @description There is one of this name, or there are too many */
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
                readonly name: components["schemas"]["KeyName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["KeyChange"];
            };
        };
        readonly responses: {
            /** @description As it is now */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Key"];
                };
            };
            /** @description The nodes' configuration holds it */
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
                readonly name: components["schemas"]["KeyName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description As it was */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Key"];
                };
            };
            /** @description The nodes' configuration holds it */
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
            /** @description To the identity provider */
            readonly 302: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            /** @description Not let in: why, and what to do */
            readonly 403: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/html": string;
                };
            };
            /** @description The identity provider cannot be asked now */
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
            /** @description To the dashboard, with a session */
            readonly 302: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            /** @description This browser began no such sign-in */
            readonly 400: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/html": string;
                };
            };
            /** @description Not let in: why, and what to do */
            readonly 403: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/html": string;
                };
            };
            /** @description The identity provider cannot be asked now */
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
            /** @description It is over */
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
            /** @description The key, or who signed in */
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
            /** @description The data, and what went wrong beside it */
            readonly 200: {
                headers: {
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["GraphqlResult"];
                };
            };
            /** @description No document, or one that asks for too much */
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
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The document */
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
