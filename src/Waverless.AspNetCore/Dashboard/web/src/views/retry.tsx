import { get } from '../api/client';
import type { RepeatedStep, WorkflowRetryPreview } from '../api/types';
import { useLoad } from '../load';
import { Badge, Failure } from '../ui/basics';
import { Table, type Column } from '../ui/table';

const columns: Column<RepeatedStep>[] = [
  { head: 'No.', width: '56px', numeric: true, cell: (one) => one.step },
  { head: 'Runs again', cell: (one) => `${one.kind} ${one.name}` },
  {
    head: 'Earlier run',
    width: '120px',
    cell: (one) =>
      one.undone ? (
        <Badge tone="quiet">undone</Badge>
      ) : (
        one.succeeded && <Badge tone="warning">not undone</Badge>
      ),
  },
];

/** The recorded steps that a retry from a step runs again, or why the retry is refused. */
export function RetrySteps(props: { path: string; tenant: string; step: number; undone: string }) {
  const { path, tenant, step, undone } = props;
  const { data, error } = useLoad(
    (signal) => get<WorkflowRetryPreview>(`${path}/retry`, { tenant, step, undone }, signal),
    [path, step, undone],
  );
  if (error) {
    return <Failure error={error} />;
  }

  return data?.obstacle ? (
    <p role="alert">{data.obstacle}</p>
  ) : (
    <Table
      caption="Repeated work"
      columns={columns}
      rows={data?.steps ?? []}
      rowKey={(one) => String(one.step)}
    />
  );
}
