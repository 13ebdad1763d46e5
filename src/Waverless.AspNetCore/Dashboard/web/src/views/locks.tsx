import { get } from '../api/client';
import type { Lock, LockList } from '../api/types';
import { count, none } from '../format';
import { useLoad } from '../load';
import { Badge, Code, Failure, Panel, When } from '../ui/basics';
import { Table, type Column } from '../ui/table';
import { tenant, withTenant } from '../ui/tenant';

const lockColumns: Column<Lock>[] = [
  { head: 'Key', cell: ({ app, key }) => <Code>{`${app}: ${key}`}</Code> },
  {
    head: 'Mode',
    width: '100px',
    cell: ({ mode }) => <Badge tone={mode === 'write' ? 'warning' : 'quiet'}>{mode ?? none}</Badge>,
  },
  { head: 'Holders', width: '90px', numeric: true, cell: (lock) => count(lock.holders) },
  { head: 'Waiting', width: '90px', numeric: true, cell: (lock) => count(lock.waiting) },
  { head: 'Expires', width: '110px', minor: true, cell: (lock) => <When time={lock.expires} /> },
];

export function Locks({ app }: { app?: string }) {
  const { data, error, reload } = useLoad(
    (signal) => get<LockList>('locks', { app, tenant: tenant() }, signal),
    [app],
    2,
  );
  return (
    <Panel title="Locks" actions={data?.locks.length === 0 && <span class="muted">No locks</span>}>
      {error && <Failure error={error} retry={reload} />}
      {data && data.locks.length > 0 && (
        <Table
          caption="Locks"
          columns={withTenant(lockColumns)}
          rows={data.locks}
          rowKey={(lock) => `${lock.app}/${lock.partition}/${lock.key}/${lock.mode}`}
        />
      )}
    </Panel>
  );
}
