// The web API of the shop.
import { InvocationError, PayloadError, Response, app } from '../../../../sdk/javascript/index.js';

export const { handler, incomingHandler } = app({
  // POST /shop/order
  order(call) {
    const { isbn: typed, copies } = call.json() ?? {};
    if (!Number.isInteger(copies) || copies < 1 || copies > 1000) {
      throw new PayloadError("'copies' must be a whole number from 1 to 1000.");
    }

    try {
      const isbn = call.invoke('isbn/check', typed).text();
      const cents = call.invoke('prices/quote', `${isbn} ${copies}`).json();
      const order = { id: crypto.randomUUID(), isbn, copies, cents, state: 'placed' };
      call.set(`order_${order.id}`, order);
      call.enqueue('stock/reserve', `${order.id} ${isbn} ${copies} ${cents}`);
      return new Response(order, { status: 201, headers: { location: `/shop/orders/${order.id}` } });
    } catch (error) {
      const isRejected = error instanceof InvocationError && error.status === 'bad_payload';
      throw isRejected ? new PayloadError(error.message) : error;
    }
  },

  // GET /shop/orders/ID
  orders(call) {
    const id = call.request?.subpath.match(/^\/([0-9a-f-]{36})$/)?.[1];
    const order = id && call.get(`order_${id}`)?.json();
    if (!order) return new Response('There is no such order.', { status: 404 });
    return { ...order, invoice: call.get(`@invoices/invoice_${id}`)?.text() };
  },

  // Takes the message "ORDER STATE".
  update(call) {
    const [id, state] = call.text().split(' ');
    const order = call.get(`order_${id}`)?.json();
    call.set(`order_${id}`, { ...order, state });
  },
});
