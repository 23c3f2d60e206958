/**
 * The rules of a replay, as one table that every library must pass. rule.ts explains its columns.
 * @module
 */
import {
  type Action,
  caught,
  CHECKPOINT,
  CONTEXT,
  CURRENT,
  cursor,
  FAIL,
  FAIL_FIRST,
  step,
  value,
  work,
} from "../scene.ts";
import { signal, sleep } from "../wait_cases.ts";
import {
  A_WHILE,
  broken,
  doing,
  echo,
  FATAL,
  flaky,
  inTurn,
  parallel,
  patched,
  PREFIX,
  rethrown,
  type Rules,
  settled,
  slow,
  withUndo,
} from "./rule.ts";

const WAIT = sleep(1);
const RACE: Action = { op: "race", of: [signal("never"), WAIT] };
const FAILING_CHILD: Action = { ...echo({ do: [FATAL] }), name: `${PREFIX}script` };
const _ = undefined;

const FAILED_STEPS: Rules = {
  "an error that is thrown on runs its step again": {
    code: [[work("a"), rethrown(flaky("b")), work("c")]],
    attempts: 2,
    ran: "a b b c",
  },
  "an error stays once a step after it has completed": {
    code: [[caught(flaky("pay")), work("invoice"), flaky("ship")]],
    attempts: 2,
    ran: "pay invoice ship ship",
  },
  "an error stays once the handler has waited": {
    code: [[caught(flaky("pay")), WAIT, FAIL_FIRST]],
    attempts: 2,
    ran: "pay",
  },
  "an error that nothing has followed runs its step again": {
    code: [[caught(flaky("pay")), FAIL_FIRST]],
    attempts: 2,
    ran: "pay pay",
  },
  "an error stays if the step after it has failed": {
    code: [[caught(flaky("card")), flaky("bank")]],
    attempts: 2,
    ran: "card bank bank",
  },
  "an error stays if the step after it has timed out": {
    code: [
      [caught(flaky("card")), {
        ...doing("bank", _, { op: "sleep", ms: 60_000 }),
        timeoutMs: 1_000,
      }],
      [caught(flaky("card")), work("bank")],
    ],
    ran: "card bank stopped bank",
  },
  "of several fallbacks that fail, only the last runs again": {
    code: [[caught(flaky("card")), caught(flaky("bank")), caught(flaky("bill")), FAIL_FIRST]],
    attempts: 2,
    ran: "card bank bill bill",
  },
  "a loop that retries by hand goes on with its last round": {
    code: [[caught(flaky("pay", "1")), caught(flaky("pay", "2")), flaky("pay", "3")]],
    attempts: 2,
    ran: "pay1 pay2 pay3 pay3",
  },
  "an error that is thrown on stays if the step after it has failed": {
    code: [
      [rethrown(flaky("card"), caught(flaky("bank")))],
      [caught(flaky("card")), work("bank")],
    ],
    ran: "card bank bank",
  },
  "so it does if the child after it has failed": {
    code: [[rethrown(flaky("card"), caught(FAILING_CHILD))]],
    ends: "not repeated",
    attempts: 2,
    ran: "card",
  },
  "so it does if a step has completed after both": {
    code: [[rethrown(flaky("card"), caught(flaky("bank")), work("alert"))]],
    ends: "not repeated",
    attempts: 2,
    ran: "card bank alert",
  },
  "a clean-up that has failed runs again, and then the error is final": {
    code: [[rethrown(flaky("pay"), flaky("release"))]],
    ends: "not retried",
    failsIn: 2,
    attempts: 3,
    ran: "pay release release pay",
  },
  "an error stays if the step after it has stored an inner step": {
    code: [[caught(flaky("a")), step("fallback", work("part"), FAIL_FIRST), work("last")]],
    attempts: 2,
    ran: "a part last",
  },
  "an error stays if the step after it has used its cursor": {
    code: [[caught(flaky("a")), doing("fallback", _, CURRENT, cursor(1), FAIL_FIRST)]],
    attempts: 2,
    ran: "a fallback fallback",
  },
  "a step runs again without its stored inner step": {
    code: [[doing("outer", _, work("inner"), FAIL_FIRST), work("last")]],
    attempts: 2,
    ran: "outer inner outer last",
  },
  "an error that is thrown on after a step is final": {
    code: [[work("book"), rethrown(flaky("pay"), work("release"))]],
    ends: "not retried",
    attempts: 2,
    ran: "book pay release pay",
  },
  "an error that is thrown on after a wait is final": {
    code: [[rethrown(flaky("pay"), WAIT)]],
    ends: "not retried",
    attempts: 2,
    ran: "pay pay",
  },
  "the last of a step's own tries is final": {
    code: [[{ ...broken("pay"), attempts: 2 }]],
    ends: "failed",
    ran: "pay pay",
  },
  "a replayed error stays when an item fails before the one that followed it": {
    code: [
      [caught(flaky("book")), work("ask", "Ann"), FAIL],
      [caught(flaky("book")), broken("ask", "Bob")],
      [caught(flaky("book")), work("ask", "Bob"), work("ask", "Ann")],
    ],
    ran: "book askAnn askBob askBob",
  },
  "a loop after a caught error may begin with another item and another step": {
    code: [
      [caught(broken("ship")), work("gift", "Ann"), FAIL],
      [caught(broken("ship")), work("bill", "Bob"), work("gift", "Ann")],
    ],
    ran: "ship giftAnn billBob",
  },
  "an item's error may end a loop before an item that is stored": {
    code: [[work("pay", "Bob"), FAIL], [doing("pay", "Ann", FATAL)]],
    ends: "failed",
    ran: "payBob payAnn",
  },
  "so may the error of an item's child": {
    code: [[work("pay", "Bob"), FAIL], [{
      ...echo({ do: [FATAL] }),
      name: `${PREFIX}script`,
      key: "Ann",
    }]],
    ends: "failed",
    ran: "payBob",
  },
};

