// Browser APIs that the application calls through JavaScript interop.
globalThis.barnabas = {
  language: () => localStorage.getItem('language') ?? navigator.language,
  speak: language => {
    localStorage.setItem('language', language);
    document.cookie = `language=${language}; path=/; max-age=31536000; samesite=strict`;
  },
  // Removes the prerendered page, and copies any text typed into its search box to the application.
  ready: () => {
    const first = document.getElementById('first');
    const typed = first?.querySelector('input');
    const isBusy = typed && (typed === document.activeElement || typed.value !== typed.defaultValue);
    first?.remove();
    const field = isBusy && document.querySelector('#app input[type=text]');
    if (!field) return;
    field.focus();
    field.value = typed.value;
    field.dispatchEvent(new Event('input', { bubbles: true }));
  },
  keep: query => history.replaceState(history.state, '', location.pathname + query),
  tab: () => new URLSearchParams(location.search).get('tab'),
  keepTab: name => {
    const query = new URLSearchParams(location.search);
    if (name) query.set('tab', name);
    else query.delete('tab');
    barnabas.keep(query.size ? `?${query}` : '');
  },
  isDark: () => localStorage.getItem('theme') === 'dark' || (!localStorage.getItem('theme') && matchMedia('(prefers-color-scheme: dark)').matches),
  setDark: isDark => {
    localStorage.setItem('theme', isDark ? 'dark' : 'light');
    document.documentElement.dataset.theme = isDark ? 'dark' : 'light';
  },
  save: address => Object.assign(document.createElement('a'), { href: address, download: '' }).click(),
  copy: async text => {
    if (navigator.clipboard) return navigator.clipboard.writeText(text);
    // Over plain HTTP, browsers offer the Clipboard API only on localhost.
    const write = event => {
      event.clipboardData.setData('text/plain', text);
      event.preventDefault();
    };
    document.addEventListener('copy', write);
    const isCopied = document.execCommand('copy');
    document.removeEventListener('copy', write);
    if (!isCopied) throw new Error('The browser denied access to the clipboard.');
  },
};
document.addEventListener('click', event => {
  const { language, shade } = event.target.closest('#first button')?.dataset ?? {};
  if (language) barnabas.speak(language);
  if (shade !== undefined) barnabas.setDark(!barnabas.isDark());
  if (language || shade !== undefined) location.reload();
});
// The phone menu and the cluster switcher close at any click outside their buttons, and with Escape.
const closeMenus = target => {
  for (const menu of document.querySelectorAll('button.menu')) menu.ariaExpanded = String(menu.contains(target) && menu.ariaExpanded !== 'true');
  for (const switcher of document.querySelectorAll('.switcher')) switcher.open &&= switcher.firstElementChild.contains(target);
};
document.addEventListener('click', event => closeMenus(event.target));
document.addEventListener('keydown', event => event.key === 'Escape' && closeMenus(null));
// A request can complete between the clicks of a double click. The second click would repeat it, or hit the button that took its place.
document.addEventListener('click', event => {
  if (event.detail < 2 || !event.target.closest(':is(.mud-dialog-actions, form, .connector) button')) return;
  event.preventDefault();
  event.stopImmediatePropagation();
}, { capture: true });
document.documentElement.lang = barnabas.language().startsWith('ko') ? 'ko' : 'en';
document.documentElement.dataset.theme = barnabas.isDark() ? 'dark' : 'light';
