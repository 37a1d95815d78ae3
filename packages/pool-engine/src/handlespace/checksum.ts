/**
 * Sum of the 16-bit words of a byte string with one character per byte. An odd length is padded with a zero byte. RFC
 * 5353 section 3.6.2 pads to 32 bits, which does not change the sum.
 */
export function wordSum(bytes: string): number {
  let sum = 0;
  for (let index = 0; index < bytes.length; index++)
    sum += bytes.charCodeAt(index) << (index % 2 === 0 ? 8 : 0);
  return sum;
}

/**
 * The Internet checksum (RFC 1071) of data whose 16-bit words add up to `sum`, a whole number of any size. Folding the
 * carries is the same as the remainder by 0xffff, except that only a sum of 0 folds to 0.
 */
export function internetChecksum(sum: number): number {
  const folded = sum === 0 ? 0 : ((sum - 1) % 0xffff) + 1;
  return 0xffff - folded;
}
