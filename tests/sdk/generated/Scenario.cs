using System;
using System.Collections.Generic;
using System.Text.Json;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Org.OpenAPITools.Api;
using Org.OpenAPITools.Client;
using Org.OpenAPITools.Extensions;
using Org.OpenAPITools.Model;

/// <summary>Uses a generated client, and prints what generated_test.ts expects.</summary>
static class Scenario
{
    static async Task Main(string[] args)
    {
        if (args is ["example"]) await Example.Run();
        else await Run(showsHabits: args is ["habits"]);
    }

    static async Task Run(bool showsHabits)
    {
        var services = new ServiceCollection();
        services.AddApi(api => api.AddTokens(new BearerToken(Variable("ORRERY_KEY")))
            .AddApiHttpClients(client: http => http.BaseAddress = new Uri(Variable("ORRERY_URL"))));
        var provider = services.BuildServiceProvider();
        var jobs = provider.GetRequiredService<IJobsApi>();

        async Task<Job> Get(string id) => (await jobs.GetJobAsync(id)).Ok();
        async Task<string> Submit(object payload) =>
            (await jobs.SubmitJobAsync(new JobRequest(name: "declared") { Payload = payload })).Accepted().Id;
        // Returns the job when it has ended or waits for a signal.
        async Task<Job> Settled(string id)
        {
            var now = await Get(id);
            return now.FinishedAt != null || now.WaitingFor?.Count > 0 ? now : await Settled(id);
        }

        var request = new JobRequest(name: "declared")
        {
            Delay = "1h",
            Retry = new() { Attempts = 2, Base = 3e9, Max = "50d", NotOn = ["Fatal"], Inherit = true },
            Sla = new(),
            Retention = new(),
            Unique = new(key: "one"),
            Metadata = new() { ["from"] = "test" },
        };
        var job = await Get((await jobs.SubmitJobAsync(request)).Accepted().Id);
        Print("delayed", job.State, job.Retry.Attempts, job.Retry.Base);
        Print("inherited", job.Priority, job.Tags, job.Retry.On);
        var refusal = await jobs.SubmitJobAsync(request);
        Print("refused", (int)refusal.StatusCode, refusal.Conflict().Id == job.Id);
        Print("cancelled", (await jobs.CancelJobAsync(job.Id)).Ok().State);

        request = new JobRequest(name: "declared") { RunAt = DateTime.Parse("2100-01-01T01:00:00.123+01:00") };
        job = await Get((await jobs.SubmitJobAsync(request, idempotencyKey: "once")).Accepted().Id);
        Print("repeated", (await jobs.SubmitJobAsync(request, idempotencyKey: "once")).Ok().Id == job.Id);
        Print("due", new DateTimeOffset((DateTime)job.RunAt).ToUnixTimeMilliseconds());
        Print("declared", job.Queue, job.MaxAttempts, job.Retention.Completed);

        foreach (var payload in JsonSerializer.Deserialize<List<object>>(Variable("PAYLOADS")))
        {
            job = await Settled(await Submit(payload));
            Print(job.State, job.Payload, job.Result);
        }
        job = await Settled(await Submit("fail"));
        Print(job.State, job.Error.Message);
        job = await Settled(await Submit("wait"));
        Print("waits", job.WaitingFor[0].Name);
        Print("listed", (await jobs.ListJobsAsync(name: "declared", limit: 100)).Ok().Jobs.Count);

        var leapDay = new ScheduleRequest { Cron = "0 2 29 2 *", Job = new(name: "declared") };
        var schedules = provider.GetRequiredService<ISchedulesApi>();
        var schedule = (await schedules.PutScheduleAsync(id: "leap", scheduleRequest: leapDay)).Created();
        Print("schedule", schedule.Id, schedule.Job.Priority);
        if (!showsHabits) return;

        await jobs.SignalJobAsync(id: job.Id, name: "approval", body: new { by = "Ann" });
        Print("signalled", (await Settled(job.Id)).Result);
        job = await Get(await Submit(new { order = 7, id = 1234567890123456789, note = (string?)null }));
        async Task<int> Count(string where) => (await jobs.ListJobsAsync(where: where)).Ok().Jobs.Count;
        Print("found", await Count("order=7"), await Count("order=8"));
        Print("payload", ((JsonElement)job.Payload).GetRawText());
    }

    static string Variable(string name) => Environment.GetEnvironmentVariable(name);

    static void Print(params object?[] values) => Console.WriteLine(JsonSerializer.Serialize(values));
}
