// The buttons that cause faults, the site's log, and a stand-in for your sign-in page.
import { useEffect, useState } from 'react';
import type { ReactNode } from 'react';
import type { LogEntry } from './site.ts';

export function SignIn(): ReactNode {
  return (
    <main>
      <p className="welcome">
        That user is unknown. Sign in as <a href="?user=ada">Ada</a> or as{' '}
        <a href="?user=manager">a manager</a>.
      </p>
    </main>
  );
}

export function Panel(): ReactNode {
  const [log, setLog] = useState<LogEntry[]>([]);
  const [isReplacing, setReplacing] = useState(false);
  // The panel polls, because a browser has only six connections to a site for all its tabs.
  useEffect(() => {
    const load = async () => setLog((await (await fetch('/demo/log')).json()) as LogEntry[]);
    const timer = setInterval(() => void load().catch(() => undefined), 250);
    return () => clearInterval(timer);
  }, []);

  function cause(fault: 'kill' | 'deploy') {
    setReplacing(true);
    void fetch(`/demo/${fault}`, { method: 'POST' }).finally(() => setReplacing(false));
  }

  return (
    <aside>
      <h2>Interrupt it</h2>
      <p>
        <span>
          PostgreSQL has the conversation and each finished step, so only the interrupted step runs
          again.{' '}
        </span>
        Open another tab as{' '}
        <a href="?user=ada" target="_blank">
          the customer
        </a>{' '}
        or as{' '}
        <a href="?user=manager" target="_blank">
          the manager
        </a>
        .
      </p>
      <div className="faults">
        <button className="fault" disabled={isReplacing} onClick={() => cause('kill')}>
          Kill servers
        </button>
        <button disabled={isReplacing} onClick={() => cause('deploy')}>
          Deploy
        </button>
        <button onClick={() => location.reload()}>Reload</button>
      </div>
      <div className="scroller">
        <ol>
          {log.map(({ time, kind, text }, index) => (
            <li key={index} className={kind}>
              <time>{time}</time>
              {text}
            </li>
          ))}
        </ol>
      </div>
    </aside>
  );
}
