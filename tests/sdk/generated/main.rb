# Uses a generated client, and prints what generated_test.ts expects.
require "openapi_client"

Api = OpenapiClient
Api.configure do |config|
  config.scheme, config.host = ENV.fetch("ORRERY_URL").split("://")
  config.access_token = ENV.fetch("ORRERY_KEY")
  config.params_encoding = :multi
end
JOBS = Api::JobsApi.new

def show(*values) = puts(values.to_json)

def submit(request, **options) = JOBS.get_job(id: JOBS.submit_job(job_request: request, **options).id)

# Returns the job when it has ended or waits for a signal.
def settled(job)
  until job.finished_at || job.waiting_for&.any?
    sleep 0.02
    job = JOBS.get_job(id: job.id)
  end
  job
end

request = Api::JobRequest.new(
  name: "declared", delay: "1h", metadata: { from: "test" },
  _retry: Api::RetryRequest.new(attempts: 2, base: 3e9, max: "50d", not_on: ["Fatal"], inherit: true),
  sla: Api::JobRequestSla.new, retention: Api::JobRequestRetention.new,
  unique: Api::JobRequestUnique.new(key: "one")
)
job = submit(request)
show "delayed", job.state, job._retry.attempts, job._retry.base
show "inherited", job.priority, job.tags, job._retry.on
begin
  submit(request)
rescue Api::ApiError => refusal
  show "refused", refusal.code, JSON.parse(refusal.response_body)["id"] == job.id
end
show "cancelled", JOBS.cancel_job(id: job.id).state

request = { name: "declared", runAt: "2100-01-01T01:00:00.123+01:00" }
job = submit(request, idempotency_key: "once")
show "repeated", submit(request, idempotency_key: "once").id == job.id
show "due", (job.run_at.to_r * 1000).to_i
show "declared", job.queue, job.max_attempts, job.retention.completed

JSON.parse(ENV.fetch("PAYLOADS")).each do |payload|
  job = settled(submit({ name: "declared", payload: }))
  show job.state, job.payload, job.result
end
job = settled(submit({ name: "declared", payload: "fail" }))
show job.state, job.error.message
job = settled(submit({ name: "declared", payload: "wait" }))
show "waits", job.waiting_for[0].name
show "listed", JOBS.list_jobs(name: "declared", limit: 100).jobs.size

leap_day = Api::ScheduleRequest.new(cron: "0 2 29 2 *", job: Api::JobTemplateRequest.new(name: "declared"))
schedule = Api::SchedulesApi.new.put_schedule(id: "leap", schedule_request: leap_day)
show "schedule", schedule.id, schedule.job.priority
exit unless ARGV.include?("habits")

JOBS.signal_job(id: job.id, name: "approval", body: { by: "Ann" })
show "signalled", settled(JOBS.get_job(id: job.id)).result
job = settled(submit({ name: "declared", payload: "wait" }))
JOBS.signal_job(id: job.id, name: "approval", body: "7")
show "string as signal", settled(JOBS.get_job(id: job.id)).result

job = submit(Api::JobRequest.new(name: "declared", payload: { order: 7, row: ["Ann", nil, "Berlin"] }))
show "found", *["order=7", ["order=7", "order=8"]].map { |where| JOBS.list_jobs(where:).jobs.size }
show "nil in a model", job.payload[:row]
show "code", settled(submit({ name: "declared", payload: "fail" })).error.code
time = Time.utc(2100) + 0.5
show "microseconds", *[time, time.iso8601(3)].map { |at| submit({ name: "declared", runAt: at }).run_at.usec }
