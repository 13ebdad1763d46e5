import { get } from '../api/client';
import { overview } from '../api/live';
import type { Attention, Overview } from '../api/types';
import { count, duration, percent, rate, several } from '../format';
import { useLoad } from '../load';
import { functionHref, href } from '../router';
import { Badge, Code, Missing, Panel, Stat, type Tone } from '../ui/basics';
import { Icon } from '../ui/icon';
import { Activity } from './activity';
import { JobCounts } from './jobcounts';
import { NodeTable } from './nodes';

export default function OverviewView() {
  // The first overview is requested. Later ones arrive as events.
  const first = useLoad((signal) => get<Overview>('overview', {}, signal), []);
  const now = overview.value ?? first.data;
  if (now === null) {
    return <Missing error={first.error} retry={first.reload} />;
  }
  return (
    <>
      {now.apps === 0 && <Welcome />}
      <JobCounts />
      <AttentionList now={now} />
      <Numbers now={now} />
      <Activity />
      <Panel title="Nodes" actions={<a href={href(['cluster'])}>Cluster</a>}>
        <NodeTable nodes={now.nodes} />
      </Panel>
    </>
  );
}

function Numbers({ now }: { now: Overview }) {
  const { window } = now;
  const failed = window.invocations > 0 ? window.failures / window.invocations : 0;
  const tone: Tone | undefined = failed > 0.05 ? 'error' : failed > 0 ? 'warning' : undefined;
  const stopped = now.deadLetters + now.parked;
  return (
    <div class="stats" role="group" aria-label="The last minute">
      <Stat
        name="Invocations"
        value={`${rate(window.ratePerSecond)}/s`}
        note={`${several(now.functions, 'function')} in ${several(now.apps, 'app')}`}
        href={href(['invocations'])}
      />
      <Stat
        name="Run time"
        value={duration(window.p50Ms)}
        note={window.p99Ms === undefined ? 'no invocations' : `p99 ${duration(window.p99Ms)}`}
      />
      <Stat
        name="Failed"
        value={percent(failed)}
        tone={tone}
        note={`${count(window.failures)} in the last minute`}
        href={href(['invocations'], { outcome: 'failed' })}
      />
      <Stat name="Cold starts" value={count(window.coldStarts)} note="in the last minute" />
      <Stat name="Backlog" value={count(now.backlog)} note="waiting events" />
      <Stat
        name="Dead letters"
        value={count(stopped)}
        tone={stopped > 0 ? 'warning' : undefined}
        note={now.parked > 0 ? `${count(now.parked)} of them parked` : 'none parked'}
        href={href(['deadletters'])}
      />
    </div>
  );
}

const linkOf = (item: Attention): string | undefined =>
  item.link !== undefined
    ? `#/${item.link}`
    : item.function !== undefined
      ? functionHref(item.function)
      : item.app !== undefined
        ? href(['apps', item.app])
        : undefined;

function AttentionList({ now }: { now: Overview }) {
  const { attention: items, nodes, silent = [] } = now;
  const all: Attention[] = [
    ...silent.map((node) => ({
      severity: 'warning' as const,
      code: `silent-${node}`,
      text: `Node ${node} did not answer. Its data is missing here.`,
      link: `cluster/${node}`,
    })),
    ...items,
  ];
  if (all.length === 0) {
    return (
      <p class="calm">
        <Icon name="check" />
        No problems on {several(nodes.length, 'node')}.
      </p>
    );
  }
  return (
    <Panel title="Needs attention" class="attention">
      <ul>
        {all.map((item, index) => (
          <li key={`${item.code}-${index}`} class={item.severity}>
            <Icon name="alert" />
            <span class="unseen">{item.severity}: </span>
            <Concern item={item} />
          </li>
        ))}
      </ul>
    </Panel>
  );
}

/** Shows a problem with its location and a link to the details. */
function Concern({ item }: { item: Attention }) {
  const where = item.function ?? item.app ?? (item.node && `Node ${item.node}`);
  const text = (
    <>
      {where && !item.text.includes(where) && <b>{where}: </b>}
      {item.text}
    </>
  );
  return (
    <>
      {linkOf(item) ? <a href={linkOf(item)}>{text}</a> : <span>{text}</span>}
      {item.count !== undefined && <Badge tone={item.severity}>{count(item.count)}</Badge>}
    </>
  );
}

/** Shown on a new node without apps. Explains how to deploy the first one. */
function Welcome() {
  return (
    <Panel title="No app is deployed yet">
      <ul class="plain">
        <li>
          In the host's code: <Code>{'.AddFunction("hello/greet", (string name) => …)'}</Code>
        </li>
        <li>
          From a folder: <Code>.AddApps("apps")</Code>
        </li>
        <li>
          On the running node: <a href={href(['apps'])}>drop a zip archive</a> with app.yaml and its
          artifact
        </li>
      </ul>
    </Panel>
  );
}
