import type { JSX, RefObject } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { ComponentView, PoolView } from '../view.ts';
import { activityText, ageText, counted, nouns, titleNoun, titleOf } from '../wording.ts';
import { colourOf } from './colours.ts';
import { roles } from './legend.tsx';
import { Lines, Marks } from './lines.tsx';
import { hasWrappedRow } from './places.ts';
import type { Traffic } from './source.ts';

interface MapProperties {
  /** Gets the map, so that keys can find their way on it. */
  readonly map: RefObject<HTMLDivElement | null>;
  readonly view: PoolView;
  readonly selected: string | undefined;
  readonly onSelect: (name: string) => void;
  /** Its messages move on the map. */
  readonly traffic: Traffic | undefined;
}

/** With more components of a kind, they are small cells, and the map has lines only for the selected one. */
const mostBoxes = 12;

/** Three rows that explain the architecture: registrars know, elements work, users ask. */
export function PoolMap({ map, view, selected, onSelect, traffic }: MapProperties): JSX.Element {
  const [filter, setFilter] = useState('');
  const rows = roles.map((role) => ({
    ...role,
    row: view.components.filter(({ kind }) => kind === role.kind),
  }));
  const isCrowded = rows.some(({ row }) => row.length > mostBoxes);
  // Lines to the second line of a row would pass behind other boxes, and seem to end there. So only the selected box has lines, which take a detour.
  const [isWrapped, setWrapped] = useState(false);
  useLayoutEffect(() => setWrapped(!isCrowded && map.current !== null && hasWrappedRow(map.current)));
  const hasFewLines = isCrowded || isWrapped;
  return (
    <>
      {isCrowded && <Filter value={filter} onChange={setFilter} />}
      <div class={`map${isCrowded ? ' crowded' : ''}`} ref={map}>
        <Lines
          map={map}
          components={view.components}
          only={hasFewLines ? selected : undefined}
          areCells={rows.some(({ kind, row }) => kind === 'element' && row.length > mostBoxes)}
        />
        {traffic !== undefined && <Marks map={map} log={traffic} />}
        {rows.map(({ kind, label, task, ifEmpty, row }) => (
          <div key={kind} class="tier">
            <p class="role">
              <strong>{label}</strong> <span>{task}</span>
            </p>
            <div class="row">
              {row.length === 0 && view.components.length > 0 && (
                <p>
                  {kind === 'element' && view.oldList !== undefined ? 'The servers are not known.' : ifEmpty}
                </p>
              )}
              {groupsOf(row).map((members) => (
                <Group
                  key={groupOf(members[0])}
                  members={members}
                  areCells={row.length > mostBoxes}
                  filter={row.length > mostBoxes ? filter.toLowerCase() : ''}
                  selected={selected}
                  onSelect={onSelect}
                />
              ))}
            </div>
          </div>
        ))}
      </div>
    </>
  );
}

/** Its machine in the demo, and its pool in a network. Registrars and users have no pool, and stay together. */
function groupOf(component: ComponentView | undefined): string | undefined {
  return component?.machine ?? component?.pool;
}

function groupsOf(row: readonly ComponentView[]): (readonly ComponentView[])[] {
  const groups = new Map<string | undefined, ComponentView[]>();
  for (const component of row) {
    const members = groups.get(groupOf(component));
    if (members === undefined) groups.set(groupOf(component), [component]);
    else members.push(component);
  }
  return [...groups.values()];
}

interface FilterProperties {
  readonly value: string;
  readonly onChange: (value: string) => void;
}

function Filter({ value, onChange }: FilterProperties): JSX.Element {
  return (
    <label class="filter">
      Show{' '}
      <input
        type="search"
        placeholder="name, pool, R1, sick …"
        value={value}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
      />{' '}
      <kbd>/</kbd>
    </label>
  );
}

interface GroupProperties extends Pick<MapProperties, 'selected' | 'onSelect'> {
  readonly members: readonly ComponentView[];
  readonly areCells: boolean;
  readonly filter: string;
}

