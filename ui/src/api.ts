// Requests to the master, or to `logship ui`, which passes them on with the user's credentials.

const root = new URL("../../", location.href);
const tokenKey = "logship-token";
const noAnswer = "No answer from the cluster. Retrying…";

let server = root.href; // as others reach it
let context = ""; // The kubeconfig context, which only `logship ui` knows.
let source = ""; // The name of the recorded cluster, once `logship ui` has passed a request to it.
let options: string | undefined; // The options with which `logship ui` reaches the cluster, quoted for a shell.
let lagSeconds: number | undefined;

export class Refusal extends Error {
  readonly status: number; // 0: there was no answer

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export function setToken(token: string): void {
  sessionStorage.setItem(tokenKey, token);
}

export function hasToken(): boolean {
  return sessionStorage.getItem(tokenKey) !== null;
}

export function forgetToken(): void {
  sessionStorage.removeItem(tokenKey);
}

/** Returns how far behind the master was at its last response, or undefined if it belongs to the leading site. */
export function standbyLag(): number | undefined {
  return lagSeconds;
}

export interface Question {
  method?: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  params?: Record<string, string | number | undefined>;
  body?: unknown;
  accept?: string;
  headers?: Record<string, string>;
  /** Lets the response hold the values of Secrets. Only a control in view/reveal.tsx may lead to this. */
  reveal?: boolean | undefined;
  signal?: AbortSignal;
}

function messageOf(text: string, response: Response): string {
  try {
    const status: unknown = JSON.parse(text);
    if (typeof status === "object" && status && "message" in status) return String(status.message);
  } catch {
    // not JSON: the text itself is the message
  }
  return text.slice(0, 500) || `${response.status} ${response.statusText}`;
}

function decodeName(header: string | null): string {
  return new URLSearchParams(`name=${header ?? ""}`).get("name") ?? ""; // This tolerates invalid UTF-8.
}

async function send(path: string, q: Question): Promise<Response> {
  const url = new URL(path, root);
  for (const [name, value] of Object.entries(q.params ?? {}))
    if (value !== undefined && value !== "") url.searchParams.set(name, String(value));
  const headers = new Headers({ ...q.headers, Accept: q.accept ?? "application/json" });
  if (!q.reveal) headers.set("Hide-Secrets", "true");
  const token = sessionStorage.getItem(tokenKey);
  if (token) headers.set("Authorization", `Bearer ${token}`);
  if (q.body !== undefined)
    headers.set("Content-Type", q.method === "PATCH" ? "application/merge-patch+json" : "application/json");
  const init: RequestInit = { method: q.method ?? "GET", headers, cache: "no-store", redirect: "error" };
  if (q.body !== undefined) init.body = JSON.stringify(q.body);
  if (q.signal) init.signal = q.signal;
  let response: Response;
  try {
    response = await fetch(url, init);
  } catch (error) {
    if (q.signal?.aborted) throw error;
    throw new Refusal(0, noAnswer);
  }
  const behind = response.headers.get("Logship-Server");
  const named = decodeName(response.headers.get("Logship-Context"));
  if (response.headers.has("Logship-Options")) options = decodeName(response.headers.get("Logship-Options"));
  if (behind && response.headers.has("Logship-Source")) {
    source = `${named} (${new URL(behind).host})`;
  } else {
    if (behind) server = `${behind}/`;
    context = named || context;
  }
  if (!response.ok) throw new Refusal(response.status, messageOf(await response.text(), response));
  const lag = response.headers.get("Logship-Lag-Seconds");
  lagSeconds = lag === null ? undefined : Number(lag);
  return response;
}

export async function ask<T>(path: string, q: Question = {}): Promise<T> {
  return (await send(path, q)).json() as Promise<T>;
}

export async function askText(path: string, q: Question = {}): Promise<string> {
  return (await send(path, q)).text();
}

/** Gives the text of an answer as it comes, until its end. */
export async function askStream(path: string, q: Question, take: (text: string) => void): Promise<void> {
  const reader = (await send(path, q)).body?.pipeThrough(new TextDecoderStream()).getReader();
  for (let piece = await reader?.read(); piece && !piece.done; piece = await reader?.read()) take(piece.value);
}

/** Browsers set no headers on a WebSocket, so the token is one of the protocols. */
export function openSocket(target: string, protocol: string): WebSocket {
  const url = new URL(target, root);
  url.protocol = url.protocol.replace("http", "ws");
  const token = btoa(sessionStorage.getItem(tokenKey) ?? "")
    .replaceAll("+", "-")
    .replaceAll("/", "_");
  const bearer = token ? [`base64url.bearer.authorization.k8s.io.${token.replaceAll("=", "")}`] : [];
  const socket = new WebSocket(url, [protocol, ...bearer]);
  socket.binaryType = "arraybuffer";
  return socket;
}

/** The page at the master, which others can open too; that of `logship ui` is only for this machine. */
export function publicAddress(): string {
  return new URL("logship/ui/", server).href;
}

/** Includes the address, because the contexts of different kubeconfigs often have the same name. */
export function clusterName(): string {
  const { host } = new URL(server);
  return context ? `${context} (${host})` : host;
}

/** Returns undefined unless `logship ui` serves the page. */
export function commandOptions(): string | undefined {
  return options;
}

export function sourceName(): string {
  return source;
}

export function isRefusal(error: unknown, ...statuses: number[]): boolean {
  return error instanceof Refusal && statuses.includes(error.status);
}

/** Is it worth asking again? */
export function isPassing(error: unknown): boolean {
  return error instanceof Refusal && (error.status === 0 || error.status === 429 || error.status >= 500);
}

/** Gives up after so many milliseconds: a master that has frozen never answers, nor does it refuse. */
export async function within<T>(ms: number, signal: AbortSignal, run: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const stop = new AbortController();
  const end = (): void => stop.abort();
  const timer = setTimeout(end, ms);
  signal.addEventListener("abort", end);
  try {
    return await run(stop.signal);
  } catch (error) {
    throw stop.signal.aborted && !signal.aborted ? new Refusal(0, noAnswer) : error;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", end);
  }
}

/** The path of a read, at a revision or now. */
export function at(revision: number | undefined, path: string): string {
  return revision === undefined ? path : `logship/at/${revision}/${path}`;
}
