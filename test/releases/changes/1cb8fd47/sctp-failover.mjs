// The primary path fails while data is sent.
import { twoPaths } from './shared/sctp.mjs';

for (const parameters of [{}, { quickFailover: true }, { quickFailover: false }]) {
  const { host, cut, association } = twoPaths(['10.0.1.1', '10.0.2.1'], { parameters });
  cut.add('10.0.1.2');
  let seconds = 0;
  for (; association.status().paths[0].state === 'active'; seconds++) {
    association.send({ data: new Uint8Array(1), streamId: 0, payloadProtocolId: 0 });
    host.runFor(1_000);
  }
  console.log(parameters, `inactive after ${seconds} s`);
}
