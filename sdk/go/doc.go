// Package orrery submits jobs to Orrery and runs them in your own process.
//
// A [JobType] names a job and the types of its payload and result. Submit jobs with it, and give it
// a function to get a [Handler] for a [Worker]:
//
//	var greet = orrery.JobType[string, string]{Name: "greet"}
//
//	client, err := orrery.NewClient(orrery.ClientOptions{URL: "http://127.0.0.1:8080"})
//	worker, err := orrery.NewWorker(client, orrery.WorkerOptions{Handlers: []orrery.Handler{
//		greet.Handle(func(ctx context.Context, name string) (string, error) {
//			return "Hello, " + name, nil
//		}),
//	}})
//	err = worker.Start(ctx)
//
//	job, err := greet.Submit(ctx, client, "Ada", nil)
//	greeting, err := job.Result(ctx)
//
// Inside a handler, pass its context to [Step], [Checkpoint], [Progress], [Logf] and [AttemptOf].
// A job can also wait without holding a slot: see [Sleep], [WaitFor], [JobType.Call] and
// [JobType.CallEach]. [StepWith] gives a step a key, retries or an undo job, [CurrentStep] has its cursor,
// [Patched] lets code change while jobs wait, and [ContinueAsNew] lets a loop go on for ever.
// What a step gives to [Emit], [JobHandle.Stream] reads as it comes.
//
// The package [orrery/orrerytest] tests handlers, and code that submits jobs, without a node.
package orrery

// Version is the version of this library.
const Version = "0.11.0"
