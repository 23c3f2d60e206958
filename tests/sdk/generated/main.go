// Uses a generated client, and prints what generated_test.ts expects.
package main

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"time"

	api "github.com/GIT_USER_ID/GIT_REPO_ID" // The generator's default name.
)

func main() {
	config := api.NewConfiguration()
	config.Servers = api.ServerConfigurations{{URL: os.Getenv("ORRERY_URL")}}
	client := api.NewAPIClient(config)
	jobs := client.JobsAPI
	ctx := context.WithValue(context.Background(), api.ContextAccessToken, os.Getenv("ORRERY_KEY"))

	request := api.NewJobRequest("declared")
	request.SetDelay(api.NumberOrString{String: api.PtrString("1h")})
	request.Retry = api.NewRetryRequest()
	request.Retry.SetAttempts(2)
	request.Retry.SetBase(api.NumberOrString{Float64: api.PtrFloat64(3e9)})
	request.Retry.SetMax(api.NumberOrString{String: api.PtrString("50d")})
	request.Retry.SetInherit(api.RetryRequestInherit{Bool: api.PtrBool(true)})
	request.Retry.NotOn = []string{"Fatal"}
	request.SetMetadata(map[string]string{"from": "test"})
	request.Sla = api.NewJobRequestSla()
	request.Retention = api.NewJobRequestRetention()
	request.Unique = api.NewJobRequestUnique("one")
	submit := jobs.SubmitJob(ctx).JobRequest(*request)
	job := must(jobs.GetJob(ctx, idOf(submit)).Execute())
	show("delayed", job.State, job.Retry.Attempts, job.Retry.Base)
	show("inherited", job.Priority, job.Tags, job.Retry.On)
	_, _, refusal := submit.Execute()
	problem := refusal.(*api.GenericOpenAPIError).Model().(api.Problem)
	show("refused", problem.Status, problem.GetId() == job.Id)
	show("cancelled", must(jobs.CancelJob(ctx, job.Id).Execute()).State)

	request = api.NewJobRequest("declared")
	request.SetRunAt(time.Date(2100, 1, 1, 1, 0, 0, 123e6, time.FixedZone("", 3600)))
	submit = jobs.SubmitJob(ctx).JobRequest(*request).IdempotencyKey("once")
	job = must(jobs.GetJob(ctx, idOf(submit)).Execute())
	show("repeated", job.Id == idOf(submit))
	show("due", job.RunAt.UnixMilli())
	show("declared", job.Queue, job.MaxAttempts, job.Retention.Completed)

	// Submits a job, and returns it when it has ended or waits for a signal.
	settled := func(payload any) *api.Job {
		request := api.NewJobRequest("declared")
		request.SetPayload(payload)
		id := idOf(jobs.SubmitJob(ctx).JobRequest(*request))
		for {
			job := must(jobs.GetJob(ctx, id).Execute())
			if job.FinishedAt.Get() != nil || len(job.WaitingFor) > 0 {
				return job
			}
			time.Sleep(20 * time.Millisecond)
		}
	}
	var payloads []any
	check(json.Unmarshal([]byte(os.Getenv("PAYLOADS")), &payloads))
	for _, payload := range payloads {
		job = settled(payload)
		show(job.State, job.Payload, job.Result)
	}
	job = settled("fail")
	show(job.State, job.GetError().Message)
	show("waits", settled("wait").WaitingFor[0].Name)
	show("listed", len(must(jobs.ListJobs(ctx).Name("declared").Limit(100).Execute()).Jobs))

	leapDay := api.NewScheduleRequest()
	leapDay.SetCron("0 2 29 2 *")
	leapDay.Job = api.NewJobTemplateRequest("declared")
	schedule := must(client.SchedulesAPI.PutSchedule(ctx, "leap").ScheduleRequest(*leapDay).Execute())
	show("schedule", schedule.Id, schedule.Job.Priority)
}

func idOf(submit api.ApiSubmitJobRequest) string {
	return must(submit.Execute()).Id
}

func must[T any](value T, _ *http.Response, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func show(values ...any) {
	check(json.NewEncoder(os.Stdout).Encode(values))
}
