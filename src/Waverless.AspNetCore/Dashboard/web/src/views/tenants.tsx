import { get } from '../api/client';
import { can } from '../api/session';
import type {
  Counts,
  DeadLetterList,
  FlowRuleList,
  TenantList,
  TenantUsage,
  TenantUsageList,
} from '../api/types';
import { bytes, count } from '../format';
import { useLoad } from '../load';
import { href } from '../router';
import { Badge, Empty, Failure, Meter, Missing, Panel, Stat } from '../ui/basics';
import { Table, type Column } from '../ui/table';
import { hasTenants, tenant } from '../ui/tenant';
import { PauseAction } from './flowchange';
import { Queues, Rules, useChanges, type Props } from './queues';

/** Number of overview events between two loads (4 s). */
const beatsPerReading = 2;

export default function TenantsView() {
  return !hasTenants() ? (
    <Empty title="The host has no tenants" />
  ) : tenant() ? (
    <Tenant />
  ) : (
    <Tenants />
  );
}

const idColumns: Column<string>[] = [
  { head: 'Tenant', cell: (id) => <a href={href(['tenants'], { tenant: id })}>{id}</a> },
];

function Tenants() {
  const { data, error, reload } = useLoad((signal) => get<TenantList>('tenants', {}, signal), []);
  return (
    <Panel title="All tenants">
      {data === null ? (
        <Missing error={error} retry={reload} />
      ) : data.tenants.length > 0 ? (
        <Table caption="Tenants" columns={idColumns} rows={data.tenants} rowKey={(id) => id} />
      ) : (
        <Empty title="No tenant has data" />
      )}
    </Panel>
  );
}

const useOwn = <T,>(path: string, beats = beatsPerReading, again = 0) =>
  useLoad((signal) => get<T>(path, { tenant: tenant() }, signal), [], beats, again);

function Tenant() {
  const { props, dialog } = useChanges();
  return (
    <>
      <Heading {...props} />
      <Work />
      <Storage />
      <Queues {...props} />
      <Rules {...props} />
      {dialog}
    </>
  );
}

function Heading({ changes, onDone }: Props) {
  const { data } = useOwn<FlowRuleList>('flow/rules', beatsPerReading, changes);
  const paused = data?.rules.some((rule) => rule.paused && !rule.app);
  return (
    <div class="row spread">
      <div class="row" role="group" aria-label="State of the tenant">
        <h2>{tenant()}</h2>
        {paused && <Badge tone="warning">paused</Badge>}
        {data && can('operate') && (
          <PauseAction paused={paused} query={{ tenant: tenant() }} onDone={onDone} />
        )}
      </div>
      <a href={href(['tenants'], { tenant: undefined })}>All tenants</a>
    </div>
  );
}

function Work() {
  const all = {
    jobs: useOwn<Counts>('counts/jobs'),
    workflows: useOwn<Counts>('counts/workflows'),
  };
  const letters = useOwn<DeadLetterList>('dead-letters');
  const error = all.jobs.error ?? all.workflows.error ?? letters.error;
  const stat = (name: string, of: keyof typeof all, states: string[], isProblem = false) => {
    const { data } = all[of];
    const sum = data ? states.reduce((sum, one) => sum + (data.states[one] ?? 0), 0) : undefined;
    return (
      <Stat
        name={name}
        value={count(sum) + (data && (!data.complete || data.silent) ? '+' : '')}
        tone={isProblem && sum ? 'warning' : undefined}
        href={href([of], { state: states.length === 1 ? states[0] : undefined })}
      />
    );
  };
  const dead = letters.data?.deadLetters.length;
  return (
    <>
      {error && <Failure error={error} />}
      <div class="stats" role="group" aria-label="Work">
        {stat('Open jobs', 'jobs', ['waiting', 'running', 'retrying'])}
        {stat('Failed jobs', 'jobs', ['failed'], true)}
        {stat('Running workflows', 'workflows', ['running'])}
        {stat('Stuck workflows', 'workflows', ['needsAttention'], true)}
        {stat('Failed workflows', 'workflows', ['failed'], true)}
        <Stat
          name="Dead letters"
          value={count(dead) + (letters.data?.next || letters.data?.silent ? '+' : '')}
          tone={dead ? 'warning' : undefined}
          href={href(['deadletters'])}
        />
      </div>
    </>
  );
}

const used = (name: string, format: (value: number) => string, value: number, max?: number) =>
  max === undefined ? (
    <>
      {format(value)} <span class="muted">(no quota)</span>
    </>
  ) : (
    <Meter
      name={name}
      share={max > 0 ? value / max : 1}
      text={`${format(value)} of ${format(max)}`}
    />
  );

const usageColumns: Column<TenantUsage>[] = [
  { head: 'App', cell: ({ app }) => <a href={href(['data', app])}>{app}</a> },
  { head: 'Keys', cell: (one) => used('Keys', count, one.keys, one.keysMax) },
  { head: 'Size', cell: (one) => used('Size', bytes, one.bytes, one.bytesMax) },
];

/** Loads only once, because the node reads all keys of the tenant. */
function Storage() {
  const { data, error, reload } = useOwn<TenantUsageList>('tenants/usage', 0);
  // The route also lists the apps that only other tenants use.
  const apps = data?.apps.filter((one) => one.keys > 0) ?? [];
  return (
    <Panel title="Data">
      {data === null ? (
        <Missing error={error} retry={reload} />
      ) : apps.length > 0 ? (
        <Table
          caption="Usage by app"
          columns={usageColumns}
          rows={apps}
          rowKey={({ app }) => app}
        />
      ) : (
        <Empty title="The tenant has no keys" />
      )}
    </Panel>
  );
}
