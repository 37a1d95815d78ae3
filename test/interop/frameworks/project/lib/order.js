export class Order {
  apples = 0;

  add({ apples }) {
    return (this.apples += apples);
  }
}
