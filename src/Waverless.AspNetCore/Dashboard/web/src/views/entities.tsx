import { part, send } from '../api/client';
import type { Entity, EntityList, EntityType } from '../api/types';
import { none } from '../format';
import { usePages } from '../load';
import { filter, href, query } from '../router';
import { Code, Empty, Failure, Panel } from '../ui/basics';
import { Choice, SearchField } from '../ui/fields';
import { Table, type Column } from '../ui/table';
import { hasTenants, tenant, withTenant } from '../ui/tenant';

const { rawJSON } = JSON as { rawJSON?: (text: string) => unknown };

/** Keeps the text of a number, because JavaScript rounds numbers with many digits. */
const keepDigits = (_: string, value: unknown, read?: { source: string }): unknown =>
  typeof value === 'number' && rawJSON && read ? rawJSON(read.source) : value;

/** A converter or a mask can make the whole entity one value. */
const membersOf = ({ value }: Entity) =>
  (typeof value === 'object' && value ? value : { value }) as Record<string, unknown>;

const memberColumn = (name: string): Column<Entity> => ({
  head: name,
  width: '140px',
  cell: (entity) => {
    const value = membersOf(entity)[name] ?? none;
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    return <span title={text}>{text}</span>;
  },
});

/** Shows the entities of a type. Filters fix the first properties of an index, and limit the next. */
export function Entities({ app, type }: { app: string; type: EntityType }) {
  const index = query('index');
  const properties = index ? index.split(',') : [];
  const values = properties.map((_, at) => query(`equal${at}`));
  const equal = values.slice(0, [...values, ''].indexOf(''));
  const ranged = properties[equal.length];
  const filters = {
    index,
    equal,
    from: query('from'),
    to: query('to'),
    partitionKey: query('partitionKey'),
    tenant: tenant(),
  };
  const pages = usePages(
    async (after, signal) => {
      const answer = await send(`entities/${part(app)}/${part(type.name)}`, {
        query: { ...filters, after },
        signal,
      });
      const page = JSON.parse(await answer.text(), keepDigits) as EntityList;
      const items = page.entities.map((one) =>
        one.namedValue ? { ...one, value: JSON.parse(one.namedValue, keepDigits) as unknown } : one,
      );
      return { items, next: page.next };
    },
    [JSON.stringify(filters)],
  );

  const clearedFrom = (first: number) =>
    Object.fromEntries(
      ['from', 'to', ...properties.map((_, at) => `equal${at}`).slice(first)].map((name) => [
        name,
        '',
      ]),
    );
  const field = (name: string, label: string, cleared = {}) => (
    <SearchField
      key={`${name} ${label}`}
      label={label}
      value={query(name)}
      onChange={(value) => filter({ ...cleared, [name]: value })}
    />
  );
  const members = new Set(pages.rows.flatMap((entity) => Object.keys(membersOf(entity))));
  const columns: Column<Entity>[] = [
    {
      head: 'Key',
      width: '260px',
      cell: ({ key }) => (
        <a href={href(['data', app], { prefix: key, key })}>
          <Code>{key.replace(/^~tenant\/[^/]+\//, '')}</Code>
        </a>
      ),
    },
    ...[...members].map(memberColumn),
  ];
  return (
    <Panel title={type.name} actions={<Code>{type.pattern}</Code>}>
      <div class="filters" role="search" aria-label="Filters">
        {type.partitionBy && !hasTenants(app) && field('partitionKey', type.partitionBy)}
        <Choice
          label="Index"
          value={index}
          options={[
            ['', 'By key'],
            ...type.indexes.map((one): [string, string] => [
              one,
              `By ${one.replaceAll(',', ', ')}`,
            ]),
          ]}
          onChange={(value) => filter({ ...clearedFrom(0), index: value })}
        />
        {properties
          .slice(0, equal.length + 1)
          .map((name, at) => field(`equal${at}`, `${name} equals`, clearedFrom(at)))}
        {ranged && [field('from', `${ranged} from`), field('to', `${ranged} to`)]}
      </div>
      {pages.error ? (
        <Failure error={pages.error} retry={pages.reload} />
      ) : pages.rows.length > 0 ? (
        <Table
          caption="Entities"
          columns={withTenant(columns)}
          rows={pages.rows}
          rowKey={({ key }) => key}
          onEnd={pages.loadMore}
        />
      ) : (
        !pages.loading && <Empty title="No matching entities" />
      )}
    </Panel>
  );
}
