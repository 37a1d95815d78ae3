/** Counters since the start of a registrar; they only grow. */
export class RegistrarStatistics {
  registrations = 0;
  reregistrations = 0;
  deregistrations = 0;
  resolutions = 0;
  dynamicUpdates = 0;
  failureReports = 0;
  /** Failure reports above the rate limit or about unknown elements. */
  failureReportsIgnored = 0;
  keepAlivesSent = 0;
  keepAlivesAcknowledged = 0;
  /** Acknowledgements that match no keep-alive on their association. */
  keepAlivesUnexpected = 0;
  elementsRemoved = 0;
  updatesSent = 0;
  updatesReceived = 0;
  /** Updates about elements that their sender does not own. */
  updatesIgnored = 0;
  /** Elements in updates or tables that the handlespace refused because of a limit or an invalid value. */
  elementsRefused = 0;
  synchronisations = 0;
  takeoversStarted = 0;
  /** Takeovers that this registrar has won. */
  takeovers = 0;
  elementsTakenOver = 0;
  peersUp = 0;
  peersDown = 0;
  /** Messages that a registrar does not expect: for clients, without a request, or wrongly sent by multicast. */
  unexpectedMessages = 0;
  /** ENRP messages whose identifiers do not match their association or receiver. */
  identifiersRefused = 0;
  errorsReceived = 0;
  /** Associations refused because of a limit. */
  channelsRefused = 0;
  /** Requests and associations that the access rules denied. */
  accessDenials = 0;
  /** Associations refused because they came from another operation scope, or from a server or registrar without one. */
  scopeConflicts = 0;
  /** Refused requests by the code of their first error cause. */
  readonly rejections = new Map<number, number>();

  countRejection(causeCode: number): void {
    this.rejections.set(causeCode, (this.rejections.get(causeCode) ?? 0) + 1);
  }
}
