import type { GraphLive } from '../api/types';
import { count, duration, rate } from '../format';
import { functionHref } from '../router';
import {
  inside,
  noteIn,
  titleOf,
  type Drawing,
  type PlacedGroup,
  type PlacedLink,
  type PlacedNode,
} from './layout';
import { flowOf, type Flow } from './model';
import { progressOf, type Runs } from './runs';
import { reasonOf, warmedFor } from './warmed';

/**
 * The state of a replay: the outcome of each function that has run, and the function that runs now.
 */
export interface Shown {
  ran: Map<string, { text: string; failed: boolean }>;
  now: string;
  from: string | null;
  /** The connections that were followed so far, in the format of `pairOf`. */
  passed: Set<string>;
}

export const pairOf = (from: string, to: string): string => `${from}→${to}`;

interface Props {
  drawing: Drawing;
  live: GraphLive | null;
  runs: Runs[];
  zoom: number;
  replay: Shown | null;
}

export function GraphDrawing({ drawing, live, runs, zoom, replay }: Props) {
  return (
    <svg
      class={`graph ${replay ? 'replaying' : ''}`}
      width={drawing.width * zoom}
      height={drawing.height * zoom}
      viewBox={`-1 -1 ${drawing.width + 2} ${drawing.height + 2}`}
      role="group"
      aria-label="Functions and the keys and messages that connect them"
    >
      <defs>
        <marker
          id="arrow"
          viewBox="0 0 8 8"
          refX="7"
          refY="4"
          markerWidth="7"
          markerHeight="7"
          markerUnits="userSpaceOnUse"
          orient="auto"
        >
          <path d="M0 0 8 4 0 8z" />
        </marker>
      </defs>
      {drawing.groups.map((group) => (
        <GroupFrame key={group.apps.join()} group={group}>
          {group.links.map((link) => (
            <Link key={link.id} link={link} live={live} replay={replay} />
          ))}
          {group.nodes.map((node) =>
            node.kind === 'key' ? (
              <Key key={node.id} node={node} links={group.links} live={replay ? null : live} />
            ) : (
              <Node key={node.id} node={node} live={live} runs={runs} replay={replay} />
            ),
          )}
        </GroupFrame>
      ))}
    </svg>
  );
}

function GroupFrame({
  group,
  children,
}: {
  group: PlacedGroup;
  children: preact.ComponentChildren;
}) {
  return (
    <g transform={`translate(${group.x} ${group.y})`}>
      <rect class="group" width={group.width} height={group.height} rx="10" />
      <text class="group-name" x={inside.x} y="24">
        {titleOf(group)}
        <title>{group.apps.join(', ')}</title>
      </text>
      <g transform={`translate(${inside.x} ${inside.y})`}>{children}</g>
    </g>
  );
}

const flowText = (flow: Flow): string =>
  `${rate(flow.ratePerSecond)}/s${flow.backlog > 0 ? ` · ${count(flow.backlog)} wait` : ''}`;

/**
 * Returns the width of a line. It grows with the logarithm of the rate, so that 1,000 events per
 * second do not make the line 1,000 times as thick.
 */
const thickness = (perSecond: number): number => 1.25 + Math.log10(1 + perSecond);

function Link({
  link,
  live,
  replay,
}: {
  link: PlacedLink;
  live: GraphLive | null;
  replay: Shown | null;
}) {
  const flow = flowOf(link, live);
  const isShown =
    replay !== null && link.pairs.some(([from, to]) => from === replay.from && to === replay.now);
  const isPassed = link.pairs.some(([from, to]) => replay?.passed.has(pairOf(from, to)));
  const busy = flow.ratePerSecond > 0 && replay === null;
  const state = `${busy ? 'busy' : ''} ${flow.failures > 0 && replay === null ? 'failing' : ''} ${isShown ? 'now' : isPassed ? 'passed' : ''}`;
  // The rate of a key pattern is shown below the pattern, not on its lines.
  const tells = link.kind !== 'key' && busy;
  return (
    <g class={`link ${link.kind} ${state}`}>
      <path
        d={link.path}
        marker-end="url(#arrow)"
        style={{ strokeWidth: String(thickness(flow.ratePerSecond)) }}
      >
        <title>
          {rate(flow.ratePerSecond)}/s, {count(flow.failures)} failed, {duration(flow.lagMs)}{' '}
          behind, {count(flow.backlog)} waiting
        </title>
      </path>
      {tells && (
        <text x={link.middle.x} y={link.middle.y + 4}>
          {flowText(flow)}
        </text>
      )}
    </g>
  );
}

function Key(props: { node: PlacedNode; links: PlacedLink[]; live: GraphLive | null }) {
  const { node, links, live } = props;
  const { x, y, width, height } = node;
  const flows = links.filter((link) => link.from === node.id).map((link) => flowOf(link, live));
  const busy = flows.filter((flow) => flow.ratePerSecond > 0);
  return (
    <g class="key">
      <rect x={x - width / 2} y={y - height / 2} width={width} height={height} rx={height / 2} />
      <text x={x} y={y + 4}>
        {node.text}
      </text>
      {busy.length > 0 && (
        <text x={x} y={y + height / 2 + 13} class="flow">
          {busy.map(flowText).join(', ')}
        </text>
      )}
    </g>
  );
}

const nameMax = 32;

const shortened = (name: string): string =>
  name.length > nameMax ? `${name.slice(0, nameMax - 1)}…` : name;

function Node({
  node,
  live,
  runs,
  replay,
}: {
  node: PlacedNode;
  live: GraphLive | null;
  runs: Runs[];
  replay: Shown | null;
}) {
  const left = node.x - node.width / 2;
  const top = node.y - node.height / 2;
  const box = { x: left, y: top, width: node.width, height: node.height };
  const now = live?.functions.find((item) => item.function === node.id);
  const ran = replay?.ran.get(node.id);
  const isNow = replay?.now === node.id;
  const warmed = replay ? undefined : warmedFor(live, node.id);
  const state = replay === null ? '' : isNow ? 'now' : ran ? 'done' : 'later';
  const failing = replay === null ? (now?.failures ?? 0) > 0 : ran?.failed;
  const start = node.starts.join(' ') || (node.isCyclic ? 'starts itself' : '');
  const rates =
    now?.ratePerSecond &&
    (node.isWorkflow
      ? `workflow · ${rate(now.ratePerSecond)}/s`
      : `${rate(now.ratePerSecond)}/s · ${duration(now.p99Ms)}`);
  return (
    <a
      href={functionHref(node.id)}
      class={`function ${state} ${failing ? 'failing' : ''}`}
      ref={(element) => {
        if (isNow) {
          element?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
        }
      }}
    >
      <title>{[node.id, start].filter(Boolean).join(': ')}</title>
      <rect {...box} rx="7" />
      {warmed && (
        <circle class="warmed" cx={left + node.width - 2} cy={top + 2} r="5">
          <title>Warmed for {reasonOf(warmed)}</title>
        </circle>
      )}
      <text class="name" x={left + 12} y={top + 19}>
        {shortened(node.text)}
      </text>
      <text class="note" x={left + 12} y={top + 35}>
        {noteIn(node, replay ? (ran?.text ?? '') : progressOf(runs, node.id) || rates || start)}
      </text>
    </a>
  );
}
