import { onAbort } from './deadline.js';
import { OttlaError } from './errors.js';

/** Returns a current token. It is called before the first request, and again whenever the server rejects the token. @stable */
export type TokenSupplier = () => string | Promise<string>;

/** A token in use. It is compared by identity, because a supplier may return the same text again. */
export type Token = { readonly text: string | undefined };

const TOKEN_TEXT = /^[!-~]+$/;

/** The token of a client. Concurrent requests share one call of the supplier. */
export class Tokens {
  readonly #supplier: TokenSupplier | undefined;
  #current: Token | undefined;
  #pending: Promise<Token> | undefined;

  constructor(token: string | TokenSupplier | undefined) {
    if (typeof token === 'function') {
      this.#supplier = token;
    } else {
      if (token && !TOKEN_TEXT.test(token)) throw new TypeError('The token must contain only visible ASCII characters.');
      this.#current = { text: token };
    }
  }

  get isRenewable(): boolean {
    return this.#supplier !== undefined;
  }

  /** @throws OttlaError with the code `token_failed` if the supplier fails, or has not returned when the signal aborts */
  async get(signal: AbortSignal): Promise<Token> {
    if (this.#current) return this.#current;
    const pending = (this.#pending ??= this.#callSupplier());
    try {
      return await new Promise<Token>((resolve, reject) => {
        const timeOut = () => reject(new Error('It did not return in time.'));
        pending.then(resolve, reject).finally(onAbort(signal, timeOut));
        if (signal.aborted) timeOut();
      });
    } catch (error) {
      const detail = `The token function failed: ${(error as Error)?.message ?? error}`;
      throw new OttlaError({ code: 'token_failed', detail, retriable: true, may_be_appended: false });
    } finally {
      // A call that never returns must not block later requests. If it returns late, its token is still used.
      if (this.#pending === pending) this.#pending = undefined;
    }
  }

  /** Forgets a token that the server has rejected, unless another request has already replaced it. */
  discard(token: Token): void {
    if (this.#current === token) this.#current = undefined;
  }

  async #callSupplier(): Promise<Token> {
    const text = await this.#supplier!();
    if (typeof text !== 'string' || !TOKEN_TEXT.test(text)) throw new Error('It must return a string of visible ASCII characters.');
    return (this.#current = { text });
  }
}
