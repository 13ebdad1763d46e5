export class WaverlessError extends Error {
  constructor(status, message, options) {
    super(message, options);
    this.name = new.target.name;
    this.status = status;
    this.retryAfter = options?.retryAfter ?? null;
  }
}

export class RefusedError extends WaverlessError {}

export class InvocationError extends WaverlessError {}

export class PayloadError extends WaverlessError {
  constructor(message, options) {
    super('bad_payload', message, options);
  }
}

export class RetryLaterError extends WaverlessError {
  constructor(after) {
    const isSeconds = !(after instanceof Date) && Number.isFinite(Number(after ?? 1));
    const delay = isSeconds ? Number(after ?? 1) * 1000 : new Date(after).getTime() - Date.now();
    const retryAfter = Number.isNaN(delay) ? 1000 : Math.max(Math.ceil(delay), 1);
    super('throttled', 'The function asked for a later retry.', { retryAfter });
  }
}

/** Runs an import of the WIT package, and converts its failure. */
export function attempt(operation, Type = RefusedError) {
  try {
    return operation();
  } catch (error) {
    const failure = error?.payload;
    if (!failure?.code) throw error;
    const retryAfter = failure.retryAfter == null ? null : Number(failure.retryAfter);
    throw new Type(failure.code.replaceAll('-', '_'), failure.message, { retryAfter });
  }
}

/** Returns any value as text, and an error with its stack. */
export function describe(value) {
  if (value instanceof Error) return `${value}\n${value.stack ?? ''}`.trimEnd().toWellFormed();
  try {
    if (typeof value === 'object') return JSON.stringify(value);
  } catch {
    // Cycles and big integers have no JSON.
  }
  return String(value).toWellFormed();
}

/** Converts a thrown value to a failure of the WIT package. */
export function toFailure(error) {
  const isOwn = error instanceof WaverlessError && error.status !== 'http_failed';
  // The status of a called function does not describe its caller, except for a later retry.
  if (!isOwn || (error instanceof InvocationError && error.status !== 'throttled')) {
    return { code: 'failed', message: describe(error) };
  }
  return {
    code: error.status.replaceAll('_', '-'),
    message: error instanceof RefusedError ? describe(error) : error.message.toWellFormed(),
    retryAfter: error.retryAfter === null ? undefined : BigInt(error.retryAfter),
  };
}
