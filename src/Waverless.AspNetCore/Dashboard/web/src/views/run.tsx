import type { ComponentChildren } from 'preact';
import { download, get, part } from '../api/client';
import { can } from '../api/session';
import type { Invocation, SplitFailure, SplitRun, SplitRunList } from '../api/types';
import { bytes, clock, count, exact, none } from '../format';
import {
  CancelRun,
  isActive,
  pathOf,
  readAttempts,
  RunState,
  RunTable,
  StageProgress,
  states,
  unitOf,
} from '../graph/runs';
import { useLoad, usePages } from '../load';
import { filter, href, query } from '../router';
import { Button, Code, Empty, Facts, Failure, Missing, Panel, When } from '../ui/basics';
import { Content } from '../ui/content';
import { Choice } from '../ui/fields';
import { attempt } from '../ui/notices';
import { Table, type Column } from '../ui/table';
import { hasTenants, tenant } from '../ui/tenant';
import { readValue } from './value';

/** Number of overview events between two loads of the list, which is 6 s. */
const beatsPerReading = 3;

const tenantIn = (address: string): string => (hasTenants(address.split('/')[0]) ? tenant() : '');

/** Lists all runs of a function that are still kept. */
export function RunList({ address }: { address: string }) {
  const state = query('state');
  const pages = usePages(
    async (after, signal) => {
      const filters = { state, after, tenant: tenantIn(address) };
      const page = await get<SplitRunList>(pathOf(address), filters, signal);
      return { items: page.runs, next: page.next };
    },
    [address, state],
    beatsPerReading,
  );
  return (
    <Panel
      title="Runs"
      actions={
        <Choice
          label="State"
          value={state}
          options={[['', 'Any state'], ...states.map((one): [string, string] => [one, one])]}
          onChange={(value) => filter({ state: value })}
        />
      }
    >
      {pages.error && <Failure error={pages.error} retry={pages.reload} />}
      {pages.rows.length > 0 ? (
        <RunTable
          address={address}
          runs={pages.rows}
          reload={pages.reload}
          onEnd={pages.loadMore}
        />
      ) : (
        !pages.loading && !pages.error && <Empty title="No matching runs" />
      )}
    </Panel>
  );
}

/** Shows a run with its progress, and its outputs or its error. */
export function RunPage({ address, name }: { address: string; name: string }) {
  const { data, error, reload } = useLoad(
    (signal) =>
      get<SplitRun>(`${pathOf(address)}/${part(name)}`, { tenant: tenantIn(address) }, signal),
    [address, name],
    1,
  );
  if (data === null) {
    return <Missing error={error} retry={reload} />;
  }
  const app = address.split('/')[0]!;
  return (
    <>
      {error && <Failure error={error} retry={reload} />}
      <div class="row">
        <RunState run={data} />
        <CancelRun address={address} run={data} reload={reload} />
        {data.state === 'succeeded' && (
          <Download address={address} run={data} data="result" label="Download the result" />
        )}
      </div>
      {data.error && <pre class="error-text">{data.error}</pre>}
      <Facts
        items={[
          ['Tenant', data.tenant],
          ['Version', data.version && <Code>{data.version.slice(0, 12)}</Code>],
          ['Started', exact(data.startedAt)],
          ['Ended', data.endedAt && <When time={data.endedAt} />],
          ['Input', data.state === 'receiving' ? undefined : bytes(data.inputBytes)],
          ['Result', data.resultBytes === undefined ? undefined : bytes(data.resultBytes)],
          ...data.stages.map((stage): [string, ComponentChildren] => [
            stage.function,
            <StageProgress run={data} name={stage.function} />,
          ]),
          ['History', <a href={href(['invocations'], { app, key: `${name}/` })}>Invocations</a>],
        ]}
      />
      {data.outputs && <Outputs app={app} keys={data.outputs} />}
      {data.failures && <Failures address={address} run={data} failures={data.failures} />}
      <Attempts address={address} run={data} />
    </>
  );
}

