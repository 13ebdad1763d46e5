import type { GraphLive } from '../api/types';
import { count } from '../format';
import { Badge, Panel, When, type Tone } from '../ui/basics';
import { Table, type Column } from '../ui/table';

type Start = NonNullable<GraphLive['warmed']>[number];

const outcomes: Record<string, [string, Tone]> = {
  starting: ['starting', 'accent'],
  ready: ['ready', 'accent'],
  used: ['used', 'ok'],
  unused: ['not used', 'quiet'],
  failed: ['failed', 'error'],
  overBudget: ['over budget', 'warning'],
};

export function reasonOf({ reason, cause = 'another node' }: Start): string {
  const texts: Record<string, string> = {
    trigger: `a write by ${cause}`,
    message: `a message from ${cause}`,
    call: `a call from ${cause}`,
    timer: 'a timer',
    delayedMessage: 'a delayed message',
    idleTimes: 'the usual time of the next call',
  };
  return texts[reason] ?? reason;
}

/** Returns the newest successful start in advance for a function or its whole app. */
export const warmedFor = (live: GraphLive | null, id: string): Start | undefined =>
  live?.warmed?.find(
    (start) =>
      ['starting', 'ready', 'used'].includes(start.outcome) &&
      (start.function ? start.function === id : id.startsWith(`${start.app}/`)),
  );

const columns: Column<Start>[] = [
  { head: 'Warmed', cell: (row) => row.function ?? row.app },
  { head: 'For', cell: reasonOf },
  { head: 'Node', width: '70px', numeric: true, minor: true, cell: (row) => row.node },
  { head: 'Calls', width: '70px', numeric: true, minor: true, cell: (row) => count(row.instances) },
  { head: 'When', width: '130px', minor: true, cell: (row) => <When time={row.time} /> },
  {
    head: 'Outcome',
    width: '110px',
    cell: ({ outcome }) => (
      <Badge tone={outcomes[outcome]?.[1] ?? 'quiet'}>{outcomes[outcome]?.[0] ?? outcome}</Badge>
    ),
  },
];

export function WarmedApps({ live, app }: { live: GraphLive | null; app: string }) {
  const rows = live?.warmed?.filter((row) => row.app.includes(app) || row.cause?.includes(app));
  return !rows?.length ? null : (
    <Panel title="Started in advance">
      <Table
        caption="The last start in advance of each app"
        columns={columns}
        rows={rows}
        rowKey={(row) => `${row.node}|${row.app}`}
      />
    </Panel>
  );
}
