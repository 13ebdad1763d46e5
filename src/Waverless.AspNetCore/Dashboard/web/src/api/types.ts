/**
 * Types of the management API (docs/openapi.json). A missing member means that the value is unknown
 * or that there is none.
 */

export type Role = 'view' | 'operate' | 'deploy';

export interface Session {
  role: Role;
  node: number;
  version: string;
  clustered: boolean;
  name?: string;
}

export interface Load {
  active: number;
  queued: number;
  slots: number;
}

export interface NodeInfo {
  node: number;
  name?: string;
  state: string;
  roles: string[];
  version?: string;
  runtime?: string;
  startedAt?: string;
  http?: string;
  cpu?: number;
  processors?: number;
  memoryBytes?: number;
  memoryLimitBytes?: number;
  load?: Load;
  diskFreeBytes?: number;
  warmInstances?: number;
}

export interface Window {
  seconds: number;
  invocations: number;
  failures: number;
  coldStarts: number;
  ratePerSecond: number;
  p50Ms?: number;
  p95Ms?: number;
  p99Ms?: number;
}

export interface Attention {
  severity: 'error' | 'warning';
  code: string;
  text: string;
  node?: number;
  app?: string;
  function?: string;
  /** Number of occurrences of the problem. */
  count?: number;
  link?: string;
}

export interface Overview {
  time: string;
  nodes: NodeInfo[];
  apps: number;
  functions: number;
  window: Window;
  deadLetters: number;
  parked: number;
  backlog: number;
  attention: Attention[];
  silent?: number[];
}

export interface Point {
  time: string;
  invocations: number;
  failures: number;
  coldStarts: number;
  p50Ms?: number;
  p95Ms?: number;
  p99Ms?: number;
  cpu?: number;
  memoryBytes?: number;
  backlog?: number;
}

export interface Series {
  stepSeconds: number;
  points: Point[];
}

export interface App {
  app: string;
  version: string;
  deployed?: string;
  runtime?: string;
  functions: number;
  invocations?: number;
  ratePerSecond?: number;
  failures?: number;
  p99Ms?: number;
  backlog?: number;
  deadLetters?: number;
}

export interface Version {
  version: string;
  active: boolean;
  deployed?: string;
}

export interface FunctionInfo {
  function: string;
  http?: { method: string; call: string }[];
  rpc?: boolean;
  triggers?: { kind: string; on?: string }[];
  keys?: { pattern: string; operations: string[] }[];
  commit?: string;
  isolation?: string;
  instance?: string;
  timeoutMs?: number;
  memoryBytes?: number;
  concurrency?: number;
  queue?: number;
  lastMinute?: Partial<Window>;
  total?: { invocations: number; failures: number; coldStarts: number };
  character?: { runMs?: number; coldStartMs?: number; isLong?: boolean };
}

export interface AppDetail extends Omit<App, 'functions'> {
  manifest?: string;
  versions?: Version[];
  functions: FunctionInfo[];
}

export interface Answer {
  outcome: string;
  status?: number;
  contentType?: string;
  body?: string;
  bodyBase64?: string;
  error?: string;
  durationMs?: number;
  trace?: string;
  node?: number;
}

export interface Cause {
  method?: string;
  path?: string;
  key?: string;
  revision?: number;
  message?: string;
  timer?: string;
  caller?: string;
}

export interface Invocation {
  id: string;
  node?: number;
  function: string;
  version?: string;
  trigger: string;
  cause?: Cause;
  attempt?: number;
  started: string;
  durationMs?: number;
  coldStart?: boolean;
  outcome: string;
  status?: number;
  error?: string;
  trace?: string;
  span?: string;
  parent?: string;
  inputBytes?: number;
  outputBytes?: number;
  logLines?: number;
}

export interface Content {
  text?: string;
  base64?: string;
  truncated?: boolean;
  contentType?: string;
}

export interface InvocationDetail extends Invocation {
  input?: Content;
  output?: Content;
  stackTrace?: string;
  logs?: { time: string; level: string; text: string }[];
  redacted?: boolean;
}

export interface Replay {
  outcome: string;
  error?: string;
  durationMs?: number;
  output?: Content;
  writes?: {
    op: string;
    key: string;
    valueText?: string;
    valueBase64?: string;
    bytes?: number;
  }[];
  messages?: { to: string; text?: string; base64?: string; delayMs?: number }[];
  trace?: string;
}

