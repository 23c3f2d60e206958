package orrery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// scriptedAPI answers each request with the next of its answers: a status and a body, "lost" or "refused".
type scriptedAPI struct {
	answers  []string
	requests []*http.Request
	bodies   []string
	waits    []time.Duration
}

func (s *scriptedAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	body := []byte{}
	if r.Body != nil {
		body = must(io.ReadAll(r.Body))
	}
	answer := s.answers[len(s.requests)]
	s.requests, s.bodies = append(s.requests, r), append(s.bodies, string(body))
	if answer == "lost" {
		return nil, io.ErrUnexpectedEOF
	}
	if answer == "refused" {
		return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	}
	status, text, _ := strings.Cut(answer, " ")
	res := &http.Response{StatusCode: must(strconv.Atoi(status)), Header: http.Header{}, Body: io.NopCloser(strings.NewReader(text))}
	if status == "429" {
		res.Header.Set("Retry-After", text)
	}
	return res, nil
}

func scripted(answers ...string) (*Client, *scriptedAPI) {
	api := &scriptedAPI{answers: answers}
	client := must(NewClient(ClientOptions{URL: "http://node.test/api/", Attempts: 3, HTTPClient: &http.Client{Transport: api}}))
	client.sleep = func(_ context.Context, d time.Duration) error {
		api.waits = append(api.waits, d)
		return nil
	}
	return client, api
}

func TestSubmitRepeatsWithTheSameIDAndWaitsForRetryAfter(t *testing.T) {
	client, api := scripted("lost", "429 7", `202 {"id":"j"}`)
	job := JobType[string, any]{Name: "mail", Queue: "slow"}
	equal(t, must(job.Submit(t.Context(), client, "<b>", &SubmitOptions{Delay: time.Microsecond})).ID, "j")
	id := must(decode[map[string]any]([]byte(api.bodies[0])))["id"].(string)
	equal(t, api.bodies[2], `{"delay":1,"id":"`+id+`","name":"mail","payload":"<b>","queue":"slow"}`)
	equal(t, api.waits[1], 7*time.Second)
}

func TestAPastDelayMeansNow(t *testing.T) {
	client, api := scripted(`202 {"id":"j"}`)
	job := JobType[int, any]{Name: "mail"}
	must(job.Submit(t.Context(), client, 1, &SubmitOptions{ID: "j", Delay: -time.Second}))
	equal(t, api.bodies[0], `{"id":"j","name":"mail","payload":1}`)
}

func TestUnsafeCallsAreRepeatedOnlyIfNothingWasAccepted(t *testing.T) {
	submit := func(options SubmitOptions) func(*Client) error {
		return func(c *Client) error { _, err := testJob.Submit(t.Context(), c, nil, &options); return err }
	}
	for title, call := range map[string]func(*Client) error{
		"debounce": submit(SubmitOptions{Debounce: &Debounce{Key: "k"}}),
		"throttle": submit(SubmitOptions{Throttle: &Throttle{Key: "k"}}),
		"replace":  submit(SubmitOptions{Unique: &Unique{Key: "k", OnConflict: "replace"}}),
		"retry":    func(c *Client) error { _, err := testJob.Job(c, "j").Retry(t.Context()); return err },
		"flow":     func(c *Client) error { _, err := c.SubmitFlow(t.Context(), Flow{ID: "f"}); return err },
		"patch":    func(c *Client) error { return c.Do(t.Context(), "PATCH", "/job/j", object{}, nil) },
	} {
		for _, failure := range []string{"lost", "502", "504", "520", "524"} {
			client, api := scripted("503", failure, "200 {}")
			var unknown *UnknownOutcomeError
			if err := call(client); !errors.As(err, &unknown) || len(api.requests) != 2 {
				t.Errorf("%s after %s: %d requests, error %v", title, failure, len(api.requests), err)
			}
		}
	}
}

func TestUnknownOutcomeNeverLooksLikeARefusal(t *testing.T) {
	client, api := scripted("lost", "503", "503")
	_, err := testJob.Submit(t.Context(), client, nil, nil)
	var unknown *UnknownOutcomeError
	if !errors.As(err, &unknown) {
		t.Fatal(err)
	}
	equal(t, statusOf(err), http.StatusGatewayTimeout)

	client, again := scripted(`409 {"errors":[{"path":"id"}]}`, `200 {"id":"a","name":"test","payload":null}`)
	job := must(testJob.Submit(t.Context(), client, nil, &SubmitOptions{IdempotencyKey: unknown.IdempotencyKey}))
	equal(t, again.bodies[0], api.bodies[0])
	contains(t, api.bodies[0], job.ID)
}

