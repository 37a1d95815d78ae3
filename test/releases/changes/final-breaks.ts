/**
 * Right programs of 0.1.0 that get other results even with the switch. Later releases have done the same with
 * the switch, so their programs may rely on it. The list is closed, and cannot excuse a new break: each of these
 * must print what 0.3.0 prints with the switch.
 */
export const finalBreaks: readonly string[] = [];
