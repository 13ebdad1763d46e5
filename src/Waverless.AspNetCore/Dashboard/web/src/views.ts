import type { ComponentType } from 'preact';
import type { IconName } from './ui/icon';

export interface View {
  path: string;
  name: string;
  icon: IconName;
  /** Key that opens the view when it is pressed after `g`. */
  key: string;
  group: 'Watch' | 'Run' | 'Measure';
  /** Whether the lists of the view follow the tenant filter. */
  hasTenants?: boolean;
  load: () => Promise<{ default: ComponentType }>;
}

/**
 * All views, in the order of the menu. The code of a view is loaded when the view is first opened.
 */
export const views: View[] = [
  {
    path: 'overview',
    name: 'Overview',
    icon: 'overview',
    key: 'o',
    group: 'Watch',
    load: () => import('./views/overview'),
  },
  {
    path: 'graph',
    name: 'Graph',
    icon: 'graph',
    key: 'g',
    group: 'Watch',
    load: () => import('./views/graph'),
  },
  {
    path: 'invocations',
    name: 'Invocations',
    icon: 'invocations',
    key: 'i',
    group: 'Watch',
    hasTenants: true,
    load: () => import('./views/invocations'),
  },
  {
    path: 'traces',
    name: 'Traces',
    icon: 'traces',
    key: 't',
    group: 'Watch',
    hasTenants: true,
    load: () => import('./views/traces'),
  },
  {
    path: 'logs',
    name: 'Logs',
    icon: 'logs',
    key: 'l',
    group: 'Watch',
    hasTenants: true,
    load: () => import('./views/logs'),
  },
  {
    path: 'apps',
    name: 'Apps',
    icon: 'apps',
    key: 'a',
    group: 'Run',
    load: () => import('./views/apps'),
  },
  {
    path: 'data',
    name: 'Data',
    icon: 'data',
    key: 'd',
    group: 'Run',
    hasTenants: true,
    load: () => import('./views/data'),
  },
  {
    path: 'queues',
    name: 'Queues',
    icon: 'queues',
    key: 'q',
    group: 'Run',
    hasTenants: true,
    load: () => import('./views/queues'),
  },
  {
    path: 'search',
    name: 'Search',
    icon: 'search',
    key: 's',
    group: 'Run',
    hasTenants: true,
    load: () => import('./views/search'),
  },
  {
    path: 'jobs',
    name: 'Jobs',
    icon: 'jobs',
    key: 'j',
    group: 'Run',
    hasTenants: true,
    load: () => import('./views/jobs'),
  },
  {
    path: 'workflows',
    name: 'Workflows',
    icon: 'workflows',
    key: 'w',
    group: 'Run',
    hasTenants: true,
    load: () => import('./views/workflows'),
  },
  {
    path: 'deadletters',
    name: 'Dead letters',
    icon: 'deadletters',
    key: 'x',
    group: 'Run',
    hasTenants: true,
    load: () => import('./views/deadletters'),
  },
  {
    path: 'timers',
    name: 'Timers',
    icon: 'timers',
    key: 'm',
    group: 'Run',
    hasTenants: true,
    load: () => import('./views/timers'),
  },
  {
    path: 'tenants',
    name: 'Tenants',
    icon: 'tenants',
    key: 'n',
    group: 'Run',
    hasTenants: true,
    load: () => import('./views/tenants'),
  },
  {
    path: 'cluster',
    name: 'Cluster',
    icon: 'cluster',
    key: 'c',
    group: 'Run',
    hasTenants: true,
    load: () => import('./views/cluster'),
  },
  {
    path: 'compare',
    name: 'Compare',
    icon: 'compare',
    key: 'p',
    group: 'Measure',
    load: () => import('./views/compare'),
  },
];

export const viewOf = (path: string | undefined): View | undefined =>
  views.find((view) => view.path === (path ?? 'overview'));