function Group({ members, areCells, filter, selected, onSelect }: GroupProperties): JSX.Element {
  const shown = filter === '' ? members : members.filter((member) => textOf(member).includes(filter));
  const failed = members.filter(({ state }) => state !== 'works').length;
  const [first] = members;
  const name = groupOf(first);
  const isMachine = first?.machine !== undefined;
  return (
    <div
      class={`group${areCells ? ' cells' : ''}${isMachine ? ' machine' : ''}`}
      style={{ '--members': members.length }}
    >
      {(areCells || name !== undefined) && (
        <h2>
          {name}{' '}
          {!isMachine && (
            <span>
              {counted(members.length, nouns[first?.kind ?? 'element'])}
              {failed > 0 && `, ${failed} off or hanging`}
              {idleText(members)}
              {oldText(members)}
              {first?.policy !== undefined && `, policy ${first.policy}`}
            </span>
          )}
        </h2>
      )}
      {shown.map((component) => (
        <Component
          key={component.name}
          component={component}
          isCell={areCells}
          isOwned={component.home !== undefined && component.home === selected}
          isSelected={component.name === selected}
          onSelect={onSelect}
        />
      ))}
    </div>
  );
}

/** `, 2 sick, 1 drained` */
function idleText(members: readonly ComponentView[]): string {
  const states = members.flatMap(
    ({ server }) => (server?.state === 'serving' ? server.trouble : server?.stateText) ?? [],
  );
  return [...new Set(states)]
    .map((state) => `, ${states.filter((each) => each === state).length} ${state}`)
    .join('');
}

/** `, 3 not confirmed for 15 s`, since a cell has no room for its age. */
function oldText(members: readonly ComponentView[]): string {
  const ages = members.flatMap(({ ageMs }) => ageMs ?? []);
  return ages.length === 0 ? '' : `, ${ages.length} not confirmed for ${ageText(Math.max(...ages))}`;
}

function textOf(component: ComponentView): string {
  const { name, activity, pool, machine, server } = component;
  return [
    name,
    titleOf(component),
    activityText(activity),
    pool,
    machine,
    server?.host,
    server?.version,
    server?.labels,
    server?.state,
    server?.reason,
    server?.trouble,
  ]
    .join(' ')
    .toLowerCase();
}

interface ComponentProperties {
  readonly component: ComponentView;
  readonly isCell: boolean;
  /** By the selected registrar. */
  readonly isOwned: boolean;
  readonly isSelected: boolean;
  readonly onSelect: (name: string) => void;
}

function Component({ component, isCell, isOwned, isSelected, onSelect }: ComponentProperties): JSX.Element {
  const { name, kind, activity, state, load, server, ageMs } = component;
  // Colours tell the painters of a picture apart. In a real network they would look like states.
  const isColoured = kind === 'element' && !isCell && server === undefined;
  const look = server === undefined ? state : `server ${server.state}${server.trouble ? ' troubled' : ''}`;
  return (
    <button
      type="button"
      name={name}
      class={`component ${look}${isOwned ? ' owned' : ''}${ageMs === undefined ? '' : ' old'}`}
      title={
        isCell && server !== undefined && server.state !== 'serving'
          ? `${server.stateText}: ${server.reason}`
          : undefined
      }
      aria-pressed={isSelected}
      tabIndex={isSelected ? 0 : -1}
      onClick={() => onSelect(name)}
      style={isColoured ? { '--colour': colourOf(name) } : {}}
    >
      {isCell ? name : <Title component={component} />}
      {!isCell && server !== undefined && <span>{`${server.host} ${server.version}`}</span>}
      {!isCell && <span class="detail">{activityText(activity)}</span>}
      {!isCell && ageMs !== undefined && <span class="reason">as of {ageText(ageMs)} ago</span>}
      {!isCell && server !== undefined && <ServerFacts server={server} />}
      {load !== undefined && <i style={{ transform: `scaleX(${load.toFixed(2)})` }} />}
    </button>
  );
}

/** A phone has room only for the `A` of `Server A`. */
function Title({ component }: { readonly component: ComponentView }): JSX.Element {
  const noun = titleNoun(component);
  if (noun === undefined) return <strong>{titleOf(component)}</strong>;
  return (
    <strong>
      <b class="noun">{noun} </b>
      {component.name}
    </strong>
  );
}

function ServerFacts({ server }: { readonly server: NonNullable<ComponentView['server']> }): JSX.Element {
  const { state, reason, certificateExpiry, labels, errors, latency, trouble } = server;
  return (
    <>
      {errors && (
        <span
          class={trouble && 'reason'}
        >{`${trouble ? `${trouble}: ` : ''}${errors} errors${latency && `, ${latency}`}`}</span>
      )}
      {reason !== '' && <span class="reason">{reason}</span>}
      {certificateExpiry !== '' && state !== 'expired' && (
        <span class="reason">certificate until {certificateExpiry}</span>
      )}
      <span>{labels}</span>
    </>
  );
}
