/**
 * TestPool: runs tasks in their order, as many at once as the cores allow.
 * @module
 */

/** Allows for the rounding of thirds. */
const SLACK = 1e-6;

/**
 * Each task begins when its share of the `cores` is free. Those that need more than all cores run alone, and come first,
 * so that no core has to wait for them.
 */
export async function runInPool<Task extends { readonly cores: number }>(
  tasks: readonly Task[],
  cores: number,
  perform: (task: Task) => Promise<void>,
): Promise<void> {
  for (const task of tasks) if (task.cores > cores) await perform(task);
  const running = new Set<Promise<void>>();
  let free = cores + SLACK;
  for (const task of tasks.filter((one) => one.cores <= cores)) {
    while (task.cores > free) await Promise.race(running);
    free -= task.cores;
    const ended: Promise<void> = perform(task).then(() => {
      free += task.cores;
      running.delete(ended);
    });
    running.add(ended);
  }
  await Promise.all(running);
}
