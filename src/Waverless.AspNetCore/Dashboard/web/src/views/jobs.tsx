import { get, part, send } from '../api/client';
import { can } from '../api/session';
import type { Job, JobDetail, JobList } from '../api/types';
import { none } from '../format';
import { useLoad, usePages } from '../load';
import { filter, functionFilter, functionHref, query } from '../router';
import { Needs } from '../shell/rights';
import {
  Badge,
  Button,
  Code,
  Empty,
  Facts,
  Failure,
  Panel,
  Progress,
  When,
  type Tone,
} from '../ui/basics';
import { Content, contentOf } from '../ui/content';
import { Detail } from '../ui/detail';
import { ask } from '../ui/dialog';
import { SearchField } from '../ui/fields';
import { AppField, FunctionField } from '../ui/names';
import { attempt } from '../ui/notices';
import { usePointed } from '../ui/pointed';
import { StackTrace } from '../ui/stack';
import { StateChoice } from '../ui/states';
import { Table, type Column } from '../ui/table';
import { filtersOf, withTenant } from '../ui/tenant';

const names = ['app', 'function', 'state'] as const;

export const tones: Record<Job['state'], Tone> = {
  waiting: 'quiet',
  running: 'accent',
  retrying: 'warning',
  succeeded: 'ok',
  failed: 'error',
  cancelled: 'quiet',
};

const hasEnded = ({ state }: Job): boolean =>
  state === 'succeeded' || state === 'failed' || state === 'cancelled';

export const State = ({ job }: { job: Job }) => (
  <Badge tone={tones[job.state]}>{job.cancelling ? 'cancelling' : job.state}</Badge>
);

const columns: Column<Job>[] = [
  {
    head: 'Function',
    width: '24%',
    cell: (job) => (
      <button type="button" class="link" onClick={() => filter({ id: job.id })}>
        {job.function}
      </button>
    ),
  },
  { head: 'State', width: '104px', cell: (job) => <State job={job} /> },
  {
    head: 'Progress',
    cell: (job) =>
      job.state === 'running' && job.progress !== undefined ? (
        <Progress name={`Progress of ${job.function}`} share={job.progress} />
      ) : (
        <span title={job.error}>{job.error ?? none}</span>
      ),
  },
  { head: 'Tries', width: '60px', numeric: true, minor: true, cell: ({ attempts }) => attempts },
  { head: 'Created', width: '124px', cell: (job) => <When time={job.createdAt} /> },
];

/** Number of overview events between two loads (2 s), so that the progress is current. */
const beatsPerReading = 1;

export default function JobsView() {
  const { isPointed, handlers } = usePointed();
  const filters = filtersOf(names.map((name) => [name, query(name)]));
  const id = query('id');
  const pages = usePages(
    async (after, signal) => {
      const page = await get<JobList>('jobs', { ...filters, after }, signal);
      return { items: page.jobs, next: page.next };
    },
    [JSON.stringify(filters)],
    isPointed ? 0 : beatsPerReading,
  );
  return (
    <div class={id ? 'split' : ''}>
      <Panel title="Jobs">
        <div class="filters" role="search" aria-label="Filters">
          <AppField value={query('app')} onChange={(app) => filter({ app })} />
          <FunctionField
            app={query('app')}
            value={query('function')}
            onChange={(value) => filter(functionFilter(value))}
          />
          <StateChoice of="jobs" states={Object.keys(tones).map((state) => [state, state])} />
          <SearchField
            label="Id"
            hint="Open a job by id"
            value={id}
            onChange={(text) => filter({ id: text.trim() })}
          />
        </div>
        {pages.error && <Failure error={pages.error} retry={pages.reload} />}
        {pages.rows.length > 0 ? (
          <div {...handlers}>
            <Table
              caption="Jobs"
              columns={withTenant(columns)}
              rows={pages.rows}
              rowKey={(job) => job.id}
              selected={id}
              onPick={(job) => filter({ id: job.id })}
              onEnd={pages.loadMore}
            />
          </div>
        ) : (
          !pages.loading &&
          !pages.error && (
            <Empty title={Object.keys(filters).length > 0 ? 'No matching jobs' : 'No jobs'}>
              Jobs are functions that run in the background and report their progress and result.
            </Empty>
          )
        )}
      </Panel>
      {id && <JobPanel id={id} key={id} onDone={pages.reload} />}
    </div>
  );
}

export function JobPanel({ id, onDone }: { id: string; onDone: () => void }) {
  const path = `jobs/${part(id)}`;
  const { data, error, reload } = useLoad((signal) => get<JobDetail>(path, {}, signal), [id]);
  const cancel = async () => {
    const sure = await ask({
      title: 'Cancel this job?',
      text: 'A job that has not started never runs. A running function is asked to stop.',
      action: 'Cancel the job',
      danger: true,
    });
    if (
      sure &&
      (await attempt('The job was cancelled.', () =>
        send(path, { method: 'DELETE', query: { tenant: data?.tenant } }),
      ))
    ) {
      reload();
      onDone();
    }
  };
  return (
    <Detail title="Job" onClose={() => filter({ id: undefined })}>
      {error && <Failure error={error} />}
      {data && (
        <>
          <Facts
            items={[
              ['Function', <a href={functionHref(data.function)}>{data.function}</a>],
              ['Tenant', data.tenant],
              ['State', <State job={data} />],
              ['Tags', data.tags?.join(', ')],
              ['Waits for', data.waitsFor?.text],
              ['Progress', data.progressText],
              ['Tries', data.attempts],
              ['Created', <When time={data.createdAt} />],
              ['Due', data.dueAt && <When time={data.dueAt} />],
              ['Started', data.startedAt && <When time={data.startedAt} />],
              ['Ended', data.endedAt && <When time={data.endedAt} />],
              ['Id', <Code>{data.id}</Code>],
              [
                'Continued by',
                data.continuedBy && (
                  <button
                    type="button"
                    class="link"
                    onClick={() => filter({ id: data.continuedBy })}
                  >
                    {data.continuedBy}
                  </button>
                ),
              ],
            ]}
          />
          {!hasEnded(data) &&
            (can('operate') ? (
              <div class="row">
                <Button icon="close" disabled={data.cancelling} onClick={() => void cancel()}>
                  Cancel the job
                </Button>
              </div>
            ) : (
              <Needs role="operate" to="cancel this job" />
            ))}
          {data.error && (
            <>
              <h3>Error</h3>
              <pre>{data.error}</pre>
              <StackTrace text={data.stackTrace} />
            </>
          )}
          {(data.result ?? data.resultBase64) !== undefined && (
            <>
              <h3>Result</h3>
              <Content
                data={contentOf(data.result, data.resultBase64)}
                named={data.namedResult}
                label="Result"
              />
            </>
          )}
        </>
      )}
    </Detail>
  );
}
