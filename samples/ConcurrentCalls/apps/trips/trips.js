// Prices a trip to the city in the payload.
import { call } from 'waverless:platform-async/calls@1.0.0';

const bytes = (ascii) => Uint8Array.from(ascii, (character) => character.charCodeAt(0));

async function priceOf(part, city) {
  const response = await call(`prices/${part}`, city, null);
  return Number(String.fromCharCode(...response.body));
}

export const asyncHandler = {
  async handle(_name, city) {
    try {
      const [flight, hotel, car] = await Promise.all([
        priceOf('flight', city),
        priceOf('hotel', city),
        priceOf('car', city),
      ]);
      return bytes(JSON.stringify({ flight, hotel, car, total: flight + hotel + car }));
    } catch (error) {
      // The payload is the failure of a call. Returning it cancels the other calls.
      throw error.payload ?? { code: 'failed', message: `${error}` };
    }
  },
};
