import { get } from '../api/client';
import type { KvApp, KvAppList } from '../api/types';
import { bytes, count } from '../format';
import { usePages } from '../load';
import { href, route } from '../router';
import { Empty, Failure, Panel } from '../ui/basics';
import { Table, type Column } from '../ui/table';
import { Keys } from './keys';
import { Locks } from './locks';

export default function DataView() {
  const app = route.value.path[1];
  return app === undefined ? (
    <>
      <Apps />
      <Locks />
    </>
  ) : (
    <Keys app={app} key={app} />
  );
}

const appColumns: Column<KvApp>[] = [
  { head: 'App', cell: ({ app }) => <a href={href(['data', app])}>{app}</a> },
  { head: 'Keys', width: '110px', numeric: true, cell: (app) => count(app.keys) },
  { head: 'Size', width: '110px', numeric: true, cell: (app) => bytes(app.bytes) },
  {
    head: 'Partitions',
    width: '110px',
    numeric: true,
    minor: true,
    cell: (app) => count(app.partitions),
  },
];

function Apps() {
  const pages = usePages(async (after, signal) => {
    const page = await get<KvAppList>('kv', { after }, signal);
    return { items: page.apps, next: page.next };
  }, []);
  return (
    <Panel title="App data">
      {pages.error && <Failure error={pages.error} retry={pages.reload} />}
      {pages.rows.length > 0 ? (
        <Table
          caption="App data"
          columns={appColumns}
          rows={pages.rows}
          rowKey={({ app }) => app}
          onEnd={pages.loadMore}
        />
      ) : (
        !pages.loading && !pages.error && <Empty title="No app has data" />
      )}
    </Panel>
  );
}
