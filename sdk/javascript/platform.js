export { InvocationError, PayloadError, RefusedError, RetryLaterError, WaverlessError } from './src/errors.js';
export { platform } from './src/platform.js';
export { Payload } from './src/values.js';