const BRANCHES: Rules = {
  "steps that are running when another fails are stored": {
    code: [[parallel([slow("mail", "A")], [flaky("mail", "B")], [slow("mail", "C")])]],
    attempts: 2,
    ran: "mailA mailB mailB mailC",
  },
  "so are those without keys": {
    code: [[parallel([slow("a")], [doing("b", _, { op: "hear", text: "a" }, FAIL_FIRST)])]],
    attempts: 2,
    ran: "a b b",
  },
  "a step that is running when another fails may begin inner steps": {
    code: [[parallel([doing("outer", "A", A_WHILE, work("inner", "A"))], [flaky("mail", "B")])]],
    attempts: 2,
    ran: "outerA innerA mailB mailB",
  },
  "a step that fails after another runs again with it": {
    code: [[parallel([flaky("mail", "A")], [doing("mail", "B", A_WHILE, FAIL_FIRST)])]],
    attempts: 2,
    ran: "mailA mailA mailB mailB",
  },
  "so does the next step of another branch": {
    code: [[
      settled([flaky("a")], [doing("b", _, { op: "hear", text: "a" }, A_WHILE), flaky("c")]),
    ]],
    attempts: 2,
    ran: "a a b c c",
  },
  "an error stays if the next step of its own branch has failed": {
    code: [[
      settled([flaky("a")], [
        doing("b", _, { op: "hear", text: "a" }, A_WHILE),
        caught(flaky("card")),
        flaky("bank"),
      ]),
    ]],
    attempts: 2,
    ran: "a a b card bank bank",
  },
  "an error stays if its fallback has failed in a branch": {
    code: [[caught(parallel([flaky("card")])), parallel([flaky("bank")])]],
    attempts: 2,
    ran: "card bank bank",
  },
  "another item's steps don't make an error final": {
    code: [[
      withUndo(work("charge")),
      settled([slow("render", "B"), work("send", "B")], [flaky("render", "A"), work("send", "A")]),
    ]],
    attempts: 2,
    ran: "charge renderA renderA sendA renderB sendB",
  },
  "all items that have failed beside each other run again": {
    code: [[
      settled([slow("render", "C"), work("send", "C")], [flaky("render", "A")], [
        flaky("render", "B"),
      ]),
    ]],
    attempts: 2,
    ran: "renderA renderA renderB renderB renderC sendC",
  },
  "an item's own clean-up makes its error final": {
    code: [[settled([slow("pay", "B")], [rethrown(flaky("pay", "A"), work("release", "A"))])]],
    ends: "not retried",
    attempts: 2,
    ran: "payA releaseA payB payA",
  },
  "the next rounds of a loop don't make an error final": {
    code: [[inTurn([flaky("mail", "A")], [flaky("mail", "B")], [work("mail", "C")])]],
    attempts: 2,
    ran: "mailA mailB mailC mailA mailB",
  },
  "nor do they for an item's replayed error": {
    code: [
      [caught(flaky("mail", "A")), work("mail", "B"), FAIL],
      [inTurn([flaky("mail", "A")], [work("mail", "B")])],
    ],
    attempts: 3,
    ran: "mailA mailB mailA",
  },
  "releasing an earlier item makes an error final": {
    code: [[work("book", "A"), rethrown(flaky("book", "B"), work("release", "A"))]],
    ends: "not retried",
    attempts: 2,
    ran: "bookA bookB releaseA bookB",
  },
  "so does releasing an item that ran beside the failed one": {
    code: [[rethrown(parallel([work("book", "A")], [flaky("book", "B")]), work("release", "A"))]],
    ends: "not retried",
    attempts: 2,
    ran: "bookA bookB releaseA bookB",
  },
  "so does releasing several after all have ended": {
    code: [[
      rethrown(
        settled([slow("book", "A")], [flaky("book", "B")], [slow("book", "C")]),
        work("release", "A"),
        work("release", "C"),
      ),
    ]],
    ends: "not retried",
    attempts: 2,
    ran: "bookA bookB bookC releaseA releaseC bookB",
  },
  "so does releasing the later rounds of a loop": {
    code: [[
      rethrown(
        inTurn([flaky("book", "A")], [work("book", "B")], [work("book", "C")]),
        work("release", "B"),
        work("release", "C"),
      ),
    ]],
    ends: "not retried",
    attempts: 2,
    ran: "bookA bookB bookC releaseB releaseC bookA",
  },
  "so does a clean-up with a key of its own": {
    code: [[rethrown(settled([slow("book", "A")], [flaky("book", "B")]), work("release", "All"))]],
    ends: "not retried",
    attempts: 2,
    ran: "bookA bookB releaseAll bookB",
  },
  "an error stays if the next round has taken its place": {
    code: [[caught(flaky("pay", "Card")), work("pay", "Bank"), flaky("ship")]],
    attempts: 2,
    ran: "payCard payBank ship ship",
  },
  "so it does if that round has failed": {
    code: [[caught(flaky("pay", "Card")), flaky("pay", "Bank")]],
    attempts: 2,
    ran: "payCard payBank payBank",
  },
  "a branch may come late to its stored step": {
    code: [
      [parallel([work("a")], [work("b")]), FAIL],
      [parallel([A_WHILE, work("a")], [work("b"), work("c")])],
    ],
    ran: "a b c",
  },
};