export interface Span extends Invocation {
  startMs: number;
  parentId?: string;
}

export interface Trace {
  trace: string;
  spans: Span[];
}

export interface KvApp {
  app: string;
  partitions?: number;
  keys?: number;
  bytes?: number;
}

export interface KvEntry {
  key?: string;
  keyBase64?: string;
  bytes?: number;
  revision?: number;
  expires?: string;
  preview?: string;
  blob?: boolean;
  contentType?: string;
  fileName?: string;
}

export interface KvChange {
  revision: number;
  time?: string;
  op: string;
  bytes?: number;
  by?: { function?: string; invocation?: string; trace?: string };
  setOff?: string[];
}

export interface KvSeen {
  op: string;
  key: string;
  bytes?: number;
  revision?: number;
  preview?: string;
}

export interface Lock {
  app: string;
  partition?: number;
  key: string;
  mode?: string;
  holders?: number;
  waiting?: number;
  expires?: string;
}

export interface DeadLetter {
  id: string;
  function: string;
  event?: string;
  kind?: string;
  key?: string;
  keyBase64?: string;
  parked: boolean;
  attempts: number;
  createdAt?: string;
  failedAt?: string;
  error?: string;
  reason?: string;
  payload?: string;
  payloadBase64?: string;
  stackTrace?: string;
  errors?: { attempt: number; at: string; error: string; reason?: string }[];
}

export interface Job {
  id: string;
  function: string;
  state: 'waiting' | 'running' | 'retrying' | 'succeeded' | 'failed' | 'cancelled';
  cancelling?: boolean;
  attempts: number;
  progress?: number;
  progressText?: string;
  stackTrace?: string;
  error?: string;
  createdAt: string;
  dueAt?: string;
  startedAt?: string;
  endedAt?: string;
  continuedBy?: string;
  contentType?: string;
  result?: unknown;
  resultBase64?: string;
}

export interface Workflow {
  id: string;
  function: string;
  state: 'running' | 'needsAttention' | 'succeeded' | 'failed' | 'cancelled' | 'terminated';
  waitsFor?: string[];
  steps: number;
  continuations: number;
  createdAt: string;
  changedAt: string;
  endedAt?: string;
  error?: string;
  stackTrace?: string;
  history?: WorkflowStep[];
  result?: unknown;
  resultBase64?: string;
}

export interface WorkflowStep {
  step: number;
  kind: string;
  name: string;
  startedAt: string;
  endedAt?: string;
  dueAt?: string;
  child?: string;
  failedAttempts?: number;
  stackTrace?: string;
  error?: string;
  input?: unknown;
  inputBase64?: string;
  result?: unknown;
  resultBase64?: string;
}

export interface Counts {
  states: Record<string, number>;
  complete: boolean;
  silent?: number[];
}

export interface Timer {
  app: string;
  partition: number;
  last?: { invocation: string; started: string; outcome: string };
  function: string;
  name?: string;
  schedule?: string;
  next?: string;
  kind?: string;
}

export interface LogLine {
  time: string;
  node?: number;
  level: string;
  app?: string;
  function?: string;
  invocation?: string;
  trace?: string;
  category?: string;
  text: string;
  exception?: string;
}

export interface Graph {
  functions: string[];
  starts: { function: string; kind: string; on?: string }[];
  edges: { from: string; change: string; to: string; trigger: string; kind: string }[];
  messages: { from: string; to: string }[];
  cycles: string[][];
}

export interface GraphLive {
  edges: {
    from: string;
    to: string;
    ratePerSecond?: number;
    failures?: number;
    lagMs?: number;
    backlog?: number;
  }[];
  functions: { function: string; ratePerSecond?: number; failures?: number; p99Ms?: number }[];
}

export interface Member {
  node: number;
  state: string;
  since?: string;
  address?: string;
  http?: string;
  roles: string[];
  weight?: number;
  tags?: string[];
  takesWork?: boolean;
  shards?: number;
}

export interface Placement {
  epoch: number;
  shards: number;
  due: number;
  metadata: number;
  nodes: {
    node: number;
    shards: number;
    partitions: { app: string; partition: number; shard: number }[];
  }[];
}

export interface Check {
  name: string;
  status: 'ok' | 'warning' | 'problem' | 'unavailable';
  found?: string;
  means?: string;
  fix?: string;
  node?: number;
}

export interface AuditEntry {
  time: string;
  who?: string;
  from?: string;
  action: string;
  target?: string;
  status?: number;
}
