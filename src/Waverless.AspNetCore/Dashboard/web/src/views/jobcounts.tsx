import { get } from '../api/client';
import type { Counts, Job } from '../api/types';
import { count } from '../format';
import { useLoad } from '../load';
import { href } from '../router';
import { Stat, When, type Tone } from '../ui/basics';

/** Number of overview events between two loads (4 s). The node reuses large counts. */
const beatsPerReading = 2;

const shown: [state: Job['state'], name: string, note: string, tone?: Tone][] = [
  ['running', 'Running jobs', 'now'],
  ['waiting', 'Waiting jobs', 'queued or delayed'],
  ['retrying', 'Retrying jobs', 'will run again', 'warning'],
  ['failed', 'Failed jobs', 'no attempts left', 'error'],
  ['succeeded', 'Succeeded jobs', 'until they expire'],
  ['cancelled', 'Cancelled jobs', 'until they expire'],
];

/** The numbers of jobs by state. Shows nothing in a host without jobs. */
export function JobCounts() {
  const { data } = useLoad((signal) => get<Counts>('counts/jobs', {}, signal), [], beatsPerReading);
  if (data === null || !Object.values(data.states).some((number) => number > 0)) {
    return null;
  }
  const isPartial = !data.complete || data.silent !== undefined;
  return (
    <div class="job-counts" role="group" aria-label="Jobs by state">
      <div class="stats">
        {shown.map(([state, name, note, tone]) => (
          <Stat
            key={state}
            name={name}
            value={count(data.states[state]) + (isPartial ? '+' : '')}
            note={note}
            tone={data.states[state] ? tone : undefined}
            href={href(['jobs'], { state, tenant: undefined })}
          />
        ))}
      </div>
      <p class="muted">
        All jobs that still have a status, counted <When time={data.countedAt} />.
      </p>
    </div>
  );
}