/** A button that saves the result or a part, for the roles that may read raw data. */
function Download(props: { address: string; run: SplitRun; data: string; label: string }) {
  const { name, tenant } = props.run;
  const path = `${pathOf(props.address)}/${part(name)}/${props.data}`;
  const file = `${name}-${props.data.replace('/', '-')}.txt`;
  return can('operate') ? (
    <Button onClick={() => attempt(null, () => download(path, { tenant }, file))}>
      {props.label}
    </Button>
  ) : null;
}

/** The parts and shares whose latest attempt has failed, with their places in the input. */
function Failures(props: { address: string; run: SplitRun; failures: SplitFailure[] }) {
  const { address, run, failures } = props;
  const columns: Column<SplitFailure>[] = [
    { head: 'Input', width: '200px', cell: (one) => unitOf(run, one) },
    { head: 'Source', minor: true, cell: (one) => one.source || none },
    {
      head: 'From byte',
      width: '120px',
      numeric: true,
      cell: (one) => (one.offset === undefined ? none : count(one.offset)),
    },
    { head: 'Attempts', width: '84px', numeric: true, cell: (one) => one.attempts },
    { head: 'Error', cell: (one) => <span title={one.error}>{one.error}</span> },
    {
      head: 'Bytes',
      width: '170px',
      cell: (one) =>
        isActive(run) && one.offset !== undefined ? (
          <Download
            address={address}
            run={run}
            data={`parts/${one.part}`}
            label={`Download part ${one.part}`}
          />
        ) : (
          none
        ),
    },
  ];
  return (
    <Panel title="Failing parts and shares">
      {isActive(run) && <pre class="error-text">{failures[0]?.error}</pre>}
      <Table
        caption="Failing parts and shares"
        columns={columns}
        rows={failures}
        rowKey={(one) => unitOf(run, one)}
      />
    </Panel>
  );
}

function Outputs({ app, keys }: { app: string; keys: string[] }) {
  const shown = keys.includes(query('key')) ? query('key') : keys[0]!;
  const pick = (key: string) => filter({ key });
  const column: Column<string> = {
    head: 'Key',
    cell: (key) => (
      <button type="button" class="link" onClick={() => pick(key)}>
        <Code>{key}</Code>
      </button>
    ),
  };
  return (
    <div class="split">
      <Panel title="Outputs">
        <Table
          caption="Outputs"
          columns={[column]}
          rows={keys}
          rowKey={(key) => key}
          selected={shown}
          onPick={pick}
        />
      </Panel>
      <Output app={app} name={shown} key={shown} />
    </div>
  );
}

function Output({ app, name }: { app: string; name: string }) {
  const { data, error, reload } = useLoad(
    (signal) => readValue(`kv/${part(app)}/value`, { key: name, tenant: tenantIn(app) }, signal),
    [app, name],
  );
  return (
    <Panel title={name} actions={<a href={href(['data', app], { key: name })}>Open in Data</a>}>
      {data ? (
        <Content data={data.data} label="Output" />
      ) : (
        <Missing error={error} retry={reload} />
      )}
    </Panel>
  );
}

const taskOf = (one: Invocation) => ({
  function: one.function.split('/')[1]!,
  part: Number(one.cause.key?.split('/')[1]),
});

/** The failed attempts of the parts and shares. The page of each has its input. */
function Attempts({ address, run }: { address: string; run: SplitRun }) {
  const { data, error, reload } = useLoad(
    (signal) => readAttempts(address, run, signal),
    [address, run.startedAt],
    run.state === 'succeeded' ? 0 : 1,
    run.state,
  );
  const columns: Column<Invocation>[] = [
    {
      head: 'Input',
      width: '200px',
      cell: (one) => <a href={href(['invocations', one.id])}>{unitOf(run, taskOf(one))}</a>,
    },
    { head: 'Attempt', width: '84px', numeric: true, cell: (one) => one.attempt },
    { head: 'Time', width: '86px', minor: true, cell: (one) => clock(one.started) },
    { head: 'Error', cell: (one) => <span title={one.error}>{one.error ?? one.outcome}</span> },
  ];
  return error || data?.length ? (
    <Panel title="Failed attempts">
      {error && <Failure error={error} retry={reload} />}
      <Table
        caption="Failed attempts"
        columns={columns}
        rows={data ?? []}
        rowKey={(one) => one.id}
      />
    </Panel>
  ) : null;
}
