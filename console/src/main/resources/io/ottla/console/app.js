/** The console: which view the address means, and who is signed in. */

import { h, render, useEffect, useErrorBoundary, useState } from './preact.js';
import { Access } from './access.js';
import { isSignedIn, onRefused, signIn } from './api.js';
import { Cluster } from './cluster.js';
import { Group } from './group.js';
import { Groups } from './groups.js';
import { Overview } from './overview.js';
import { Queue, Queues } from './queues.js';
import { Reference } from './reference.js';
import { callerName, isReadOnly, learnRights, setReadOnly } from './rights.js';
import { link, refine, useRoute } from './route.js';
import { Topic } from './topic.js';
import { Topics } from './topics.js';
import { Check, Field, Form, Icon, Notice, View } from './ui.js';

const PLACES = [
  ['', 'Overview'],
  ['topics', 'Topics'],
  ['groups', 'Groups'],
  ['queues', 'Queues'],
  ['access', 'Access'],
  ['api', 'API'],
];

/** Returns the view of a path; a key makes views of different things forget each other's state. */
function viewOf([place = '', ...names]) {
  const key = [place, ...names.slice(0, 2)].join('/');
  switch (place) {
    case '':
      return h(Overview, { key });
    case 'cluster':
      return h(Cluster, { key, name: names[0] });
    case 'topics':
      return h(Topics, { key });
    case 'topic':
      return h(Topic, { key, cluster: names[0], name: names[1], tab: names[2] });
    case 'groups':
      return h(Groups, { key });
    case 'group':
      return h(Group, { key, cluster: names[0], name: names[1] });
    case 'queues':
      return h(Queues, { key });
    case 'queue':
      return h(Queue, { key, cluster: names[0], name: names[1] });
    case 'access':
      return h(Access, { key: place, tab: names[0] });
    case 'api':
      return h(Reference, { key, id: names[0] });
    default:
      return h(View, { key, title: 'Not found' }, h(Notice, { kind: 'error' }, 'There is no such page. The link may be cut off.'));
  }
}

function App() {
  const { path, query } = useRoute();
  const [refusal, setRefusal] = useState(null);
  /** Grows whenever the user's rights may have changed; the view then begins anew. Null until they are known. */
  const [era, setEra] = useState(null);
  const begin = async () => {
    await learnRights();
    setEra((last) => last + 1);
  };
  useEffect(() => {
    onRefused(setRefusal);
    begin();
  }, []);
  const enter = () => {
    setRefusal(null);
    begin();
  };
  const leave = () => {
    signIn('');
    begin();
  };
  const protect = (isOn) => {
    setReadOnly(isOn);
    setEra(era + 1);
  };
  return [
    h('a', { class: 'skip', href: '#view', onClick: skipToView }, 'Skip to the content'),
    h(
      'header',
      { class: 'top' },
      h('a', { class: 'logo', href: link([]) }, h(Icon, { name: 'logo' }), 'Ottla'),
      h(
        'nav',
        { 'aria-label': 'Places' },
        PLACES.map(([place, title]) => h('a', { key: place, href: link(place ? [place] : []), 'aria-current': isIn(path, place) ? 'page' : undefined }, h(Icon, { name: place || 'overview' }), title)),
      ),
      h(
        'div',
        { class: 'actions' },
        h(Check, { label: 'UTC', checked: query.utc === 'true', onInput: (checked) => refine({ utc: checked ? 'true' : '' }) }),
        h(Check, { label: 'Read-only', checked: isReadOnly(), onInput: protect }),
        isSignedIn() && !refusal && [h('strong', { key: 'name' }, callerName()), h('button', { key: 'leave', type: 'button', onClick: leave }, 'Sign out')],
      ),
    ),
    refusal && path[0] !== 'api' ? h(SignIn, { onEnter: enter }) : era !== null && h(Guarded, { key: `${era} ${viewOf(path).key}` }, viewOf(path)),
  ];
}

/** A view. If a script fails in it, the links to the other views still work. */
function Guarded({ children }) {
  const [fault] = useErrorBoundary((error) => reportError(error));
  return fault ? h(View, { title: 'This view has a fault' }, h(Notice, { kind: 'error' }, fault.message)) : children;
}

/** Returns whether a path belongs to a place: `topic` to `topics`, `cluster` to the overview. */
function isIn([first = ''], place) {
  return place === '' ? first === '' || first === 'cluster' : first === place || `${first}s` === place;
}

function skipToView(event) {
  event.preventDefault(); // the fragment is the address of the view
  document.getElementById('view').focus();
}

/** Asks for a token. It stays in this page's memory. */
function SignIn({ onEnter }) {
  const [token, setToken] = useState('');
  const enter = () => {
    signIn(token.trim());
    onEnter();
  };
  return h(
    View,
    { title: 'Sign in' },
    isSignedIn() && h(Notice, { kind: 'error' }, 'The server does not accept this token, or not any more.'),
    h(
      Form,
      { send: 'Sign in', run: enter, state: { isRunning: false, problem: null } },
      h(Field, { label: 'Token', type: 'password', required: true, autocomplete: 'current-password', hint: 'An administrator makes it with ottla token create. This page forgets it when you leave.', value: token, onInput: setToken }),
    ),
  );
}

render(h(App), document.getElementById('app'));
