// Kubernetes' protocol v4.channel.k8s.io: the first byte of each message says what it is.

export const Channel = { input: 0, output: 1, status: 3, size: 4 } as const;

export function frame(channel: number, text: string): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(String.fromCharCode(channel) + text);
}

/** The Status with which a command ends, as a sentence. */
export function endingOf(status: string): string {
  let parsed: { status?: string; message?: string; details?: { causes?: { reason?: string; message?: string }[] } };
  try {
    parsed = JSON.parse(status) ?? {};
  } catch {
    return status;
  }
  if (parsed.status === "Success") return "The shell has ended.";
  const code = parsed.details?.causes?.find((cause) => cause.reason === "ExitCode")?.message;
  return code ? `The shell has ended with code ${code}.` : (parsed.message ?? status);
}
