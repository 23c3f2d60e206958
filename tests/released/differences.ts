/**
 * Differences: the tests of a release that today's code may fail. The old result was wrong, or was a refusal that has
 * been lifted. There is no third reason: anything else is a break, and is mended in the product.
 * @module
 */
import type { Release } from "../support/previous_release.ts";

export interface Difference {
  /** Whose tests it applies to. */
  readonly releases: readonly Release[];
  /** A part of the test's name. */
  readonly test: string;
  /** How it fails. Any other failure of that test counts. */
  readonly failure: RegExp;
  readonly reason: `${"wrong" | "lifted"}: ${string}`;
  /** It depends on a race in the test, so it needn't occur. */
  readonly isOccasional?: true;
}

/** A test that expects the refusal of a value of some 300 kB. */
function largeValue(test: string, failure: RegExp, releases: readonly Release[]): Difference {
  return { releases, test, failure, reason: "lifted: payloads and results can have 2 MiB" };
}

/** A step in Go that waits for exactly two entries. It gives up, or panics if its test gives up first. */
function countedTimeline(test: string, failure: RegExp): Difference {
  const reason =
    "wrong: the timeline left out a running step, which now adds to the entries that it counts";
  return { releases: ["0.5.0"], test, failure, reason, isOccasional: true };
}

const BOTH = ["0.4.0", "0.5.0"] as const;

/** A test that expects no word about a guess of the defaults "0.9". */
function silentGuess(test: string, failure: RegExp, what: string): Difference {
  return { releases: ["0.9.0"], test, failure, reason: `wrong: ${what} without a warning` };
}

