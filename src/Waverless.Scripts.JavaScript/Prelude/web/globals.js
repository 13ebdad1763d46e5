// Each export becomes a global. The engine itself has atob, btoa and DOMException.
export { AbortController, AbortSignal } from "./abort.js";
export { structuredClone } from "./clone.js";
export { console } from "./console.js";
export { crypto, CryptoKey } from "./crypto.js";
export { TextDecoder, TextEncoder } from "./encoding.js";
export { Event, EventTarget } from "./events.js";
export { fetch, Request } from "./fetch.js";
export { Headers } from "./headers.js";
export { Response } from "./response.js";
export { URLSearchParams } from "./search-params.js";
export { URL } from "./url.js";
