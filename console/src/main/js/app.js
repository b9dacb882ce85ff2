/** The console's entry point: routing, navigation and sign-in. */

import { Access } from './access.js';
import { isSignedIn, onUnauthorized, urlOf } from './api.js';
import { Backups } from './backups.js';
import { Consumers, Producers } from './clients.js';
import { Cluster, Clusters } from './cluster.js';
import { Disks } from './disks.js';
import { keepFocus } from './focus.js';
import { Group } from './group.js';
import { Groups } from './groups.js';
import { IncomingWebhook } from './incoming-webhooks.js';
import { useAction } from './live.js';
import { Overview } from './overview.js';
import { isReadOnly, loadPermissions, principalName, setReadOnly } from './permissions.js';
import { h, render, useEffect, useErrorBoundary, useState } from './preact.js';
import { Queue } from './queue.js';
import { Queues } from './queues.js';
import { link, useRoute } from './route.js';
import { Schedule, Schedules } from './schedules.js';
import { Schemas, Subject } from './schemas.js';
import { providerName, resumeSession, signInWithProvider, signInWithToken, signOut } from './session.js';
import { Topic } from './topic.js';
import { Topics } from './topics.js';
import { Checkbox, Field, Form, Icon, Notice, QueryCheckbox, View } from './ui.js';
import { Webhook } from './webhook.js';
import { Webhooks } from './webhooks.js';

const SECTIONS = [
  ['', 'Overview'],
  ['cluster', 'Cluster'],
  ['topics', 'Topics'],
  ['groups', 'Groups'],
  ['queues', 'Queues'],
  ['schedules', 'Schedules'],
  ['webhooks', 'Webhooks'],
  ['schemas', 'Schemas'],
  ['backups', 'Backups'],
  ['access', 'Access'],
];

/** Returns the view for a route. Its key prevents component state from carrying over between resources. */
function viewOf([section = '', ...names]) {
  const key = [section, ...names.slice(0, 2)].join('/');
  switch (section) {
    case '':
      return h(Overview, { key });
    case 'cluster':
      return names[0] ? h(Cluster, { key, name: names[0] }) : h(Clusters, { key });
    case 'disks':
      return h(Disks, { key });
    case 'topics':
      return h(Topics, { key });
    case 'topic':
      return h(Topic, { key, cluster: names[0], name: names[1], tab: names[2] });
    case 'producers':
      return h(Producers, { key });
    case 'consumers':
      return h(Consumers, { key });
    case 'groups':
      return h(Groups, { key });
    case 'group':
      return h(Group, { key, cluster: names[0], name: names[1] });
    case 'queues':
      return h(Queues, { key });
    case 'queue':
      return h(Queue, { key, cluster: names[0], name: names[1], tab: names[2] });
    case 'schedules':
      return h(Schedules, { key });
    case 'schedule':
      return h(Schedule, { key, cluster: names[0], name: names[1] });
    case 'webhooks':
      return h(Webhooks, { key: section, tab: names[0] });
    case 'webhook':
      return h(Webhook, { key, cluster: names[0], name: names[1], tab: names[2] });
    case 'incoming':
      return h(IncomingWebhook, { key, cluster: names[0], name: names[1] });
    case 'schemas':
      return h(Schemas, { key });
    case 'schema':
      return h(Subject, { key, cluster: names[0], name: names[1] });
    case 'backups':
      return h(Backups, { key });
    case 'access':
      return h(Access, { key: section, tab: names[0] });
    default:
      return h(View, { key, title: 'Not found' }, h(Notice, { tone: 'error' }, 'This page does not exist. The link may be incomplete.'));
  }
}

