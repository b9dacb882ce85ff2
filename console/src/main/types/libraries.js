/**
 * @fileoverview Declarations of the library and browser APIs that the console uses and the type checker does not include.
 * @externs
 */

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
