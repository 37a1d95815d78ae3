import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Player } from './player.ts';

const shortestRailMs = 60_000;

interface PlayerProperties {
  readonly player: Player;
  readonly onChange: () => void;
}

function PlayerControls({ player, onChange }: PlayerProperties): JSX.Element {
  const [copied, setCopied] = useState(false);
  const copy = (): void => {
    history.replaceState(null, '', player.hash);
    // Browsers may refuse the clipboard; the address has the link too.
    if (!('clipboard' in navigator)) return;
    void navigator.clipboard.writeText(location.href).then(
      () => setCopied(true),
      () => undefined,
    );
  };
  return (
    <div class="buttons">
      <button
        type="button"
        onClick={() => {
          player.isPlaying = !player.isPlaying;
          onChange();
        }}
      >
        {player.isPlaying ? 'Pause' : 'Play'} <kbd>space</kbd>
      </button>
      <label>
        speed{' '}
        <select
          value={String(player.speed)}
          onChange={({ currentTarget }) => {
            player.speed = Number(currentTarget.value);
            onChange();
          }}
        >
          <option value="0.1">1/10</option>
          <option value="0.5">1/2</option>
          <option value="1">1</option>
          <option value="3">3</option>
        </select>
      </label>
      <button type="button" onClick={copy}>
        {copied ? 'Link copied' : 'Link to this moment'}
      </button>
    </div>
  );
}

/** A slider into the past, with a mark for everything that a visitor did. */
export function TimeRail({ player, onChange }: PlayerProperties): JSX.Element {
  const { timeMs } = player;
  const endMs = Math.max(shortestRailMs, Math.ceil(timeMs / shortestRailMs) * shortestRailMs);
  return (
    <section class="panel rail" aria-label="Time">
      <PlayerControls player={player} onChange={onChange} />
      <output>{(player.world.nowMs / 1_000).toFixed(1)} s</output>
      <div class="slider">
        <input
          type="range"
          aria-label="Time in seconds"
          min={0}
          max={endMs / 1_000}
          step={0.1}
          value={timeMs / 1_000}
          onInput={({ currentTarget }) => {
            player.goTo(Math.round(currentTarget.valueAsNumber * 1_000));
            onChange();
          }}
        />
        {player.actions.map(({ atMs, who, verb }) => (
          <i
            key={`${atMs} ${who}`}
            class={verb === 'start' || verb === 'wake' ? 'good' : 'bad'}
            style={{ left: `${(100 * atMs) / endMs}%` }}
          />
        ))}
      </div>
    </section>
  );
}
