import type { CallLoad, Graph, GraphLive } from '../api/types';

/** The words in front of the details of a trigger, by its kind. */
const labels: Record<string, string | undefined> = { timer: 'timer', source: 'from' };

export interface GraphNode {
  id: string;
  kind: 'function' | 'key';
  /** Name of the function, or the key pattern. */
  text: string;
  app: string;
  /** Triggers that start the function from outside, such as HTTP methods and timers. */
  starts: string[];
  isCyclic: boolean;
  isWorkflow?: boolean;
}

export interface GraphLink {
  id: string;
  from: string;
  to: string;
  /**
   * Pairs of functions that the link connects, by which live data is found. A key pattern can have
   * several writers.
   */
  pairs: [from: string, to: string][];
  kind: 'key' | 'message' | 'call' | 'gather';
}

export interface Group {
  apps: string[];
  nodes: GraphNode[];
  links: GraphLink[];
}

const appOf = (address: string): string => address.slice(0, address.indexOf('/'));

/** Builds the graph with key patterns as nodes. Apps that are connected are in the same group. */
export function groupsOf(graph: Graph, calls: CallLoad[] = []): Group[] {
  const nodes = new Map<string, GraphNode>();
  const links = new Map<string, GraphLink>();
  const cyclic = new Set(graph.cycles.flat());
  const joined = new Joined();

  for (const address of graph.functions) {
    const app = appOf(address);
    const text = address.slice(app.length + 1);
    const isWorkflow = graph.workflows?.includes(address);
    nodes.set(address, {
      id: address,
      kind: 'function',
      text,
      app,
      starts: isWorkflow ? ['workflow'] : [],
      isCyclic: cyclic.has(address),
      isWorkflow,
    });
  }
  const keyNode = (pattern: string, to: string): string => {
    const id = `key:${appOf(to)}:${pattern}`;
    if (!nodes.has(id)) {
      nodes.set(id, {
        id,
        kind: 'key',
        text: pattern,
        app: appOf(to),
        starts: [],
        isCyclic: false,
      });
    }
    return id;
  };
  const link = (from: string, to: string, kind: GraphLink['kind'], pair?: [string, string]) => {
    const id = `${from}→${to}→${kind}`;
    const old = links.get(id) ?? { id, from, to, kind, pairs: [] };
    if (pair) {
      old.pairs.push(pair);
    }
    links.set(id, old);
  };
  for (const { function: to, kind, on } of graph.starts) {
    if (on !== undefined && (kind === 'set' || kind === 'new' || kind === 'delete')) {
      link(keyNode(on, to), to, 'key');
    } else if (kind !== 'message' || !nodes.get(to)?.isWorkflow) {
      nodes
        .get(to)
        ?.starts.push(
          kind === 'http' ? (on ?? 'http') : labels[kind] ? `${labels[kind]} ${on ?? ''}` : kind,
        );
    }
  }
  for (const { function: from, to } of graph.sinks ?? []) {
    nodes.get(from)?.starts.push(`to ${to}`);
  }
  for (const { from, to, trigger } of graph.edges) {
    const key = keyNode(trigger, to);
    link(from, key, 'key', [from, to]);
    link(key, to, 'key', [from, to]);
    joined.join(appOf(from), appOf(to));
  }
  for (const { from, to } of graph.messages) {
    if (nodes.has(from) && nodes.has(to)) {
      link(from, to, 'message', [from, to]);
      joined.join(appOf(from), appOf(to));
    }
  }

  for (const address of graph.splits ?? []) {
    nodes.get(address)?.starts.push('split');
  }
  for (const { from, to } of graph.gathers ?? []) {
    nodes.get(to)?.starts.push('gather');
    link(from, to, 'gather', [from, to]);
  }
  for (const { from, to } of calls) {
    if (nodes.has(from) && nodes.has(to)) {
      link(from, to, 'call', [from, to]);
      joined.join(appOf(from), appOf(to));
    }
  }

  const groups = new Map<string, Group>();
  for (const node of nodes.values()) {
    const root = joined.rootOf(node.app);
    const group = groups.get(root) ?? { apps: [], nodes: [], links: [] };
    group.nodes.push(node);
    if (!group.apps.includes(node.app)) {
      group.apps.push(node.app);
    }
    groups.set(root, group);
  }
  for (const item of links.values()) {
    groups.get(joined.rootOf(nodes.get(item.from)!.app))!.links.push(item);
  }
  return [...groups.values()];
}

/** Disjoint sets of apps (union-find). */
class Joined {
  readonly #above = new Map<string, string>();

  rootOf(app: string): string {
    let root = app;
    for (let next = this.#above.get(root); next !== undefined; next = this.#above.get(root)) {
      root = next;
    }
    return root;
  }

  join(a: string, b: string): void {
    const [one, other] = [this.rootOf(a), this.rootOf(b)];
    if (one !== other) {
      this.#above.set(one, other);
    }
  }
}

export interface Flow {
  ratePerSecond: number;
  failures: number;
  lagMs: number;
  backlog: number;
}

/** Returns the current load of a link: the sum over all pairs of functions that it connects. */
export function flowOf(link: GraphLink, live: GraphLive | null): Flow {
  const flow: Flow = { ratePerSecond: 0, failures: 0, lagMs: 0, backlog: 0 };
  if (link.kind === 'call') {
    const call = live?.calls?.find(({ from, to }) => from === link.from && to === link.to);
    return { ...flow, ratePerSecond: call?.ratePerSecond ?? 0 };
  }
  for (const edge of live?.edges ?? []) {
    if (link.pairs.some(([from, to]) => edge.from === from && edge.to === to)) {
      flow.ratePerSecond += edge.ratePerSecond ?? 0;
      flow.failures += edge.failures ?? 0;
      flow.lagMs = Math.max(flow.lagMs, edge.lagMs ?? 0);
      flow.backlog += edge.backlog ?? 0;
    }
  }
  return flow;
}
