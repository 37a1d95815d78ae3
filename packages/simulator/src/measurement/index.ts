// Table 1 of KiVS 2007 on real sockets.
export { compare, tolerance, verdictsOf } from './comparison.ts';
export type { TableRow, Times } from './comparison.ts';
export { measure, MeasurementError } from './measure.ts';
export { Timetable } from './setup.ts';