func TestARepetitionSaysItsAgeAndEndsIfTheJobMayBeDeleted(t *testing.T) {
	isRepetition := func(api *scriptedAPI) string {
		return jsonOf([]bool{api.requests[0].Header.Get("Retry-Age") != "", api.requests[1].Header.Get("Retry-Age") != ""})
	}
	var unknown *UnknownOutcomeError
	client, api := scripted("524", `504 {"repeatable":false}`)
	_, err := testJob.Submit(t.Context(), client, nil, nil)
	equal(t, errors.As(err, &unknown), true)
	equal(t, unknown.IdempotencyKey, "")
	equal(t, isRepetition(api), "[false,true]")

	client, api = scripted("refused", `202 {"id":"j"}`)
	must(testJob.Submit(t.Context(), client, nil, &SubmitOptions{IdempotencyKey: "k"}))
	equal(t, api.requests[0].GetBody == nil, true)
	equal(t, isRepetition(api), "[false,false]")

	client, api = scripted(
		`200 {"jobs":[],"errors":[{"index":0,"status":503},{"index":1,"status":504}]}`,
		`200 {"jobs":[{"index":0}],"errors":[{"index":1,"status":504,"repeatable":false}]}`,
	)
	outcomes, _ := client.SubmitMany(t.Context(), slices.Repeat([]JobRequest{testJob.Request(nil, nil)}, 2))
	equal(t, errors.As(outcomes[1].Err, &unknown), true)
	equal(t, strings.HasPrefix(api.requests[1].Header.Get("Retry-Age"), "0,"), true)

	client, api = scripted("503")
	(&batcher{client: client}).send([]*batchCall{{}, {retryAge: retryAge{time.Now()}}})
	equal(t, strings.HasPrefix(api.requests[0].Header.Get("Retry-Age"), "0,"), true)
}

func TestAllTriesOfAUniqueJobHaveOneTokenAlsoInABatch(t *testing.T) {
	client, api := scripted("524", `200 {"id":"j"}`, `202 {"id":"k"}`)
	for range 2 {
		must(testJob.Submit(t.Context(), client, nil, &SubmitOptions{Unique: &Unique{Key: "k"}}))
	}
	token := api.requests[0].Header.Get("Batch-Token")
	equal(t, api.requests[1].Header.Get("Batch-Token"), token)
	equal(t, api.requests[2].Header.Get("Batch-Token") != token, true)
	equal(t, string(batchItem(request{body: []byte("{}"), batchToken: "T"})), `{"job":{},"token":"T"}`)
}

func TestAConflictThatIsNotAboutTheIDIsARefusal(t *testing.T) {
	client, _ := scripted("409", `200 {"jobs":[],"errors":[{"index":0,"status":409}]}`)
	_, err := testJob.Submit(t.Context(), client, nil, nil)
	equal(t, statusOf(err), http.StatusConflict)
	_, err = client.SubmitMany(t.Context(), []JobRequest{testJob.Request(nil, nil)})
	equal(t, statusOf(err), http.StatusConflict)
}

func TestConflictAfterALostResponseIsDecidedByThePayload(t *testing.T) {
	for stored, want := range map[string]int{`{"b": 2, "a": 1}`: 0, `{"a": 9}`: http.StatusConflict} {
		client, api := scripted("lost", "409", `200 {"id":"a","name":"test","payload":`+stored+`}`)
		_, err := testJob.Submit(t.Context(), client, object{"a": 1, "b": 2}, &SubmitOptions{ID: "shop/7"})
		equal(t, err == nil, want == 0)
		equal(t, statusOf(err), want)
		equal(t, api.requests[2].URL.String(), "http://node.test/api/job/shop,7")
	}
}

func TestSubmitManyGivesEachJobAnOutcome(t *testing.T) {
	client, api := scripted(
		`200 {"jobs":[{"index":0}],"errors":[{"index":1,"status":504},{"index":2,"status":422},{"index":3,"status":504}]}`,
		`200 {"jobs":[],"errors":[{"index":0,"status":409,"errors":[{"path":"id"}]},{"index":1,"status":503}]}`,
		`200 {"jobs":[],"errors":[{"index":0,"status":503}]}`,
	)
	outcomes, err := client.SubmitMany(t.Context(), slices.Repeat([]JobRequest{testJob.Request(nil, nil)}, 4))
	contains(t, err.Error(), "jobs[2]")
	equal(t, outcomes[0].Err, nil)
	equal(t, outcomes[1].Err, nil) // only the first request can have taken its id
	equal(t, statusOf(outcomes[2].Err), http.StatusUnprocessableEntity)
	var unknown *UnknownOutcomeError
	equal(t, errors.As(outcomes[3].Err, &unknown), true)
	contains(t, api.bodies[2], outcomes[3].ID)
	equal(t, slices.IsSortedFunc(outcomes, func(a, b Outcome) int { return strings.Compare(a.ID, b.ID) }), true)
}

func TestResultPollsIfThereAreNoEvents(t *testing.T) {
	client, _ := scripted(`200 {"id":"a","state":"running"}`, "403", `200 {"id":"a","state":"completed","result":9007199254740993}`)
	equal(t, must(JobType[any, int64]{}.Job(client, "j").Result(t.Context())), 9007199254740993)
}

func TestJobsReadsPastEmptyPages(t *testing.T) {
	client, api := scripted(`200 {"jobs":[],"cursor":"c"}`, `200 {"jobs":[{"id":"j"}],"cursor":null}`)
	var ids []string
	for job, err := range client.Jobs(t.Context(), url.Values{"state": {"failed"}}) {
		ids = append(ids, must(job, err).ID)
	}
	equal(t, jsonOf(ids), `["j"]`)
	equal(t, api.requests[1].URL.RawQuery, "cursor=c&state=failed")
}

