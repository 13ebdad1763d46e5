import { get } from '../api/client';
import type { Job, JobList } from '../api/types';
import { none } from '../format';
import { usePages } from '../load';
import { filter, functionFilter, go, query, route } from '../router';
import { Empty, Failure, Panel, Progress, When } from '../ui/basics';
import { SearchField } from '../ui/fields';
import { AppField, FunctionField } from '../ui/names';
import { usePointed } from '../ui/pointed';
import { StateChoice } from '../ui/states';
import { Table, type Column } from '../ui/table';
import { filtersOf, withTenant } from '../ui/tenant';
import { JobPage } from './job';
import { jobHref, RunTime, shortError, State, tones } from './jobstate';

const names = ['app', 'function', 'state'] as const;

const columns: Column<Job>[] = [
  {
    head: 'Function and arguments',
    cell: (job) => (
      <div class="two-lines">
        <a href={jobHref(job.id)}>{job.function}</a>
        <span class="code" title={job.payloadPreview}>
          {job.payloadPreview}
        </span>
      </div>
    ),
  },
  { head: 'State', width: '96px', cell: (job) => <State job={job} /> },
  { head: 'Status', width: '22%', minor: true, cell: (job) => <Status job={job} /> },
  {
    head: 'Duration',
    width: '76px',
    numeric: true,
    cell: (job) => <RunTime run={job} isRunning={job.state === 'running'} />,
  },
  { head: 'Created', width: '116px', minor: true, cell: (job) => <When time={job.createdAt} /> },
];

function Status({ job }: { job: Job }) {
  if (job.state === 'running' && job.progress !== undefined) {
    return <Progress name={`Progress of ${job.function}`} share={job.progress} />;
  }
  if (job.dueAt && job.state !== 'cancelled') {
    return (
      <span title={job.error}>
        {job.attempts > 0 ? `attempt ${job.attempts + 1}` : 'due'} <When time={job.dueAt} />
      </span>
    );
  }
  const text = job.error ?? (job.attempts > 1 ? `attempt ${job.attempts}` : none);
  return <span title={job.error}>{shortError(job, text)}</span>;
}

/** Number of overview events between two loads (2 s), so that the progress is current. */
const beatsPerReading = 1;

export default function JobsView() {
  const id = route.value.path[1];
  return id ? <JobPage id={id} key={id} /> : <List />;
}

function List() {
  const { isPointed, handlers } = usePointed();
  const filters = filtersOf(names.map((name) => [name, query(name)]));
  const pages = usePages(
    async (after, signal) => {
      const page = await get<JobList>('jobs', { ...filters, after }, signal);
      return { items: page.jobs, next: page.next };
    },
    [JSON.stringify(filters)],
    isPointed ? 0 : beatsPerReading,
  );
  return (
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
          value=""
          onChange={(text) => text.trim() && go(jobHref(text.trim()))}
        />
      </div>
      {pages.error && <Failure error={pages.error} retry={pages.reload} />}
      {pages.rows.length > 0 ? (
        <div {...handlers}>
          <Table
            caption="Jobs"
            columns={withTenant(columns)}
            isTall
            rows={pages.rows}
            rowKey={(job) => job.id}
            onPick={(job) => go(jobHref(job.id))}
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
  );
}