const keyHasChanged = (name: string) =>
  new RegExp(`the step "${name}" had begun before .*"change".* the idempotency key has changed`);

const PATCHED: Rules = {
  "it is false before a stored step and true after it, also in a replay": {
    code: [[work("a"), FAIL], [
      patched(),
      work("a"),
      { ...patched(), name: "late" },
      work("b"),
      WAIT,
    ]],
    ran: "a b",
    answers: [false, true],
  },
  "it may directly follow a caught error": {
    code: [[caught(broken("a")), patched(), work("b"), WAIT]],
    ran: "a b",
    answers: [true],
  },
  "it is false before a step that has a cursor": {
    code: [[doing("import", _, cursor(3), FAIL)], [patched([work("clear")]), work("import")]],
    ran: "import import",
    answers: [false],
  },
  "a step that has a cursor is not replaced": {
    code: [[doing("mail", _, cursor(3), FAIL)], [patched([work("send")], [work("mail")]), WAIT]],
    ran: "mail mail",
    answers: [false],
  },
  "it is true after a step that had a cursor": {
    code: [[doing("import", _, cursor(3), FAIL)], [work("import"), patched([work("index")])]],
    ran: "import import index",
    answers: [true],
  },
  "it is false before a step that has stored an inner step": {
    code: [
      [step("transfer", work("debit"), FAIL)],
      [patched(
        [step("transfer", work("debit", "1"), work("credit", "1"))],
        [step("transfer", work("debit"), work("credit"))],
      )],
    ],
    ran: "debit credit",
    answers: [false],
  },
  "it is true after a step with inner steps": {
    code: [[step("transfer", work("debit")), FAIL], [step("transfer", work("debit")), patched()]],
    ran: "debit",
    answers: [true],
  },
  "it is false for a job that has only a checkpoint": {
    code: [[CONTEXT, CHECKPOINT, FAIL], [patched([work("clear")]), CONTEXT]],
    ran: "",
    answers: [false],
  },
  "it is false between a stored step and a later checkpoint": {
    code: [[work("a"), CONTEXT, CHECKPOINT, FAIL], [work("a"), patched([work("clear")]), CONTEXT]],
    ran: "a",
    answers: [false],
  },
  "it is false before a checkpoint, although a failed step before it runs again": {
    code: [
      [caught(step("a", FAIL)), CONTEXT, CHECKPOINT, FAIL],
      [caught(step("a")), patched([work("clear")]), CONTEXT],
    ],
    ran: "",
    answers: [false],
  },
  "it is true after the step that has stored the checkpoint": {
    code: [[doing("a", _, CONTEXT, CHECKPOINT), FAIL], [work("a"), patched([work("b")])]],
    ran: "a b",
    answers: [true],
  },
  "a step that has only failed is replaced, with a notice": {
    code: [[broken("charge")], [patched([work("pay")], [work("charge")]), WAIT]],
    ran: "charge pay",
    answers: [true],
    notices: [keyHasChanged("charge")],
  },
  "so it is without a guard": {
    code: [[broken("charge")], [work("pay")]],
    ran: "charge pay",
    notices: [
      /the step "charge" had begun in an earlier attempt.* the idempotency key has changed/,
    ],
  },
  "it is false after a deploy, a rollback and a deploy": {
    code: [
      [patched([broken("pay")], [work("charge")])],
      [work("charge"), WAIT, FAIL],
      [patched([work("pay")], [work("charge")]), WAIT, work("ship")],
    ],
    ran: "pay charge ship",
    answers: [false],
  },
  "so it is if the old code has only waited": {
    code: [[patched([broken("check")])], [WAIT, FAIL], [patched([work("check")]), WAIT]],
    ran: "check",
    answers: [false],
  },
  "so it is if the old code has only stored a cursor": {
    code: [
      [patched([broken("clear")])],
      [doing("import", _, cursor(3), FAIL)],
      [patched([work("clear")]), work("import")],
    ],
    ran: "clear import import",
    answers: [false],
  },
  "so it is if the loser of an earlier race is still open": {
    code: [
      [RACE, patched([broken("pay")])],
      [RACE, work("charge"), FAIL],
      [RACE, patched([work("pay")], [work("charge")])],
    ],
    ran: "pay charge",
    answers: [false],
  },
  "it stays true if the old code has done nothing": {
    code: [[patched([broken("pay")])], [FAIL], [patched([work("pay")], [work("charge")])]],
    ran: "pay pay",
    answers: [true],
  },
  "it is true again if the old code's step has only failed": {
    code: [[patched([broken("pay")])], [broken("charge")], [
      patched([work("pay")], [work("charge")]),
      WAIT,
    ]],
    ran: "pay charge pay",
    answers: [true],
    notices: [keyHasChanged("charge")],
  },
  "it stays true while the guard is removed and comes back": {
    code: [
      [patched([work("check")]), FAIL],
      [work("check"), work("charge"), FAIL],
      [patched([work("check")]), work("charge")],
    ],
    ran: "check charge",
    answers: [true],
  },
  "old code is held once the new step has completed": {
    code: [[patched([work("pay")]), FAIL], [work("charge")]],
    holds: ["step:pay"],
    ends: "held",
    ran: "pay",
  },
  "it is true although keys come in another order": {
    code: [
      [work("pay", "A"), work("pay", "B"), FAIL],
      [work("pay", "B"), patched([work("gift", "B")]), work("pay", "A")],
    ],
    ran: "payA payB giftB",
    answers: [true],
  },
  "it is false before the next stored item": {
    code: [
      [work("pay", "A"), work("pay", "B"), FAIL],
      [work("pay", "A"), patched([work("gift", "A")]), work("pay", "B")],
    ],
    ran: "payA payB",
    answers: [false],
  },
};

