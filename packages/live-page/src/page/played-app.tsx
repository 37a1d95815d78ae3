import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Moment } from '../scene/action.ts';
import { App } from './app.tsx';
import type { Mode } from './modes.ts';
import { type PlayedWorld, Player } from './player.ts';

interface PlayedAppProperties {
  readonly mode: Mode;
  readonly begin: (moment: Moment) => PlayedWorld;
}

/** Plays the world that the page's address names, and begins again when a link is pasted into the same tab. */
export function PlayedApp({ mode, begin }: PlayedAppProperties): JSX.Element {
  const [player, setPlayer] = useState(() => new Player(location.hash, begin));
  useEffect(() => {
    const openLink = (): void => setPlayer(new Player(location.hash, begin));
    const listening = new AbortController();
    const { signal } = listening;
    addEventListener('hashchange', openLink, { signal });
    // The link that the address already has changes no hash.
    const onNavigate = ({ destination }: NavigateEvent): void => {
      if (destination.sameDocument && destination.url === location.href) openLink();
    };
    if ('navigation' in window) navigation.addEventListener('navigate', onNavigate, { signal });
    return () => listening.abort();
  }, [begin]);
  return <App source={player} mode={mode} />;
}
