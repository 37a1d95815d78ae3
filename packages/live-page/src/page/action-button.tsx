import type { JSX } from 'preact';

interface ActionButtonProperties {
  readonly label: string;
  readonly shortcut: string;
  /** A button that can do nothing now keeps its place and the focus. */
  readonly isPossible?: boolean;
  readonly onPress: () => void;
}

/** Does something to the pool. A double click counts once: its second click would hit the next server, or the button that has replaced this one. */
export function ActionButton({
  label,
  shortcut,
  isPossible = true,
  onPress,
}: ActionButtonProperties): JSX.Element {
  return (
    <button
      type="button"
      aria-disabled={!isPossible}
      onClick={({ detail: clickCount }) => {
        if (isPossible && clickCount !== 2) onPress();
      }}
    >
      {label} <kbd>{shortcut}</kbd>
    </button>
  );
}