/** The code has `action` in place of a stored step. */
const inPlaceOf = (old: Action, action: Action) => ({
  code: [[old, FAIL], [action]],
  holds: ["step:old"],
});

const afterError = (key?: string) => ({
  code: [
    [caught(broken("pay", key)), work("ask", key), WAIT, FAIL],
    [caught(broken("pay", key)), work("cancel", key), WAIT],
  ],
  holds: ["step:ask"],
});

const CHANGES: Rules = {
  "a stored step is required before a new one": {
    ...inPlaceOf(work("old"), work("new")),
    ran: "old new",
  },
  "and before a wait": { ...inPlaceOf(work("old"), WAIT), ran: "old" },
  "and before the handler returns": { ...inPlaceOf(work("old"), value(1)), ran: "old" },
  "and before it throws": { ...inPlaceOf(work("old"), FATAL), ends: "held", ran: "old" },
  "one with a key is required before work with that key": {
    ...inPlaceOf(work("old", "1"), work("new", "1")),
    ran: "old1 new1",
  },
  "and before work without a key": { ...inPlaceOf(work("old", "1"), work("new")), ran: "old1 new" },
  "and before the end": { ...inPlaceOf(work("old", "1"), value(1)), ran: "old1" },
  "another way after a stored error needs one acceptance": {
    ...afterError(),
    ran: "pay ask cancel",
  },
  "so does another way of an item": { ...afterError("7"), ran: "pay7 ask7 cancel7" },
  "a repeated name is none that can be accepted": {
    code: [[work("send"), WAIT, work("send")]],
    holds: ["a broken rule"],
    ends: "held",
    ran: "send",
  },
  "a renamed step needs one, whatever follows it": {
    code: [
      [work("a"), work("old"), work("b"), WAIT, work("c"), FAIL],
      [work("a"), work("new"), work("b"), WAIT, work("c"), WAIT, work("d")],
    ],
    holds: ["step:old"],
    ran: "a old b c new d",
  },
  "so does an added step": {
    code: [[work("a"), work("b"), WAIT, work("c"), FAIL], [
      work("a"),
      work("new"),
      work("b"),
      WAIT,
      work("c"),
    ]],
    holds: ["step:b"],
    ran: "a b c new",
  },
  "so does a removed step": {
    code: [[work("old"), work("b"), FAIL], [work("b"), work("c")]],
    holds: ["step:old"],
    ran: "old b c",
  },
  "so does a step that is renamed for all items": {
    code: [
      [work("old", "1"), work("old", "2"), work("sum"), FAIL],
      [work("new", "1"), work("new", "2"), work("sum")],
    ],
    holds: ["step:old"],
    ran: "old1 old2 sum new1 new2",
  },
  "two renamed steps need two": {
    code: [[work("x"), work("a"), work("y"), work("b"), FAIL], [
      work("x2"),
      work("a"),
      work("y2"),
      work("b"),
    ]],
    holds: ["step:x", "step:y"],
    ran: "x a y b x2 y2",
  },
  "accepting one doesn't let its renamed neighbour run": {
    code: [[work("x"), work("y"), FAIL], [work("x2"), work("y2")]],
    holds: ["step:x", "step:y"],
    ends: "held",
    ran: "x y x2",
  },
};

