import { get } from '../api/client';
import type { Workflow, WorkflowList } from '../api/types';
import { none } from '../format';
import { usePages } from '../load';
import { filter, functionFilter, query } from '../router';
import { Empty, Failure, Panel, When } from '../ui/basics';
import { SearchField } from '../ui/fields';
import { AppField, FunctionField } from '../ui/names';
import { usePointed } from '../ui/pointed';
import { StateChoice } from '../ui/states';
import { Table, type Column } from '../ui/table';
import { filtersOf, tenant, withTenant } from '../ui/tenant';
import { State, states, WorkflowDetail } from './workflow';

const names = ['app', 'function', 'state', 'find'] as const;

const open = (workflow: Workflow) =>
  filter({ of: workflow.function, id: workflow.id, owner: workflow.tenant });

const columns: Column<Workflow>[] = [
  {
    head: 'Workflow',
    width: '28%',
    cell: (workflow) => (
      <button type="button" class="link" onClick={() => open(workflow)}>
        {workflow.function} {workflow.id}
      </button>
    ),
  },
  { head: 'State', width: '144px', cell: (workflow) => <State workflow={workflow} /> },
  {
    head: 'Waits for or error',
    cell: ({ error, waitsFor }) => (
      <span title={error ?? waitsFor?.join(', ')}>{error ?? (waitsFor?.join(', ') || none)}</span>
    ),
  },
  { head: 'Steps', width: '60px', numeric: true, minor: true, cell: ({ steps }) => steps },
  { head: 'Changed', width: '124px', cell: (workflow) => <When time={workflow.changedAt} /> },
];

/** Number of overview events between two loads (2 s), so that the states are current. */
const beatsPerReading = 1;

export default function WorkflowsView() {
  const { isPointed, handlers } = usePointed();
  const filters = filtersOf(names.map((name) => [name === 'find' ? 'id' : name, query(name)]));
  const [id, of, owner] = [query('id'), query('of'), query('owner') || tenant()];
  const pages = usePages(
    async (after, signal) => {
      const page = await get<WorkflowList>('workflows', { ...filters, after }, signal);
      return { items: page.workflows, next: page.next };
    },
    [JSON.stringify(filters)],
    isPointed ? 0 : beatsPerReading,
  );
  const keyOf = (workflow: Workflow) =>
    `${workflow.function}/${workflow.id}/${workflow.tenant ?? ''}`;
  return (
    <div class={id && of ? 'split' : ''}>
      <Panel title="Workflows">
        <div class="filters" role="search" aria-label="Filters">
          <AppField value={query('app')} onChange={(app) => filter({ app })} />
          <FunctionField
            app={query('app')}
            value={query('function')}
            onChange={(value) => filter(functionFilter(value))}
          />
          <StateChoice
            of="workflows"
            states={Object.entries(states).map(([state, [, text]]) => [state, text])}
          />
          <SearchField
            label="Id"
            hint="Id begins with"
            value={query('find')}
            onChange={(find) => filter({ find })}
          />
        </div>
        {pages.error && <Failure error={pages.error} retry={pages.reload} />}
        {pages.rows.length > 0 ? (
          <div {...handlers}>
            <Table
              caption="Workflows"
              columns={withTenant(columns)}
              rows={pages.rows}
              rowKey={keyOf}
              selected={`${of}/${id}/${owner}`}
              onPick={open}
              onEnd={pages.loadMore}
            />
          </div>
        ) : (
          !pages.loading &&
          !pages.error && (
            <Empty
              title={Object.keys(filters).length > 0 ? 'No matching workflows' : 'No workflows'}
            >
              Workflows are functions that can wait for days and continue after a restart.
            </Empty>
          )
        )}
      </Panel>
      {id && of && (
        <WorkflowDetail
          of={of}
          id={id}
          tenant={owner}
          key={`${of}/${id}/${owner}`}
          onDone={pages.reload}
        />
      )}
    </div>
  );
}
