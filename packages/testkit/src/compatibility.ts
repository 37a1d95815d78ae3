/** @deprecated The first release had the virtual world here. Import it from `@rserpool/world`. */
export * from '@rserpool/world';
