/**
 * Signs in through the identity provider, by authorization code with PKCE. The tokens are kept in the tab's session storage, so they
 * survive a reload.
 */

import { Problem, beforeEachRequest, signIn, urlOf } from './api.js';

/** A token that expires within this time is renewed before a request. */
const RENEWAL_MARGIN_SECONDS = 10;

/** The script element of the library, which the server adds if the console is a client of its provider. */
const settings = document.getElementById('oidc-settings');

const audience = settings?.getAttribute('data-audience');

const provider =
  settings &&
  new oidc.UserManager({
    authority: settings.getAttribute('data-issuer'),
    client_id: settings.getAttribute('data-client-id'),
    scope: settings.getAttribute('data-scope'),
    extraQueryParams: audience ? { 'audience': audience } : {},
    redirect_uri: urlOf('/console'),
    post_logout_redirect_uri: urlOf('/console'),
    stateStore: new oidc.WebStorageStateStore({ store: sessionStorage }),
    requestTimeoutInSeconds: 10,
    // Its timer is late in a hidden tab or after sleep, and it may use a frame, which the Content Security Policy forbids.
    automaticSilentRenew: false,
  });

/** @type {?ProviderUser} */
let user = null;

/** The renewal in progress. Requests share it, because a provider may accept a refresh token only once. */
let renewal = null;

function setUser(newUser) {
  user = newUser;
  signIn(user ? user.access_token : '');
}

/** Returns the host name of the provider, or an empty string if the console cannot sign in through one. */
export function providerName() {
  return settings ? new URL(settings.getAttribute('data-issuer')).host : '';
}

/** Completes a sign-in if the provider has redirected to this page, or else resumes the tab's session. Throws if the sign-in failed. */
export async function resumeSession() {
  if (!provider) {
    return;
  }
  beforeEachRequest(renewIfExpiring);
  if (!new URLSearchParams(location.search).has('state')) {
    setUser(await provider.getUser());
    return;
  }
  const responseUrl = location.href;
  history.replaceState(null, '', location.pathname);
  const signedIn = await provider.signinRedirectCallback(responseUrl);
  setUser(signedIn);
  location.replace(signedIn.state || '#/');
}

/** Leaves for the provider's sign-in page, which returns to the current view. */
export async function signInWithProvider() {
  try {
    await provider.signinRedirect({ state: location.hash });
  } catch (error) {
    throw providerProblem(error);
  }
}

/** Replaces the provider's session in this tab with a token that the user has entered. It is kept only in memory. */
export async function signInWithToken(token) {
  await provider?.removeUser();
  setUser(null);
  signIn(token);
}

/** Forgets the tokens, and ends the session at the provider if that is possible. */
export async function signOut() {
  const idToken = user?.id_token;
  await signInWithToken('');
  if (idToken) {
    await provider.signoutRedirect({ id_token_hint: idToken }).catch(() => {});
  }
}

async function renewIfExpiring() {
  if (user?.refresh_token && user.expires_in < RENEWAL_MARGIN_SECONDS) {
    renewal = renewal ?? renew().finally(() => (renewal = null));
    await renewal;
  }
}

/** Only the provider's rejection ends the session. After any other failure, the next request tries again. */
async function renew() {
  try {
    const renewed = await provider.signinSilent();
    if (user) {
      setUser(renewed);
    } else {
      await provider.removeUser(); // signed out meanwhile
    }
  } catch (error) {
    if (error['error'] === 'invalid_grant') {
      await signInWithToken('');
    } else if (user?.expired) {
      throw providerProblem(error);
    }
  }
}

function providerProblem(error) {
  return new Problem(0, { code: 'no_response', detail: `A request to ${providerName()} failed: ${error.message}` });
}
