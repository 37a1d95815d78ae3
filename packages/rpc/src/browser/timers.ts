export type Timer = ReturnType<typeof setTimeout>;

/** `setTimeout` fires at once if its delay exceeds 24 days. */
const maxDelayMs = 2e9;

export function startTimer(onTime: () => void, delayMs: number): Timer {
  return setTimeout(onTime, Math.min(delayMs, maxDelayMs));
}

/** Resolves early if the signal fires meanwhile. */
export function sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const wake = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', wake);
      resolve();
    };
    const timer = startTimer(wake, delayMs);
    signal?.addEventListener('abort', wake);
  });
}
