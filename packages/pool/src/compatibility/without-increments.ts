import type { Host, PolicyDefinition, PolicyMember, PolicyOrder } from '@rserpool/core';

/** A custom policy as registrars of 0.2 ran it: its `select` gets no `increments`. */
export function withoutIncrements(policy: PolicyDefinition): PolicyDefinition {
  return {
    name: policy.name,
    type: policy.type,
    accepts: (values) => policy.accepts(values),
    createOrder<M extends PolicyMember>(host: Host): PolicyOrder<M> {
      const order = policy.createOrder<M>(host);
      // The policy's guard refuses a promise, and must see it to catch its rejection.
      if (order instanceof Promise) return order;
      return {
        add: (member) => order.add(member),
        update: (member) => order.update(member),
        remove: (member) => order.remove(member),
        select: (items) => order.select(items, undefined),
      };
    },
  };
}
