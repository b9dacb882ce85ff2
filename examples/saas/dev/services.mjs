// Simulates the external services: the payment provider, an accounting system and a mail service.
import { createHmac, randomUUID } from 'node:crypto';

export class FakeServices {
  /** The accounting system fails for customers with these names, as if their credentials had been revoked. */
  revoked = new Set(['Mallory']);
  /** Bookings and mails by idempotency key, in order of arrival. */
  bookings = new Map();
  mails = new Map();
  #ingestUrl;
  #secret;

  constructor(ingestUrl, secret) {
    this.#ingestUrl = ingestUrl;
    this.#secret = secret;
  }

  /** Reports a payment to Ottla, in Stripe's format and with its signature. */
  async charge(customerId, cents, { id = `evt_${randomUUID()}`, type = 'invoice.paid', secret = this.#secret } = {}) {
    const body = JSON.stringify({ id, type, data: { object: { amount_paid: cents, metadata: { customer: customerId } } } });
    const timestamp = Math.floor(Date.now() / 1000);
    const signature = createHmac('sha256', secret).update(`${timestamp}.${body}`).digest('hex');
    const headers = { 'Content-Type': 'application/json', 'Stripe-Signature': `t=${timestamp},v1=${signature}` };
    const response = await fetch(this.#ingestUrl, { method: 'POST', headers, body });
    const result = await response.text();
    if (!response.ok) throw new Error(result);
  }

  async book(idempotencyKey, customer, cents) {
    if (this.revoked.has(customer.name)) throw new Error('The accounting system rejected the credentials.');
    this.bookings.set(idempotencyKey, { customerId: customer.id, cents });
  }

  async sendMail(idempotencyKey, to, text) {
    this.mails.set(idempotencyKey, { to, text });
  }
}
