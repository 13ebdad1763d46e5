import { get, part } from '../api/client';
import type { EntityTypeList, KvApp, KvAppList } from '../api/types';
import { bytes, count } from '../format';
import { useLoad, usePages } from '../load';
import { href, route } from '../router';
import { Empty, Failure, Missing, Panel } from '../ui/basics';
import { Table, type Column } from '../ui/table';
import { tenant } from '../ui/tenant';
import { Entities } from './entities';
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
    <AppData app={app} key={app} />
  );
}

function AppData({ app }: { app: string }) {
  const name = route.value.path[2];
  const { data, error, reload } = useLoad(
    (signal) => get<EntityTypeList>(`entities/${part(app)}`, {}, signal),
    [app],
  );
  const types = data?.types ?? [];
  const type = types.find((one) => one.name === name);
  return (
    <>
      {types.length > 0 && (
        <nav class="row types" aria-label="Entity types">
          <a class="button" href={href(['data', app])} aria-current={name === undefined}>
            All keys
          </a>
          {types.map((one) => (
            <a
              key={one.name}
              class="button"
              href={href(['data', app, one.name])}
              aria-current={one === type}
            >
              {one.name}
            </a>
          ))}
        </nav>
      )}
      {name === undefined ? (
        <Keys app={app} />
      ) : type ? (
        <Entities app={app} type={type} key={name} />
      ) : data ? (
        <Empty title={`${app} has no entity type ${name}`} />
      ) : (
        <Missing error={error} retry={reload} />
      )}
    </>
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
    <Panel title={tenant() ? 'App data of all tenants' : 'App data'}>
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
