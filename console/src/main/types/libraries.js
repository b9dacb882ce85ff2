/**
 * @fileoverview Declarations of the library and browser APIs that the console uses and the type checker does not include.
 * @externs
 */

/** @type {{h: function(?, ?=, ...?): !Object, render: function(?, ?): void}} */
var preact;

/**
 * @type {{useCallback: function(?, !Array<?>): ?, useEffect: function(function(): ?, !Array<?>=): void,
 *   useErrorBoundary: function(function(!Error): void): !Array<?>, useId: function(): string,
 *   useLayoutEffect: function(function(): ?, !Array<?>=): void, useMemo: function(function(): ?, !Array<?>): ?, useRef: function(?): {current: ?},
 *   useState: function(?): !Array<?>}}
 */
var preactHooks;

/** @constructor */
function uPlot(options, data, element) {}

/** @type {{bars: function(!Object): !Function}} */
uPlot.paths;

uPlot.tzDate = function (date, zone) {};

/** @type {!Element} */
uPlot.prototype.over;

uPlot.prototype.setData = function (data) {};

uPlot.prototype.setSize = function (size) {};

uPlot.prototype.setSelect = function (range, fireHooks) {};

uPlot.prototype.posToVal = function (pixels, scale) {};

uPlot.prototype.destroy = function () {};

/**
 * @typedef {{access_token: string, id_token: (string|undefined), refresh_token: (string|undefined), expires_in: number, expired: boolean,
 *   state: string}}
 */
var ProviderUser;

/** @const */
var oidc = {};

/** @constructor */
oidc.WebStorageStateStore = function (settings) {};

/** @constructor */
oidc.UserManager = function (settings) {};

/** @return {!Promise<?ProviderUser>} */
oidc.UserManager.prototype.getUser = function () {};

/** @return {!Promise<void>} */
oidc.UserManager.prototype.removeUser = function () {};

/** @return {!Promise<void>} */
oidc.UserManager.prototype.signinRedirect = function (options) {};

/** @return {!Promise<ProviderUser>} */
oidc.UserManager.prototype.signinRedirectCallback = function (url) {};

/** @return {!Promise<ProviderUser>} */
oidc.UserManager.prototype.signinSilent = function () {};

/** @return {!Promise<void>} */
oidc.UserManager.prototype.signoutRedirect = function (options) {};
