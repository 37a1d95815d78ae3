// Table 1 of KiVS 2007 on real sockets. Unlike the rest of the simulator, this needs no package of others.
export { compare, tolerance, verdictsOf } from './comparison.ts';
export type { TableRow, Times } from './comparison.ts';
export { measure, MeasurementError } from './measure.ts';
export { Timetable } from './setup.ts';