func TestPrintingAClientDoesNotShowItsKey(t *testing.T) {
	client := must(NewClient(ClientOptions{URL: "http://node.test", Key: "secret-key"}))
	equal(t, strings.Contains(fmt.Sprintf("%+v %#v", client, client), "secret-key"), false)
}

func TestRevokeIsRepeatedAfterALostAnswer(t *testing.T) {
	client, api := scripted(`202 {"id":"j"}`, "lost", `200 {"id":"j","state":"cancelled"}`)
	job := must(JobType[string, any]{Name: "mail"}.Submit(t.Context(), client, "", nil))
	equal(t, must(job.Revoke(t.Context())).State, StateCancelled)
	equal(t, api.requests[2].Method+" "+api.requests[2].URL.Path, "POST /api/job/j/revoke")
}

func TestSignalLogsTheWarningsOfTheNode(t *testing.T) {
	var logged strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	client, _ := scripted(`202 {"id":"j"}`, `202 {"id":"j","warnings":["it names no key"]}`)
	job := JobType[int, any]{Name: "order"}
	equal(t, must(job.Submit(t.Context(), client, 1, nil)).Signal(t.Context(), "approval", true, nil), nil)
	equal(t, strings.Contains(logged.String(), "accepted, but it names no key job=j"), true)
}

func TestDropSignalsSendsItsChoiceAndIsNotRepeated(t *testing.T) {
	client, api := scripted(`202 {"id":"j"}`, `200 {"id":"j","dropped":2}`, "lost")
	job := must(JobType[int, any]{Name: "order"}.Submit(t.Context(), client, 1, nil))
	equal(t, must(job.DropSignals(t.Context(), "paid", &DropSignalsOptions{Key: "a&b", OlderThan: time.Minute})), 2)
	equal(t, api.requests[1].Method+" "+api.requests[1].URL.RequestURI(), "DELETE /api/job/j/signal/paid?key=a%26b&olderThan=60000")
	_, err := job.DropSignals(t.Context(), "paid", nil)
	equal(t, err != nil && len(api.requests) == 3, true)
}

func TestRetryLogsItsWarningsAndCanResumeAFlow(t *testing.T) {
	var logged strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	client, api := scripted(`200 {"id":"f/a","warnings":["the flow f won't go on"]}`, `200 {"id":"f/a"}`)
	job := JobType[any, any]{Name: "a"}.Job(client, "f/a")
	must(job.Retry(t.Context()))
	must(job.RetryWith(t.Context(), RetryOptions{ResumeFlow: true}))
	equal(t, strings.Count(logged.String(), "was retried, but the flow f won't go on"), 1)
	equal(t, strings.TrimSpace(api.bodies[1]), `{"resumeFlow":true}`)
}

func TestADependencyOfAFlowHasItsOwnPolicy(t *testing.T) {
	client, api := scripted(`202 {"id":"f"}`)
	must(client.SubmitFlow(t.Context(), Flow{Jobs: []FlowJob{{
		Job: JobRequest{Name: "refund", Payload: "<7>"}, DependsOn: []string{"charge"},
		Dependencies: []Dependency{{Key: "ship", OnFailure: OnFailureCompensate}},
	}}}))
	equal(t, api.bodies[0], `{"jobs":[{"job":{"name":"refund","payload":"<7>"},"dependsOn":["charge",{"key":"ship","onFailure":"compensate"}]}]}`)
}

func TestAStructThatEmbedsAFlowJobKeepsItsOwnFields(t *testing.T) {
	text := must(encode(struct {
		FlowJob
		Owner string `json:"owner"`
	}{FlowJob{Job: JobRequest{Name: "ship"}}, "Ann"}))
	equal(t, string(text), `{"job":{"name":"ship","payload":null},"owner":"Ann"}`)
}

func TestDependenciesAreNeverDroppedFromJSON(t *testing.T) {
	text := must(encode(FlowJob{Dependencies: []Dependency{{Key: "ship"}}}))
	equal(t, strings.Contains(string(text), `"key":"ship"`), true)
}

func TestOnlyResultTakesTheOutcomeOfACompletedJobThatIsGone(t *testing.T) {
	gone := func(state string) *JobHandle[int64] {
		problem := `{"status":404,"outcome":{"state":"` + state + `","result":9007199254740993,"error":null}}`
		client, _ := scripted("200 id: j\nevent: problem\ndata: "+problem+"\n\n", `404 {"status":404}`)
		client.ends = &endWatcher{client: client}
		return JobType[any, int64]{Name: "count"}.Job(client, "j")
	}
	equal(t, must(gone("completed").Result(t.Context())), 9007199254740993)
	_, err := gone("completed").Wait(t.Context())
	equal(t, asError[*RefusedError](err).Status, 404)
	_, err = gone("failed").Result(t.Context())
	equal(t, asError[*RefusedError](err).Status, 404)
}
