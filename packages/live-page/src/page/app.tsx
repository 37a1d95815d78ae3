import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Deed, PoolView, Total } from '../view.ts';
import { totalLabel, totalValue } from '../wording.ts';
import { About } from './about.tsx';
import { ActionButton } from './action-button.tsx';
import type { Freshness } from './freshness.ts';
import { Legend } from './legend.tsx';
import { PoolMap } from './map.tsx';
import type { Mode } from './modes.ts';
import { buttonsFor, Messages, Notes, SelectedControls } from './panels.tsx';
import { Pictures } from './pictures.tsx';
import { neighbour } from './places.ts';
import { TimeRail } from './player-controls.tsx';
import { Player } from './player.ts';
import type { Source } from './source.ts';
import { stories } from './stories.ts';

/** The page: the same for each source. Only a player has a list of messages, and a time to go back to. */
export function App({ source, mode }: { readonly source: Source; readonly mode: Mode }): JSX.Element {
  const [, setRedraws] = useState(0);
  const [chosen, setChosen] = useState('');
  const map = useRef<HTMLDivElement>(null);
  const redraw = (): void => setRedraws((count) => count + 1);
  const doDeeds = (deeds: readonly Deed[]): void => {
    if (deeds.length === 0) return;
    keepFocus();
    source.act(deeds);
    redraw();
  };
  const player = source instanceof Player ? source : undefined;
  const { freshness, pictures, view } = source;
  const selected = selectedOf(view, chosen);
  const layout = player !== undefined ? 'playing' : pictures === undefined ? 'watching' : 'painting';
  const lastAction = view.verbs && (source.lastAction ?? 'none yet.');

  useEffect(() => source.follow(redraw), [source]);
  useEffect(() => {
    // Lines follow the components when the browser moves them.
    const observer = new ResizeObserver(redraw);
    if (map.current !== null) observer.observe(map.current);
    return () => observer.disconnect();
  }, []);
  useEffect(() => {
    if (player !== undefined) addEventListener('click', releaseFocus);
    return () => removeEventListener('click', releaseFocus);
  }, [player]);
  useKeys(({ key, target, repeat }) => {
    if (map.current !== null && moveFocus(map.current, selected?.name ?? '', key)) return true;
    if (key === ' ' && player !== undefined) {
      // It presses other buttons.
      if (target instanceof HTMLButtonElement && target.name === '') return false;
      if (!repeat) player.isPlaying = !player.isPlaying;
      redraw();
      return true;
    }
    if (repeat) return false; // a key that is held would kill one server after the other
    const story = stories[Number(key) - 1];
    const button = buttonsFor(selected).find((other) => other.key === key);
    if (story !== undefined) doDeeds(story.deeds(view));
    if (button !== undefined && selected !== undefined) doDeeds([{ verb: button.verb, who: selected.name }]);
    return story !== undefined || button !== undefined;
  });

  return (
    <>
      <Header mode={mode} freshness={freshness} view={view} />
      <main class={`${layout}${freshness.isOld ? ' old' : ''}`}>
        <section class="panel stage" aria-label="The pool">
          <Stories view={view} onDeeds={doDeeds} />
          <PoolMap
            map={map}
            view={view}
            selected={selected?.name}
            onSelect={setChosen}
            traffic={source.traffic}
          />
          {selected !== undefined && <SelectedControls selected={selected} onDeeds={doDeeds} />}
          <Legend view={view} hasTraffic={source.traffic !== undefined} />
        </section>
        {pictures !== undefined && <Pictures pictures={pictures} />}
        {player !== undefined && <TimeRail player={player} onChange={redraw} />}
        <Notes
          notes={view.notes}
          beganAtMs={source.beganAtMs}
          lastAction={lastAction}
          explainsPauses={pictures !== undefined}
        />
        {player !== undefined && <Messages world={player.world} />}
      </main>
    </>
  );
}

/** The arrow keys select a neighbour, and `/` leads to the filter. @returns whether the key does either */
function moveFocus(map: HTMLElement, selectedName: string, key: string): boolean {
  if (key.startsWith('Arrow')) {
    const next = neighbour(map, selectedName, key);
    next?.focus();
    next?.click();
    return true;
  }
  const filter = key === '/' ? document.querySelector<HTMLElement>('.filter input') : null;
  filter?.focus();
  return filter !== null;
}

/** The buttons of the selected component change with its state, and one that goes would take the focus along. So its box gets the focus. */
function keepFocus(): void {
  if (document.activeElement?.closest('.selected'))
    document.querySelector<HTMLElement>('.component[aria-pressed=true]')?.focus({ preventScroll: true });
}

/** A button that the mouse has clicked gives up the focus, so that Space pauses instead of pressing it again. */
function releaseFocus({ detail: clickCount, target }: MouseEvent): void {
  if (clickCount > 0 && target instanceof Element)
    target.closest<HTMLElement>('button:not(.component), summary')?.blur();
}

/** What the visitor has chosen, while it is there. */
function selectedOf({ components }: PoolView, chosen: string): PoolView['components'][number] | undefined {
  return components.find(({ name }) => name === chosen) ?? components.find(({ kind }) => kind === 'element');
}

interface StoriesProperties {
  readonly view: PoolView;
  readonly onDeeds: (deeds: readonly Deed[]) => void;
}

/** Nothing can be done in a network, which the page only watches. */
function Stories({ view, onDeeds }: StoriesProperties): JSX.Element | null {
  if (view.verbs === undefined) return null;
  return (
    <div class="buttons stories">
      {stories.map(({ title, deeds }, index) => (
        <ActionButton
          key={title}
          label={title}
          shortcut={String(index + 1)}
          isPossible={deeds(view).length > 0}
          onPress={() => onDeeds(deeds(view))}
        />
      ))}
    </div>
  );
}

interface HeaderProperties {
  readonly mode: Mode;
  readonly freshness: Freshness;
  readonly view: PoolView;
}

function Header({ mode, freshness, view }: HeaderProperties): JSX.Element {
  return (
    <header>
      <h1>{mode.title}</h1>
      <Totals view={view} isOld={freshness.isOld} />
      <div class="introduction">
        <strong role="status">{freshness.notice}</strong>
        <p>{mode.introduction}</p>
      </div>
      <About />
    </header>
  );
}

function Totals({ view, isOld }: { readonly view: PoolView; readonly isOld: boolean }): JSX.Element {
  // Without a registrar, only the registrars themselves and the clients' own reports are known.
  const isKnown = ({ of }: Total): boolean =>
    view.oldList === undefined || of === 'registrars' || of === 'clients';
  return (
    <dl class="totals">
      {view.totals.map((total) => (
        <div key={total.of} class={isOld || !isKnown(total) ? 'old' : ''}>
          <dt>{totalLabel(total)}</dt>
          <dd>{totalValue(total)}</dd>
        </div>
      ))}
    </dl>
  );
}

/** @param onPressed returns whether the key means something here */
function useKeys(onPressed: (event: KeyboardEvent) => boolean): void {
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      if (event.target instanceof Element && isKeyOf(event.target, event.key)) return;
      if (onPressed(event)) event.preventDefault();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  });
}

/** Whether what has the focus needs this key itself: to write, to change its value, or to scroll. */
function isKeyOf(target: Element, key: string): boolean {
  if (target.matches('[type=search]')) return key !== 'ArrowDown'; // which leads to what it found
  if (target.matches('[type=range]')) return key.startsWith('Arrow');
  if (target.matches('summary')) return key === ' ';
  const isMoving = key === ' ' || key.startsWith('Arrow');
  return target.matches('select') || (isMoving && target.closest('input, ol, pre') !== null);
}
