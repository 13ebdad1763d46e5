import { Graph, layout } from '@dagrejs/dagre';
import type { GraphLink, GraphNode, Group } from './model';

export interface PlacedNode extends GraphNode {
  x: number;
  y: number;
  width: number;
  height: number;
}

export interface PlacedLink extends GraphLink {
  path: string;
  /** Position of the text that shows the rate. */
  middle: { x: number; y: number };
}

export interface PlacedGroup {
  apps: string[];
  x: number;
  y: number;
  width: number;
  height: number;
  nodes: PlacedNode[];
  links: PlacedLink[];
}

const padding = 18;
const titleHeight = 26;
const gap = 20;
const charPx = 7.2;
const titleCharPx = 8.6;
const noteCharPx = 6.2;
const loneGap = 16;
const lonelyWidth = 460;

/**
 * Size of the text that shows the rate of messages. The rate of a key pattern is shown below the
 * pattern.
 */
const messageText = { width: 76, height: 16 };

/** Shortens a text to a width in pixels. */
const cut = (text: string, px: number, perChar: number): string =>
  text.length * perChar > px ? `${text.slice(0, Math.floor(px / perChar) - 1)}…` : text;

/** Shortens the text below a function's name to the width of its box. */
export const noteIn = (node: PlacedNode, text: string): string =>
  cut(text, node.width - 24, noteCharPx);

export const titleOf = (group: PlacedGroup): string =>
  cut(group.apps.join(', '), group.width - 2 * padding, titleCharPx);

function sizeOf(node: GraphNode): { width: number; height: number } {
  const text = Math.max(
    node.text.length * charPx + 40,
    node.starts.join(' ').length * noteCharPx + 24,
  );
  return node.kind === 'function'
    ? { width: Math.min(260, Math.max(132, text)), height: 46 }
    : { width: Math.min(240, node.text.length * charPx + 24), height: 24 };
}

interface Point {
  x: number;
  y: number;
}

function curve(points: Point[]): string {
  const [first, ...rest] = points as [Point, ...Point[]];
  let path = `M${first.x} ${first.y}`;
  rest.forEach((point, index) => {
    const next = rest[index + 1];
    path += next
      ? `Q${point.x} ${point.y} ${(point.x + next.x) / 2} ${(point.y + next.y) / 2}`
      : `L${point.x} ${point.y}`;
  });
  return path;
}

/** Places functions without connections in rows, below the others. */
function shelve(nodes: GraphNode[], top: number, width: number): PlacedNode[] {
  let [x, y] = [0, top];
  return nodes.map((node) => {
    const size = sizeOf(node);
    if (x > 0 && x + size.width > width) {
      [x, y] = [0, y + size.height + loneGap];
    }
    const placed = { ...node, ...size, x: x + size.width / 2, y: y + size.height / 2 };
    x += size.width + loneGap;
    return placed;
  });
}

function place(group: Group): PlacedGroup {
  const graph = new Graph({ multigraph: true });
  graph.setGraph({
    rankdir: 'LR',
    nodesep: 24,
    ranksep: 46,
    edgesep: 12,
    marginx: 0,
    marginy: 0,
  });
  graph.setDefaultEdgeLabel(() => ({}));
  const joined = new Set(group.links.flatMap((link) => [link.from, link.to]));
  const [linked, lone] = [
    group.nodes.filter((node) => joined.has(node.id)),
    group.nodes.filter((node) => !joined.has(node.id)),
  ];
  for (const node of linked) {
    graph.setNode(node.id, sizeOf(node));
  }
  for (const link of group.links) {
    const tells = link.kind !== 'key' ? { ...messageText, labelpos: 'c' } : {};
    graph.setEdge(link.from, link.to, tells, link.id);
  }
  layout(graph);
  const size = graph.graph() as { width?: number; height?: number };
  const [width, height] = linked.length > 0 ? [size.width ?? 0, size.height ?? 0] : [0, -loneGap];
  const below = shelve(lone, height + loneGap, Math.max(width, lonelyWidth));
  const nodes = [
    ...linked.map((node) => ({ ...node, ...(graph.node(node.id) as PlacedNode) })),
    ...below,
  ];
  const links = group.links.map((link) => {
    const edge = graph.edge(link.from, link.to, link.id) as Point & { points: Point[] };
    return { ...link, path: curve(edge.points), middle: { x: edge.x, y: edge.y } };
  });
  const title = Math.min(lonelyWidth, group.apps.join(', ').length * titleCharPx);
  const right = Math.max(width, title, ...below.map((node) => node.x + node.width / 2));
  const bottom = Math.max(height, ...below.map((node) => node.y + node.height / 2));
  return {
    apps: group.apps,
    x: 0,
    y: 0,
    width: right + 2 * padding,
    height: bottom + 2 * padding + titleHeight,
    nodes,
    links,
  };
}

export interface Drawing {
  width: number;
  height: number;
  groups: PlacedGroup[];
}

export const inside = { x: padding, y: padding + titleHeight };

/** Lays out each group separately, and places the groups in rows of about the given width. */
export function draw(groups: Group[], width: number): Drawing {
  const placed = groups.map(place).sort((a, b) => b.height - a.height);
  const shelf = Math.max(width, ...placed.map((group) => group.width));
  let [x, y, high, right] = [0, 0, 0, 0];
  for (const group of placed) {
    if (x > 0 && x + group.width > shelf) {
      [x, y, high] = [0, y + high + gap, 0];
    }
    group.x = x;
    group.y = y;
    x += group.width + gap;
    high = Math.max(high, group.height);
    right = Math.max(right, group.x + group.width);
  }
  return { width: right, height: y + high, groups: placed };
}
