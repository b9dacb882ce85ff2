/** The parts of Preact that the console uses, with their types. */

import * as hooks from '../vendor/preact-11.3.1/hooks.mjs';
import * as preact from '../vendor/preact-11.3.1/preact.mjs';

export const h = /** @type {function(?, ?=, ...?): !Object} */ (preact.h);
export const render = /** @type {function(?, ?): void} */ (preact.render);
export const useCallback = /** @type {function(?, !Array<?>): ?} */ (hooks.useCallback);
export const useEffect = /** @type {function(function(): ?, !Array<?>=): void} */ (hooks.useEffect);
export const useErrorBoundary = /** @type {function(function(!Error): void): !Array<?>} */ (hooks.useErrorBoundary);
export const useId = /** @type {function(): string} */ (hooks.useId);
export const useLayoutEffect = /** @type {function(function(): ?, !Array<?>=): void} */ (hooks.useLayoutEffect);
export const useMemo = /** @type {function(function(): ?, !Array<?>): ?} */ (hooks.useMemo);
export const useRef = /** @type {function(?): {current: ?}} */ (hooks.useRef);
export const useState = /** @type {function(?): !Array<?>} */ (hooks.useState);
