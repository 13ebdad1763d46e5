import { get } from '../api/client';
import { deployments } from '../api/live';
import type { AppList, Compilation } from '../api/types';
import { bytes, duration } from '../format';
import { useLoad } from '../load';
import { Panel, Progress } from '../ui/basics';
import { Table, type Column } from '../ui/table';

const columns: Column<Compilation>[] = [
  { head: 'App', cell: ({ app }) => app },
  { head: 'Node', width: '70px', numeric: true, minor: true, cell: ({ node }) => node },
  { head: 'Size', width: '100px', numeric: true, minor: true, cell: (one) => bytes(one.bytes) },
  { head: 'Elapsed', width: '100px', numeric: true, cell: (one) => duration(one.elapsedMs) },
  {
    head: 'Estimated progress',
    cell: ({ app, elapsedMs, progress }) =>
      elapsedMs === undefined ? (
        'Waiting for another app'
      ) : (
        <Progress name={`Compilation of ${app}`} share={progress} />
      ),
  },
];

/** The large WebAssembly apps that the nodes are compiling. */
export function Compilations() {
  const { data } = useLoad(
    (abort) => get<AppList>('apps', { limit: 1 }, abort),
    [],
    1,
    deployments.value,
  );
  const rows = data?.compiling;
  return rows ? (
    <Panel title="Compiling">
      <Table
        caption="Apps that are being compiled"
        columns={columns}
        rows={rows}
        rowKey={(one) => `${rows.indexOf(one)}`}
      />
    </Panel>
  ) : null;
}
