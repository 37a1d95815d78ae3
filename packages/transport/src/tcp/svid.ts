// Leaf validation of SPIFFE certificates. It reads the DER itself: Node does not expose the key usage bits, and its `ca` is false for a
// certificate that has the CA flag without keyCertSign.

/** One DER element (X.690 section 8.1). */
interface DerElement {
  readonly tag: number;
  readonly content: Buffer;
}

const tags = { boolean: 0x01, uri: 0x86, extensions: 0xa3 };
/** Object identifiers of RFC 5280 section 4.2.1, encoded, in hexadecimal. */
const extensionIds = { keyUsage: '551d0f', subjectAltName: '551d11', basicConstraints: '551d13' };
/** keyCertSign and cRLSign, in the first byte of the key usage bits. */
const signingUsages = 0b0000_0110;
/** SPIFFE-ID sections 2.1 and 2.2. A leaf needs a path, and no segment may be `.` or `..`. */
const leafId = /^spiffe:\/\/[a-z\d._-]+(?:\/(?!\.\.?(?:\/|$))[\w.-]+)+$/;

/**
 * Applies X509-SVID section 5.2 to a certificate whose chain OpenSSL has verified.
 * @returns why the certificate is not a valid leaf SVID; undefined if it is one
 */
export function svidProblemOf(der: Buffer): string | undefined {
  try {
    return leafProblem(extensionsOf(der));
  } catch {
    return 'it is not encoded in DER';
  }
}

function leafProblem(extensions: ReadonlyMap<string, Buffer>): string | undefined {
  const contentOf = (id: string): Buffer | undefined => elementsOf(extensions.get(id))[0]?.content;

  const [caFlag] = elementsOf(contentOf(extensionIds.basicConstraints));
  if (caFlag?.tag === tags.boolean && caFlag.content[0] !== 0) return 'it is a CA certificate';

  const usages = contentOf(extensionIds.keyUsage)?.[1] ?? 0; // byte 0 counts the unused bits
  if ((usages & signingUsages) !== 0) return 'it has the key usage keyCertSign or cRLSign';

  const uris = elementsOf(contentOf(extensionIds.subjectAltName)).filter(({ tag }) => tag === tags.uri);
  if (uris.length !== 1) return `it has ${uris.length} URI names instead of one`;
  const uri = uris[0]?.content.toString('latin1') ?? '';
  return leafId.test(uri) ? undefined : 'its URI is not a well-formed SPIFFE ID with a path';
}

/** The encoded value of each extension, by its identifier (RFC 5280 section 4.1). */
function extensionsOf(der: Buffer): Map<string, Buffer> {
  const [certificate] = elementsOf(der);
  const [tbsCertificate] = elementsOf(certificate?.content);
  const field = elementsOf(tbsCertificate?.content).find(({ tag }) => tag === tags.extensions);
  const [list] = elementsOf(field?.content);
  const extensions = new Map<string, Buffer>();
  for (const extension of elementsOf(list?.content)) {
    const [id, ...rest] = elementsOf(extension.content);
    const value = rest.at(-1); // an optional flag `critical` precedes it
    if (id && value) extensions.set(id.content.toString('hex'), value.content);
  }
  return extensions;
}

/** Splits consecutive elements. @throws RangeError for an indefinite or excessive length */
function elementsOf(bytes: Buffer = Buffer.alloc(0)): DerElement[] {
  const elements: DerElement[] = [];
  let offset = 0;
  while (offset < bytes.length) {
    const lengthOctet = bytes.readUInt8(offset + 1);
    const isLongForm = lengthOctet >= 0x80;
    const lengthFieldBytes = isLongForm ? lengthOctet - 0x80 : 0;
    const start = offset + 2 + lengthFieldBytes;
    const end = start + (isLongForm ? bytes.readUIntBE(offset + 2, lengthFieldBytes) : lengthOctet);
    if (end > bytes.length) throw new RangeError('truncated DER element');
    elements.push({ tag: bytes.readUInt8(offset), content: bytes.subarray(start, end) });
    offset = end;
  }
  return elements;
}
