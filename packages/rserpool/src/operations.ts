// `rserpool/operations`: lists and drains servers, and makes credentials.
export * from '@rserpool/operations/operations';
