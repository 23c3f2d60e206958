package orrery

import (
	"testing"
	"time"
)

func TestDefaultsAreSentOnlyOnRequestAndYieldToAJobsOwnOptions(t *testing.T) {
	job := JobType[int, NoResult]{Name: "mail", Defaults: &SubmitOptions{
		Priority: 7, ConcurrencyKey: "acme", Expires: time.Second, AtMostOnce: true, Retry: &Retry{Attempts: 1}, Timeout: time.Second,
		SLA: &SLA{StartWithin: time.Second, CancelAfter: time.Hour}, Retention: &Retention{Completed: NotKept}, Metadata: map[string]string{"a": "1", "b": "1"},
	}}
	sent := func(options *SubmitOptions) string { return jsonOf(job.Request(1, options).Options.fields()) }
	equal(t, sent(nil), `{}`)
	job.SendDefaults = true
	equal(t, sent(&SubmitOptions{
		Extra: map[string]any{"priority": 0}, NoConcurrencyKey: true, Expires: time.Minute,
		SLA: &SLA{FinishWithin: time.Minute}, Retention: &Retention{Failed: time.Minute}, Metadata: map[string]string{"b": "2"},
	}), `{"expires":60000,"metadata":{"a":"1","b":"2"},"priority":0,`+
		`"retention":{"completed":0,"failed":60000},"sla":{"cancelAfter":3600000,"finishWithin":60000,"startWithin":1000}}`)
	equal(t, sent(nil), `{"concurrencyKey":"acme","expires":1000,"metadata":{"a":"1","b":"1"},"priority":7,`+
		`"retention":{"completed":0},"sla":{"cancelAfter":3600000,"startWithin":1000}}`)
}
