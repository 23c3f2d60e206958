package orrery

import "fmt"

// Pause starts no more jobs until [Worker.Resume]. Running ones go on, and the worker stays connected.
func (w *Worker) Pause() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.paused = true
	w.polls.giveUpWaiting()
}

// Resume ends a pause.
func (w *Worker) Resume() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.paused = false
	w.slotsFreed.notify()
}

// IsPaused tells whether the worker is paused.
func (w *Worker) IsPaused() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.paused
}

// Concurrency is how many jobs the worker runs at once.
func (w *Worker) Concurrency() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.concurrency
}

// SetConcurrency changes how many jobs run at once. If more are running, they go on, and no other starts
// until there are fewer.
func (w *Worker) SetConcurrency(concurrency int) error {
	if concurrency < 1 || concurrency > concurrencyMax {
		return fmt.Errorf("orrery: the concurrency must be from 1 to %d, but is %d", concurrencyMax, concurrency)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.connection.declareConcurrency(concurrency); err != nil {
		return err
	}
	w.resize(concurrency)
	// Whether it has asked for too many or too few, the next poll asks anew.
	w.polls.giveUpWaiting()
	w.slotsFreed.notify()
	w.heartbeatDue.notify()
	return nil
}

// resize may make w.free negative. The caller holds w.mu.
func (w *Worker) resize(concurrency int) {
	w.free += concurrency - w.concurrency
	w.concurrency = concurrency
	w.batchEndsMax = max(batchEndsMin, (concurrency+reportLoops-1)/reportLoops)
}

// takesJobs tells whether attempts may start in free slots. The caller holds w.mu.
func (w *Worker) takesJobs() bool { return w.state == workerRunning && !w.paused }

// queueWarningsMax bounds the warnings of an application that has a queue for each tenant.
const queueWarningsMax = 20

// warnOfQueue warns once, because two queues may have jobs of one name that mean different things. The
// caller holds w.mu.
func (w *Worker) warnOfQueue(a *attempt, handler Handler) {
	pair := [2]string{a.Name, a.Queue}
	if w.strayQueues == nil || handler.queue == "" || handler.queue == a.Queue ||
		w.strayQueues[pair] || len(w.strayQueues) >= queueWarningsMax {
		return
	}
	w.strayQueues[pair] = true
	go w.log.Warn(fmt.Sprintf("orrery: the handler %q declares the queue %s, but got job %s from the queue %s. A worker takes its "+
		"handlers' jobs from every queue: set Queues to the ones that it should serve", a.Name, handler.queue, a.JobID, a.Queue))
}
