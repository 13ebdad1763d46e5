/** Paths of the icons, drawn as strokes on a grid of 16 × 16 in the colour of the text. */
const paths = {
  overview: 'M2 9.5h3l2-6 3 9 2-5h2',
  apps: 'M8 1.8 14 5v6l-6 3.2L2 11V5zM2 5l6 3.2L14 5M8 8.2v6',
  graph:
    'M4 6a2 2 0 1 0 0-4 2 2 0 0 0 0 4zM12 10a2 2 0 1 0 0-4 2 2 0 0 0 0 4zM4 14a2 2 0 1 0 0-4 2 2 0 0 0 0 4zM5.9 4.6l4.2 2.5M5.9 11.4l4.2-2.5',
  invocations: 'M2 4h1M2 8h1M2 12h1M6 4h8M6 8h8M6 12h8',
  traces: 'M2 3.5h7M5 8h6M8 12.5h6',
  data: 'M2.5 4c0-1.2 2.5-2.2 5.5-2.2s5.5 1 5.5 2.2S11 6.2 8 6.2 2.5 5.2 2.5 4zM2.5 4v8c0 1.2 2.5 2.2 5.5 2.2s5.5-1 5.5-2.2V4M2.5 8c0 1.2 2.5 2.2 5.5 2.2s5.5-1 5.5-2.2',
  deadletters: 'M2 4h12v8.5H2zM2.3 4.3 8 8.8l5.7-4.5',
  queues: 'M2.5 4v8M5.5 4v8M8.5 8H14M11.5 5.5 14 8l-2.5 2.5',
  jobs: 'M2.5 3h11v4h-11zM2.5 9.5h11v4h-11zM5 5h3M5 11.5h6',
  workflows: 'M2 2.5h5v3.5H2zM9 10h5v3.5H9zM4.5 6v5.8H9M12 4.2H7M12 4.2V10',
  timers: 'M8 14A6 6 0 1 0 8 2a6 6 0 0 0 0 12zM8 4.8V8l2.3 1.6',
  tenants:
    'M8 7.5a2.7 2.7 0 1 0 0-5.4 2.7 2.7 0 0 0 0 5.4zM2.5 14c0-2.6 2.4-4.2 5.5-4.2s5.5 1.6 5.5 4.2',
  cluster: 'M2 2.5h12v4.2H2zM2 9.3h12v4.2H2zM4.6 4.6h.1M4.6 11.4h.1',
  logs: 'M3 2h7l3 3v9H3zM5.5 7h5M5.5 9.5h5M5.5 12h3',
  compare: 'M3 14V8M6.3 14V3M9.7 14V9.5M13 14V5.5',
  search: 'M7 12A5 5 0 1 0 7 2a5 5 0 0 0 0 10zM10.7 10.7 14 14',
  sun: 'M8 11a3 3 0 1 0 0-6 3 3 0 0 0 0 6zM8 1.2v1.3M8 13.5v1.3M1.2 8h1.3M13.5 8h1.3M3.2 3.2l.9.9M11.9 11.9l.9.9M12.8 3.2l-.9.9M4.1 11.9l-.9.9',
  moon: 'M13.5 9.6A6 6 0 0 1 6.4 2.5a6 6 0 1 0 7.1 7.1z',
  system: 'M2 3h12v8H2zM5.5 14h5M8 11v3',
  menu: 'M2 4h12M2 8h12M2 12h12',
  close: 'M3.5 3.5l9 9M12.5 3.5l-9 9',
  play: 'M5 3.2v9.6L12.5 8z',
  back: 'M10 3 5 8l5 5',
  next: 'M6 3l5 5-5 5',
  undo: 'M3 6.5h6.5a3.5 3.5 0 0 1 0 7H6M3 6.5l3-3M3 6.5l3 3',
  trash: 'M2.5 4.2h11M6 4.2V2.5h4v1.7M4 4.2l.6 9.3h6.8l.6-9.3',
  upload: 'M8 10.5V2.8M4.8 5.8 8 2.6l3.2 3.2M2.5 10.5v3h11v-3',
  check: 'M3 8.5 6.5 12 13 4.5',
  alert: 'M8 2 14.5 13.5h-13zM8 6.5v3.2M8 11.6v.1',
  key: 'M5.5 13a3 3 0 1 0 0-6 3 3 0 0 0 0 6zM7.6 7.9 13.5 2M11 4.5l2 2',
  pause: 'M5.5 3v10M10.5 3v10',
} as const;

export type IconName = keyof typeof paths;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 16 16" width="16" height="16" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}
