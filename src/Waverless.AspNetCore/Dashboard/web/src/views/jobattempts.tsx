import { Fragment } from 'preact';
import { get, part } from '../api/client';
import type { InvocationDetail, JobAttempt, JobDetail } from '../api/types';
import { exact, several } from '../format';
import { isCode, useLoad } from '../load';
import { functionFilter, href } from '../router';
import { Badge, Empty, Failure, Panel, type Tone } from '../ui/basics';
import { StackTrace } from '../ui/stack';
import { StoredLog } from '../ui/storedlog';
import { RunTime, shortError } from './jobstate';

const tones: Record<JobAttempt['outcome'], Tone> = {
  running: 'accent',
  succeeded: 'ok',
  failed: 'error',
  cancelled: 'quiet',
  deferred: 'warning',
  interrupted: 'warning',
};

const notes: Partial<Record<JobAttempt['outcome'], string>> = {
  deferred: 'The job was put off until later. This run has not used an attempt.',
  interrupted: 'The run has no outcome: its node stopped, or could not start or commit the run.',
};

/** Lists the attempts of a job, newest first. */
export function Attempts({ job }: { job: JobDetail }) {
  const all = job.attemptList ?? [];
  return (
    <Panel title="Attempts">
      {all.length === 0 && <StackTrace text={job.stackTrace} />}
      {all.length === 0 ? (
        <Empty
          title={job.attempts > 0 ? 'The attempts were not recorded' : 'The job has not run'}
        />
      ) : (
        <ol class="attempts">
          {all
            .map((one, index) => (
              <Fragment key={`${one.startedAt}/${one.invocation}`}>
                {index === 0 && job.omittedAttempts && (
                  <li class="muted">{several(job.omittedAttempts, 'further attempt')} not kept</li>
                )}
                <Attempt job={job} run={one} />
              </Fragment>
            ))
            .reverse()}
        </ol>
      )}
    </Panel>
  );
}

function Attempt({ job, run }: { job: JobDetail; run: JobAttempt }) {
  const { data, error, reload } = useLoad(
    async (signal) =>
      run.invocation === undefined
        ? null
        : get<InvocationDetail>(`invocations/${part(run.invocation)}`, {}, signal),
    [run.invocation],
  );
  const lastFailure = job.attemptList?.findLast((one) => one.outcome === 'failed');
  const isMissing = run.invocation === undefined || isCode(error, 'not_found');
  return (
    <li class={tones[run.outcome]}>
      <div class="row">
        <b>Attempt {run.number}</b>
        <Badge tone={tones[run.outcome]}>{run.outcome}</Badge>
        <time dateTime={run.startedAt}>{exact(run.startedAt)}</time>
        {run.outcome !== 'interrupted' && (
          <span title={run.endedAt && `Ended ${exact(run.endedAt)}`}>
            for <RunTime run={run} isRunning={run.outcome === 'running'} />
          </span>
        )}
        {run.node !== undefined && <a href={href(['cluster', `${run.node}`])}>Node {run.node}</a>}
        {data && <a href={href(['invocations', data.id])}>Invocation</a>}
      </div>
      {run.error && <pre class="error-text">{shortError(job, run.error)}</pre>}
      <StackTrace
        isOpen={run === lastFailure && job.state === 'failed'}
        text={data?.stackTrace ?? (run === lastFailure ? job.stackTrace : undefined)}
      />
      {data?.logs?.length ? (
        <StoredLog lines={data.logs} />
      ) : run.outcome === 'running' ? (
        <p class="muted">
          The log lines appear here when the attempt ends. Until then, see the{' '}
          <a href={href(['logs'], functionFilter(job.function))}>log of the function</a>.
        </p>
      ) : (
        run.outcome !== 'interrupted' &&
        (data || isMissing) && (
          <p class="muted">
            {data && !data.redacted
              ? 'No log lines.'
              : 'The history has not kept the log lines of this attempt.'}
          </p>
        )
      )}
      {notes[run.outcome] && <p class="muted">{notes[run.outcome]}</p>}
      {error && !isMissing && <Failure error={error} retry={reload} />}
    </li>
  );
}
