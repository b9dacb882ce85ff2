// Signs the JSON Web Tokens of customers. Ottla has the public key, and accepts only those with the audience `ottla`.
import { jwtVerify, SignJWT } from 'jose';

const ISSUER = 'https://app.example.org';

export class Tokens {
  #keys;

  /** @param keys an ECDSA key pair on the curve P-256 */
  constructor(keys) {
    this.#keys = keys;
  }

  /** Returns a token with which a browser can read the customer's activity from Ottla. */
  forLivePage(customerId) {
    return this.#sign({ sub: customerId, aud: 'ottla', scope: 'customer' }, '10m');
  }

  /** Returns a token for the backend's own API. */
  forSession(customerId) {
    return this.#sign({ sub: customerId, aud: 'app' }, '1d');
  }

  /** Returns the customer's id, or undefined if the session is invalid. */
  async verifySession(token) {
    const result = await jwtVerify(token, this.#keys.publicKey, { issuer: ISSUER, audience: 'app' }).catch(() => undefined);
    return result?.payload.sub;
  }

  #sign(claims, lifetime) {
    return new SignJWT(claims).setProtectedHeader({ alg: 'ES256' }).setIssuer(ISSUER).setExpirationTime(lifetime).sign(this.#keys.privateKey);
  }
}