function App() {
  const { path } = useRoute();
  const [authError, setAuthError] = useState(null);
  const [signInError, setSignInError] = useState(null);
  /** Incremented to remount the view whenever the permissions may have changed. Null until they are first loaded. */
  const [generation, setGeneration] = useState(null);
  const refreshPermissions = async () => {
    await loadPermissions();
    setGeneration((last) => last + 1);
  };
  useEffect(() => {
    onUnauthorized(setAuthError);
    resumeSession().catch(setSignInError).then(refreshPermissions);
  }, []);
  const handleSignIn = () => {
    setAuthError(null);
    setSignInError(null);
    refreshPermissions();
  };
  const handleSignOut = () => signOut().then(refreshPermissions);
  const toggleReadOnly = (isOn) => {
    setReadOnly(isOn);
    setGeneration(generation + 1);
  };
  const view = viewOf(path);
  return [
    h('a', { class: 'skip', href: '#view', onClick: skipToView }, 'Skip to the content'),
    h(
      'header',
      { class: 'top' },
      h('a', { class: 'logo', href: link([]) }, h('img', { src: urlOf('/console/logo.svg'), alt: '' }), 'Ottla'),
      h(
        'nav',
        { 'aria-label': 'Main navigation' },
        SECTIONS.map(([section, title]) =>
          h(
            'a',
            { key: section, href: link(section ? [section] : []), 'aria-current': isInSection(path, section) ? 'page' : undefined },
            h(Icon, { name: section || 'overview' }),
            title,
          ),
        ),
        // A new tab keeps this page's token, which may be only in memory.
        h('a', { href: urlOf('/docs'), target: '_blank' }, h(Icon, { name: 'api' }), 'API'),
      ),
      h(
        'div',
        { class: 'actions' },
        h(QueryCheckbox, { label: 'UTC', name: 'utc' }),
        h(Checkbox, { label: 'Read-only', checked: isReadOnly(), onInput: toggleReadOnly }),
        isSignedIn() && [
          !authError && h('strong', { key: 'name' }, principalName()),
          h('button', { key: 'sign-out', type: 'button', onClick: handleSignOut }, 'Sign out'),
        ],
      ),
    ),
    authError
      ? h(SignIn, { error: signInError ?? (isSignedIn() ? authError : null), onSignIn: handleSignIn })
      : generation !== null && h(ErrorBoundary, { key: `${generation} ${view.key}` }, view),
  ];
}

/** Catches errors in a view, so that navigation keeps working. */
function ErrorBoundary({ children }) {
  const [renderError] = useErrorBoundary((error) => reportError(error));
  return renderError ? h(View, { title: 'This page failed to render' }, h(Notice, { tone: 'error' }, renderError.message)) : children;
}

/** Returns whether a route belongs to a navigation section, such as `topic` to `topics`. */
function isInSection([first = ''], section) {
  const parent = { incoming: 'webhooks', disks: 'cluster', consumers: 'groups', producers: 'topics' }[first] ?? `${first}s`;
  return first === section || parent === section;
}

function skipToView(event) {
  event.preventDefault(); // following the link would overwrite the route in the URL fragment
  document.getElementById('view').focus();
}

/** The sign-in forms. `error` says why the last attempt failed, if there was one. */
function SignIn({ error, onSignIn }) {
  const [token, setToken] = useState('');
  const [redirect, redirectState] = useAction(signInWithProvider);
  const handleSignIn = () => signInWithToken(token.trim()).then(onSignIn);
  const [invalid] = /[^!-~]/u.exec(token.trim()) ?? []; // a header cannot carry it
  return h(
    View,
    { title: 'Sign in' },
    error && h(Notice, { tone: 'error' }, error.message),
    providerName() &&
      h(
        Form,
        { submitLabel: `Continue with ${providerName()}`, run: redirect, state: redirectState },
        'Use your account at the identity provider, or enter a token below.',
      ),
    h(
      Form,
      { submitLabel: 'Sign in', run: handleSignIn, isDisabled: Boolean(invalid), state: { isRunning: false, problem: null } },
      h(Field, {
        label: 'Token',
        type: 'password',
        required: true,
        autocomplete: 'current-password',
        hint: 'An administrator can create one with ottla token create. It is not stored after you leave this page.',
        error: invalid && `A token cannot contain the character “${invalid}”. Paste it without quotes or spaces.`,
        value: token,
        onInput: setToken,
      }),
    ),
  );
}

const root = document.getElementById('app');
keepFocus(root);
render(h(App), root);