export const DIFFERENCES: readonly Difference[] = [
  {
    releases: ["0.6.0", "0.7.0", "0.8.0", "0.9.0"],
    test: "a suspended or cancelled job is only released",
    failure: /^\+ +'warn .*\(deaf\) was cancelled, but its handler still runs/m,
    reason: "wrong: a cancelled job's handler ran on past its grace period without a warning",
  },
  {
    releases: ["0.9.0"],
    test: "an inherited key that blocks is logged once",
    failure: /did not match.*inherit\\\.ordered.*If they need no order/s,
    reason:
      "wrong: a warning recommended inherit.ordered, which takes other jobs out of their order",
  },
  {
    releases: ["0.9.0"],
    test: "test_a_lost_key_is_announced",
    failure: /assert 'reserve_step_keywords' in /,
    reason:
      "wrong: a warning recommended reserve_step_keywords, which takes arguments from functions",
  },
  silentGuess(
    "the recipe for a 429 finishes",
    /^\+ +text: '.* the job has been postponed 21 times/m,
    "a job passed its maxPostponements",
  ),
  silentGuess(
    "Python's recipe for a 429 ends only the job that is always refused",
    /^\+ +"150 150 \{\('completed', 'the job has been postponed 21 times.*TooManyPostponements"$/m,
    "a job passed its maxPostponements",
  ),
  ...[
    "test_the_option_keeps_the_key_with_the_step",
    "test_only_a_keyword_that_the_step_could_take_is_in_doubt",
  ].map((test) =>
    silentGuess(
      test,
      /the function of the step "\w+" doesn\\?'t get/,
      "a step took a keyword that its function may need",
    )
  ),
  {
    releases: ["0.8.0", "0.9.0"],
    test: "test_the_log_says_so_once",
    failure: /assert 0 == 1/,
    reason: "wrong: .delay in a tenant's task wrote a warning into the log of every such job",
  },
  {
    releases: ["0.8.0", "0.9.0"],
    test: "the log tells when a handler's default key goes before the inherited one",
    failure: /did not match the regular expression \/jobs of mail with the concurrencyKey/,
    reason:
      "wrong: the key that a handler declares got a warning in the log of every job that used it",
  },
  {
    releases: ["0.8.0"],
    test: "test_with_a_fallback_any_header_postpones_and_counts[Thu, 01 Jan 1970",
    failure: /0, 0, 30, tzinfo=\S+ != datetime\.datetime\(2030, 1, 1, 0, 0, 1,/,
    reason: "wrong: a Retry-After in the past called the service again at once, despite a fallback",
  },
  {
    releases: ["0.8.0"],
    test: "amending a payload logs the previous one",
    failure: /^- +'payload amended; the previous payload was 1',/m,
    reason: "wrong: an amendment copied the payload that it was to remove into the job's log",
  },
  {
    releases: ["0.8.0"],
    test: "test_a_monitor_of_events_fails_at_its_start",
    failure: /_event_receiver\.py.*^E +(TimeoutError|socket\.timeout)/ms,
    reason: "lifted: a receiver of Celery's events waits for them",
  },
  {
    releases: ["0.8.0"],
    test: "init sets the defaults only for a new project",
    failure: /^\+ +defaults: '0\.10'\n- +defaults: '0\.8'/m,
    reason: "wrong: the defaults that init gave a new project failed jobs that made progress",
  },
  {
    releases: ["0.9.0"],
    test: "init sets the defaults only for a new project",
    failure: /^\+ +defaults: '0\.10'\n- +defaults: '0\.9'/m,
    reason: "wrong: the defaults that init gave a new project guessed what programs meant",
  },
  {
    releases: ["0.8.0"],
    test: "the manual has the table of differences",
    failure: /^- +'a scheduler whose only run is due at once',/m,
    reason: "wrong: the table had no warning for a scheduler that each upsert runs again",
  },
  {
    releases: ["0.7.0"],
    test: "the manual has the table of differences",
    failure: /^\+ .*is all that `getRateLimitTtl` knows/m,
    reason: "wrong: the table and its warning said that getRateLimitTtl knows no cooldown",
  },
  {
    releases: ["0.6.0"],
    test: "imported jobs and schedulers are found by their old ids, and run",
    failure: /^\+ +6,\n- +4,/m,
    reason: "wrong: the counts of orrery/bullmq left out the next runs of schedulers",
  },
  {
    releases: ["0.6.0"],
    test: "the manual has the table of differences",
    failure: /^- +'flows and `parent`',/m,
    reason: "lifted: orrery/bullmq has flows and more, so its table is not that of the old manual",
  },
  {
    releases: ["0.6.0"],
    test: "each refusal throws, and names the alternative",
    failure: /Missing expected rejection \(NotSupportedError\)/,
    reason: "lifted: queue.client, FlowProducer and several other calls of BullMQ work",
  },
  {
    releases: ["0.6.0"],
    test: "each approximation warns, once",
    failure: /\+ +duration: 100,\n\+ +max: 1\n- +duration: 1000,/,
    reason: "wrong: getGlobalRateLimit returned another limit than the one that was set",
  },
  {
    releases: ["0.6.0"],
    test: "_finish_their_steps_when_one_fails",
    failure: /At index 1 diff: '[^']*the step "[^"]+" was stored/,
    reason:
      "wrong: the job's log was silent about a step that was stored after its caller had ended",
  },
  {
    releases: ["0.6.0", "0.7.0", "0.8.0", "0.9.0"],
    test: "a job waits for a worker, says so, blocks nobody",
    failure: /\+ +revision: 7,\n- +revision: [456]/,
    reason:
      "lifted: nodes take what steps emit and a fan-out's maxFailures, and say so by the protocol's revision",
  },
  {
    releases: ["0.6.0"],
    test: "the examples of docs/rerun.md work",
    failure: /\+ +'warning: if the rerun fails or is cancelled, the undos/,
    reason: "wrong: a rerun didn't warn that its failure would refund a completed order",
  },
  {
    releases: ["0.6.0"],
    test: "TestStatusOutlastsReplaysAndTheEnd",
    failure: /got \{"awaits":"approval"\}, want "declined"/,
    reason: 'wrong: a job whose retry had paid completed with the status "declined"',
  },
  largeValue("refuses what is too large, of another type", /202 !== 413/, BOTH),
  largeValue(
    "a result that is too large fails the job at once",
    /\+ 'completed'\n- 'failed'/,
    BOTH,
  ),
  largeValue("although_its_value_is_too_large_to_store", /DID NOT RAISE/, ["0.5.0"]),
  largeValue("a step that is too large throws in the handler", /\+ +'xxx.*- +'caught'/s, BOTH),
  largeValue("a step whose result can't be stored is undone", /\+ \[\]\n.*- +'undo 7'/s, BOTH),
  largeValue("malformed and oversized reports are refused", /case 4\s+'ok' !== 'refused'/, BOTH),
  largeValue("-large result-ReportRefusedError]", /AssertionError: xxx/, BOTH),
  largeValue("test_the_node_decides_what_is_final", /^> +assert job\.error is not None/m, BOTH),
  largeValue(
    "test_large_arguments_are_compressed",
    /^> +with pytest\.raises\(orrery\.RefusedError, match="413"/m,
    ["0.5.0"],
  ),
  largeValue("cannot_be_stored_fails_the_job_and_is_undone[large]", /\('completed', 1, \[\]\)/, [
    "0.5.0",
  ]),
  largeValue(
    "TestStepWhoseResultCannotBeStoredRunsOnceAndIsUndone",
    /too_large.*the job is not failed/s,
    ["0.5.0"],
  ),
  {
    releases: ["0.4.0"],
    test: "a wrong option fails the job before the step runs",
    failure: /no option "retries", only key, timeout, retry and undo/,
    reason: "lifted: steps take key and timeout, so the message lists them too",
  },
  {
    releases: ["0.4.0"],
    test: "a job waits for a worker, says so, blocks nobody",
    failure: /\+ +revision: 7,\n\+ +valueBytesMax: 2097152\n- +revision: 2/,
    reason:
      "lifted: nodes take cursors and the undo of calls, and say so by the protocol's revision",
  },
  {
    releases: ["0.4.0"],
    test: "the command line > has tried every command",
    failure: /\+ +'replay',/,
    reason: "lifted: these were refused as unknown commands",
  },
  {
    releases: ["0.5.0"],
    test: "the command line > has tried every command",
    failure: /\+ +'unique get',/,
    reason: "lifted: these were refused as unknown commands",
  },
  {
    releases: ["0.6.0"],
    test: "the command line > has tried every command",
    failure: /\+ +'cooldown'/,
    reason: "lifted: these were refused as unknown commands",
  },
  {
    releases: ["0.7.0", "0.8.0"],
    test: "the command line > has tried every command",
    failure: /\+ +'drop-signals'/,
    reason: "lifted: these were refused as unknown commands",
  },
  {
    releases: ["0.4.0"],
    test: "test_mistakes_are_refused_at_the_call",
    failure: /^> +untyped\.apply_async/m,
    reason: "lifted: tasks take Celery's apply_async",
  },
  {
    releases: ["0.4.0", "0.5.0"],
    test: "test_wrong_options",
    failure: /^options = \{'id': 'a', 'unique': \{'key': 'a'\}\}.*DID NOT RAISE/ms,
    reason: "lifted: a job can have both an id and a unique key",
  },
  {
    releases: ["0.6.0"],
    test: "test_only_terminate_revokes_a_job_that_waits_for_others",
    failure: /pass terminate=True.*DID NOT RAISE/s,
    reason: "lifted: a job that waits in its flow can be revoked alone",
  },
  {
    releases: ["0.5.0"],
    test: "test_the_import_of_django_celery_beat",
    failure: /won't run: 3\..*-past .*runs now.*\b1 failed, \d+ passed in /s,
    reason: "wrong: a clocked task whose time had passed was skipped, although beat runs it",
  },
  {
    releases: ["0.5.0"],
    test: "test_the_options_of_apply_async",
    failure: /^> +with pytest\.raises\(TypeError, match="no option link/m,
    reason: "lifted: apply_async takes link",
  },
  {
    releases: ["0.4.0", "0.5.0"],
    test: "test_what_it_lacks_is_refused",
    failure: /400 jobs: must be a list of at least one job/,
    reason: "lifted: Python's test node runs flows, so it refuses a wrong one as a node does",
  },
  {
    releases: ["0.5.0"],
    test: "test_in_django",
    failure:
      /"262144 bytes"\):\n[E ]+Failed: DID NOT RAISE.*::test_a_wait_that_would_roll_back_a_step_is_refused.*\b2 failed, \d+ passed in /s,
    reason:
      "lifted: a wait may roll back a transaction in which no step has written, and a payload may have 2 MiB",
  },
  {
    releases: ["0.5.0"],
    test: "a job waits for a worker, says so, blocks nobody",
    failure: /\+ +revision: 7,\n\+ +valueBytesMax: 2097152\n- +revision: 3/,
    reason:
      "lifted: nodes take the starts of steps and a status, and say so by the protocol's revision",
  },
  countedTimeline(
    "workflows in Go do what their code says",
    /panic: context canceled.*TestFailureInAGroupEndsTheBackoffBesideIt/s,
  ),
  countedTimeline(
    "TestFailureInAGroupEndsTheBackoffBesideIt",
    /gave up waiting for the backoff\s+effects: slow\s+job: running,/,
  ),
  {
    releases: ["0.4.0", "0.5.0"],
    test: "reports count once although they are refused or their answers dropped",
    failure: /\[\n\+ +'begun',\n +'completed',\n +'log',\n +'step',\n +'submit'\n/,
    reason:
      "wrong: a step that was running was unknown to the node, and its start is a further kind of report",
    isOccasional: true,
  },
  {
    releases: ["0.9.0"],
    test: "orrery/bullmq exports the values and types of BullMQ",
    failure: /^(?:(?!\n[+-] {3}).)*\n\+ {3}'isReservedJobId',(?:(?!\n[+-] {3}).)*$/s,
    reason: "wrong: the list of what is left out lacks a utility that BullMQ has added since",
  },
  {
    releases: ["0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0"],
    test: "is one small file without anything of a platform's own",
    failure: /AssertionError: 15\d{4} characters/,
    reason:
      "lifted: the client takes reruns, keys of signals, descendants, cooldowns, batches of unique jobs, counts of whole selections, collected items, streams, hidden values and lists of addresses, which adds to its size",
  },
  {
    releases: ["0.5.0"],
    test: "a timeline has the present run, with durations and each try of a step",
    failure: /\+ +'\d+ms step pay failed Error: down',\n- +' step pay failed Error: down'/,
    reason: "wrong: a step was shown with the time since the row before, in place of its duration",
  },
];
