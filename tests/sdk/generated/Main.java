import java.time.OffsetDateTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.openapitools.client.*;
import org.openapitools.client.api.*;
import org.openapitools.client.model.*;

/** Uses a generated client, and prints what generated_test.ts expects. */
class Main {
  public static void main(String[] args) throws Exception {
    var client = new ApiClient().setBasePath(System.getenv("ORRERY_URL")).setReadTimeout(0);
    client.setBearerToken(System.getenv("ORRERY_KEY"));
    client.setApiKey(System.getenv("ORRERY_KEY"));
    var jobs = new JobsApi(client);

    var retry = new RetryRequest().attempts(2).base(new NumberOrString(3e9)).addNotOnItem("Fatal");
    var request = new JobRequest().name("declared").delay(new NumberOrString("1h"))
        .retry(retry.max(new NumberOrString("50d")).inherit(new RetryRequestInherit(true)))
        .sla(new JobRequestSla()).retention(new JobRequestRetention())
        .unique(new JobRequestUnique().key("one")).putMetadataItem("from", "test");
    var job = jobs.getJob(jobs.submitJob(request).execute().getId()).execute();
    print("delayed", job.getState(), job.getRetry().getAttempts(), job.getRetry().getBase());
    print("inherited", job.getPriority(), job.getTags(), job.getRetry().getOn());
    try {
      jobs.submitJob(request).execute();
    } catch (ApiException refusal) {
      var problem = Problem.fromJson(refusal.getResponseBody());
      print("refused", problem.getStatus(), job.getId().equals(problem.getId()));
    }
    print("cancelled", jobs.cancelJob(job.getId()).execute().getState());

    request = new JobRequest().name("declared")
        .runAt(OffsetDateTime.parse("2100-01-01T01:00:00.123+01:00"));
    var submit = jobs.submitJob(request).idempotencyKey("once");
    job = jobs.getJob(submit.execute().getId()).execute();
    print("repeated", job.getId().equals(submit.execute().getId()));
    print("due", job.getRunAt().toInstant().toEpochMilli());
    print("declared", job.getQueue(), job.getMaxAttempts(), job.getRetention().getCompleted());

    for (var payload : JSON.getGson().fromJson(System.getenv("PAYLOADS"), List.class)) {
      job = settled(jobs, new JobRequest().name("declared").payload(payload));
      print(job.getState(), job.getPayload(), job.getResult());
    }
    job = settled(jobs, new JobRequest().name("declared").payload("fail"));
    print(job.getState(), job.getError().getMessage());
    job = settled(jobs, new JobRequest().name("declared").payload("wait"));
    print("waits", job.getWaitingFor().get(0).getName());
    print("listed", jobs.listJobs().name("declared").limit(100).execute().getJobs().size());

    var leapDay = new ScheduleRequest().cron("0 2 29 2 *")
        .job(new JobTemplateRequest().name("declared"));
    var schedule = new SchedulesApi(client).putSchedule("leap", leapDay).execute();
    print("schedule", schedule.getId(), schedule.getJob().getPriority());
    if (List.of(args).contains("habits")) printHabits(jobs, new QueuesApi(client), job.getId());
  }

  static void printHabits(JobsApi jobs, QueuesApi queues, String waiting) throws Exception {
    jobs.signalJob(waiting, "approval", Map.of("by", "Ann")).execute();
    print("signalled", settled(jobs, waiting).getResult());

    var payload = new HashMap<String, Long>(Map.of("order", 7L, "id", 1234567890123456789L));
    payload.put("note", null);
    var job = settled(jobs, new JobRequest().name("declared").payload(payload));
    print("found",
        jobs.listJobs().where(List.of("order=7", "id=1234567890123456789")).execute().getJobs().size(),
        jobs.listJobs().where(List.of("order=7", "order=8")).execute().getJobs().size());

    var read = (Map<?, ?>) job.getPayload();
    print("doubles", read.get("order").toString(), read.get("id") instanceof Double);
    Example.readLongs();
    read = (Map<?, ?>) jobs.getJob(job.getId()).execute().getPayload();
    print("longs", read.get("order").toString(), read.get("id").toString());

    queues.setQueue("mail", new QueueUpdate().concurrency(3)).execute();
    var queue = queues.setQueue("mail", new QueueUpdate().paused(true).concurrency(null)).execute();
    print("nulls", read.containsKey("note"), queue.getConcurrency());
  }

  /** Submits a job, and returns it when it has ended or waits for a signal. */
  static Job settled(JobsApi jobs, JobRequest request) throws Exception {
    return settled(jobs, jobs.submitJob(request).execute().getId());
  }

  static Job settled(JobsApi jobs, String id) throws Exception {
    var job = jobs.getJob(id).execute();
    while (job.getFinishedAt() == null && job.getWaitingFor().isEmpty()) {
      Thread.sleep(20);
      job = jobs.getJob(job.getId()).execute();
    }
    return job;
  }

  static void print(Object... values) {
    System.out.println(JSON.getGson().toJson(values));
  }
}
