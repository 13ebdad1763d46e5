import { Payload } from './payload.js';

/** Response of a function with an HTTP status and headers. */
export class Response extends Payload {
  constructor(value, { status = 200, headers = {}, contentType } = {}) {
    if (!Number.isInteger(status) || status < 200 || status > 599) {
      throw new RangeError(`The HTTP status is ${status}; expected 200 to 599.`);
    }
    const named = Object.entries(headers).find(([name]) => name.toLowerCase() === 'content-type');
    const type = contentType ?? named?.[1]?.toString();
    if (value === undefined || value === null) super('', type ?? '');
    else super(value, type);
    this.status = status;
    this.headers = Object.entries(headers).flatMap(([name, values]) =>
      [values].flat().map((text) => ({ name, value: String(text) })),
    );
  }

  /**
   * Converts an answer that is a response of the Fetch API. Other values are returned unchanged.
   * `instanceof` is not used, because it loads the Fetch API, which takes 17 MB.
   */
  static async of(answer) {
    if (answer?.[Symbol.toStringTag] !== 'Response' || answer instanceof Payload) return answer;
    const response = new Response(new Uint8Array(await answer.arrayBuffer()), {
      status: answer.status,
      contentType: answer.headers.get('content-type') ?? '',
    });
    for (const [name, value] of answer.headers) response.headers.push({ name, value });
    return response;
  }
}
