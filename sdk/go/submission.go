package orrery

import (
	"cmp"
	"context"
	"errors"
)

// submission is a job that a handler has submitted. The node only checks it; the job is created with
// the attempt's completed end, which lists all calls again.
type submission struct {
	call   *call
	report *report
}

// isAccepted doesn't wait for the verdict.
func (s *submission) isAccepted() bool {
	select {
	case <-s.report.decided:
		return s.report.verdict.Verdict == verdictOK
	default:
		return false
	}
}

func (a *attempt) submit(ctx context.Context, job JobRequest) (string, error) {
	s, err := a.addSubmission(stepIn(ctx), job)
	if err != nil {
		return "", a.obeyHalt(ctx, callerIn(ctx), err)
	}
	return a.jobIDOf(s)
}

// requestText returns the name and the options of a job that a handler creates.
func requestText(job JobRequest) (string, error) {
	if job.Options.sendsSignal() {
		return "", errSignalFromJob
	}
	fields := job.Options.fields()
	if o := job.Options; o.NoConcurrencyKey && o.ConcurrencyKey == "" {
		fields["concurrencyKey"] = nil
	}
	fields["name"] = job.Name
	set(fields, "idempotencyKey", job.Options.IdempotencyKey) // for the node to refuse
	return storable("the options of a submitted job", fields)
}

func (a *attempt) addSubmission(step *runningStep, job JobRequest) (*submission, error) {
	if a.suspension.Load() != nil {
		return nil, ErrSuspended
	}
	request, requestErr := requestText(job)
	payload, payloadErr := storable("the payload of a submitted job", job.Payload)

	a.mu.Lock()
	defer a.mu.Unlock()
	if err := unlessRepeated(errors.Join(requestErr, payloadErr), step == nil && a.isReplaying()); err != nil {
		return nil, a.doom(Named("SubmissionRefused", err))
	}
	if step == nil && a.hasReadCheckpoint {
		return nil, a.beginFailure(brokenRule("the job %q is submitted outside of steps, but the handler has read its checkpoint, "+
			"so a retry could lose that job. Submit it in a step with a Key%s", job.Name, a.wayPast("checkpoint")))
	}
	if err := a.judgeSaving(step, "submits a job"); err != nil {
		return nil, err
	}
	s := &submission{call: &call{Request: request, Payload: payload}}
	isNew, err := a.placeSubmission(s, step)
	if err != nil {
		return nil, a.beginFailure(err)
	}
	if isNew && (step != nil || !a.isReplaying()) {
		a.newJob = cmp.Or(a.newJob, job.Name)
	}
	s.report = a.worker.queueAwaited(a, reportBody{Kind: "submit", Call: s.call})
	a.submissions = append(a.submissions, s)
	return s, nil
}

// placeSubmission gives s the next free number in step, which may be nil, unless it repeats a kept call.
// The caller holds a.mu.
func (a *attempt) placeSubmission(s *submission, step *runningStep) (isNew bool, err error) {
	if step != nil {
		step.hasSubmitted = true
	}
	a.numberCall(s.call, step)
	kept, maySkip := a.openKeptSubmissions(), a.checkpointMaySkip(step)
	if same := kept.repeatedBy(s.call, maySkip); same != nil {
		s.call = same
		return false, nil
	}
	if err := a.checkDiffersFromKept(s.call, maySkip); err != nil {
		return false, err
	}
	for kept.hasPlaceOf(s.call) {
		a.numberCall(s.call, step)
	}
	if step != nil {
		step.submissions = append(step.submissions, s)
	}
	return true, nil
}

// numberCall is called with a.mu.
func (a *attempt) numberCall(c *call, step *runningStep) {
	if step == nil {
		a.callsOwn++
		c.Number = a.callsOwn
	} else {
		step.callsOwn++
		c.Step = []any{step.name, step.turn, step.callsOwn}
	}
}

// jobIDOf waits for the node's verdict on a submission.
func (a *attempt) jobIDOf(s *submission) (string, error) {
	switch v := a.await(s.report); v.Verdict {
	case verdictOK:
		return v.ID, nil
	case verdictRefused:
		return "", &markedError{error: errors.New(v.Message), name: "SubmissionRefused", permanent: !v.Retryable}
	default:
		return "", ErrAttemptEnded
	}
}

// acceptedCalls waits for the verdicts on submissions, and fails if one was refused.
func (a *attempt) acceptedCalls(submissions []*submission) (calls []any, err error) {
	for _, s := range submissions {
		if _, err := a.jobIDOf(s); err != nil {
			return nil, err
		}
		calls = append(calls, s.call)
	}
	return calls, nil
}

// restoredCalls returns the submissions that earlier attempts stored with their checkpoints and steps.
func (a *attempt) restoredCalls() (calls []any) {
	if len(a.Steps) == 0 {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, kept := range a.openKeptSubmissions().calls {
		calls = append(calls, kept.call)
	}
	for _, step := range a.openStepHistory().valid {
		for _, call := range step.Submitted {
			calls = append(calls, call)
		}
	}
	return calls
}
