import { now } from '../api/live';
import type { Job } from '../api/types';
import { duration, longDuration, none } from '../format';
import { href } from '../router';
import { Badge, type Tone } from '../ui/basics';

export const tones: Record<Job['state'], Tone> = {
  waiting: 'quiet',
  running: 'accent',
  retrying: 'warning',
  succeeded: 'ok',
  failed: 'error',
  cancelled: 'quiet',
};

export const jobHref = (id: string): string => href(['jobs', id]);

/** Omits the beginning of an error that only names the job's function. */
export const shortError = (job: Pick<Job, 'function'>, error: string): string =>
  error.replace(`Failed: '${job.function}' threw `, '').replace(`Failed: '${job.function}': `, '');

export const State = ({ job }: { job: Pick<Job, 'state' | 'cancelling'> }) => (
  <Badge tone={tones[job.state]}>{job.cancelling ? 'cancelling' : job.state}</Badge>
);

/** Shows how long an attempt ran, or how long it has been running. */
export function RunTime(props: { run: Pick<Job, 'startedAt' | 'endedAt'>; isRunning: boolean }) {
  const { startedAt, endedAt } = props.run;
  if (startedAt !== undefined && props.isRunning) {
    return <>{longDuration((now.value - Date.parse(startedAt)) / 1_000)}</>;
  }
  if (startedAt === undefined || endedAt === undefined) {
    return <>{none}</>;
  }
  const ms = Date.parse(endedAt) - Date.parse(startedAt);
  return <>{ms < 1 ? '< 1 ms' : ms < 1_000 ? `${ms} ms` : duration(ms)}</>;
}
