// The account page. Commands go to the backend, and events come directly from Ottla. Each tab has its own session.
const DAY_MS = 86_400_000;
const RECONNECT_MS = 1000;

const element = (id) => document.getElementById(id);
const append = (parent, tag, textContent) => parent.appendChild(Object.assign(document.createElement(tag), { textContent }));
const fieldsOf = (form) => Object.fromEntries(new FormData(form));

async function api(method, path, body) {
  const headers = { 'Content-Type': 'application/json', Authorization: `Bearer ${sessionStorage.session}` };
  const response = await fetch(`/api${path}`, { method, headers, body: JSON.stringify(body) });
  if (response.status === 401) signOut();
  const result = await response.json();
  if (!response.ok) throw new Error(result.error);
  return result;
}

/** Shows the customer's events. The browser resumes a lost connection itself, but an expired token requires a new EventSource. */
async function subscribe(lastEventId = '') {
  const retry = () => setTimeout(subscribe, RECONNECT_MS, lastEventId);
  const live = await api('GET', '/live').catch(() => undefined);
  if (!live) return retry();

  const events = new EventSource(`${live.url}?${new URLSearchParams({ topic: 'activity', access_token: live.token, lastEventId })}`);
  events.onmessage = (message) => {
    lastEventId = message.lastEventId;
    append(element('activity'), 'li', describe(JSON.parse(message.data).value));
  };
  events.onerror = () => {
    if (events.readyState === EventSource.CLOSED) retry();
  };
}

function describe({ type, cents }) {
  if (type === 'payment.booked') return `Payment of ${(cents / 100).toFixed(2)} booked`;
  return { 'trial.started': 'Trial started', 'reminder.sent': 'Reminder sent' }[type] ?? type;
}

function render() {
  const signedIn = 'session' in sessionStorage;
  element('sign-up').hidden = signedIn;
  element('account').hidden = !signedIn;
  if (signedIn) subscribe();
}

function signOut() {
  sessionStorage.clear();
  location.reload();
}

/** Returns an event listener that runs the action, and shows the message that it returns or its error. */
function withStatus(action) {
  return async (event) => {
    event.preventDefault();
    element('status').textContent = await action(event.target).catch((error) => error.message);
  };
}

async function moveReminder(delayMs) {
  await api('PUT', '/reminder', { delayMs });
  return `The reminder is due at ${new Date(Date.now() + delayMs).toLocaleString()}.`;
}

async function showAttempts() {
  const attempts = await api('GET', '/webhook/attempts');
  element('attempts').replaceChildren();
  for (const { at, status, error, duration_ms, partition, offset } of attempts) {
    const item = append(element('attempts'), 'li', `${new Date(at).toLocaleTimeString()}: ${status || error} after ${duration_ms} ms`);
    append(item, 'button', 'Resend').onclick = withStatus(async () => {
      await api('POST', '/webhook/resend', { partition, offset });
      return 'The event will be sent again.';
    });
  }
  return `Recent deliveries: ${attempts.length}`;
}

element('sign-up').onsubmit = withStatus(async (form) => {
  sessionStorage.session = (await api('POST', '/customers', fieldsOf(form))).session;
  render();
  return 'Welcome. Unless you pay first, you will get a reminder in 14 days.';
});
element('webhook').onsubmit = withStatus(async (form) => `Your signing secret: ${(await api('PUT', '/webhook', fieldsOf(form))).secret}`);
element('pay').onclick = withStatus(() => api('POST', '/checkout').then(() => 'Thank you.'));
element('remind-now').onclick = withStatus(() => moveReminder(0));
element('remind-tomorrow').onclick = withStatus(() => moveReminder(DAY_MS));
element('show-attempts').onclick = withStatus(showAttempts);
element('erase').onclick = withStatus(() => api('DELETE', '/customer').then(signOut));
render();