const ANOTHER_PAYLOAD =
  /ReplayWarning: the call "double" got the result of a call with another payload/;
const doubles = (...payloads: number[]) => payloads.map((one) => echo(one, "double"));

const CALLS: Rules = {
  "each call of a name gets the result of its own payload": {
    code: [[...doubles(1, 2, 3), FAIL], doubles(3, 1, 2)],
    ran: "",
    result: [3, 1, 2],
  },
  "also without a name": {
    code: [[echo(1), echo(2), FAIL], [echo(2), echo(1), echo(3)]],
    ran: "",
    result: [2, 1, 3],
  },
  "also beside each other, and with equal payloads": {
    code: [[{ op: "all", of: doubles(1, 1, 2) }, FAIL], [{ op: "all", of: doubles(2, 1, 1) }]],
    ran: "",
    result: [[2, 1, 1]],
  },
  "one that takes another's result gets a warning": {
    code: [[...doubles(1, 2), FAIL], doubles(1, 3)],
    ran: "",
    result: [1, 2],
    notices: [ANOTHER_PAYLOAD],
  },
  "the only call of a name may change its payload": {
    code: [[...doubles(1), FAIL], doubles(2)],
    ran: "",
    result: [1],
  },
  "without a name, a changed payload holds the job, even if that is caught": {
    code: [[caught(echo("old")), FAIL], [caught(echo("new")), work("after")]],
    holds: [`call:${PREFIX}echo`],
    ran: "after",
    result: [["old"], ["after"]],
  },
};

const SUBMIT: Action = { op: "submit", name: `${PREFIX}echo`, payload: 1 };

const SUBMISSIONS: Rules = {
  "a wait after one gets a notice, once": {
    code: [[SUBMIT, echo(1, "a"), echo(2, "b")]],
    ran: "",
    notices: [/the job waits, but "[^"]*echo" from .* is only created when the job completes/],
  },
  "a sleep after one gets none": { code: [[SUBMIT, WAIT]], ran: "" },
  "a wait before one gets none": { code: [[echo(1), SUBMIT]], ran: "" },
};

export const TABLE: Readonly<Record<string, Rules>> = {
  "failed steps": FAILED_STEPS,
  branches: BRANCHES,
  patched: PATCHED,
  changes: CHANGES,
  calls: CALLS,
  submissions: SUBMISSIONS,
};
