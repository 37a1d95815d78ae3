// A custom policy for the simulator, registrars, servers and clients: it selects the server at which a new request would be done first.

const delayOf = ({ policy: { data } }) => new DataView(data.buffer, data.byteOffset).getFloat64(0);

export default {
  name: 'shortest-delay',
  type: 0x80000002, // private use (RFC 5356 section 7.1)

  // At each server, whenever a session begins or ends.
  report({ sessions, capacity }) {
    const data = new Uint8Array(8);
    new DataView(data.buffer).setFloat64(0, (sessions + 1) / capacity);
    return data;
  },

  // At registrars and clients.
  accepts: (policy) => policy.data.length === 8,
  createOrder() {
    const members = new Set();
    return {
      add: (member) => members.add(member),
      update() {},
      remove: (member) => members.delete(member),
      select(items) {
        const selected = [...members].sort((a, b) => delayOf(a) - delayOf(b)).slice(0, items);
        // Equal servers take turns.
        if (members.delete(selected[0])) members.add(selected[0]);
        return selected;
      },
    };
  },
};
