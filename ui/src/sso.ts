// Logs in at the cluster's OpenID Connect provider, with the authorization code flow and PKCE.
import { ask, setToken } from "./api.ts";

const pendingKey = "logship-login";

export interface Provider {
  authorizationEndpoint: string;
  clientId: string;
  scope: string;
}

/** What this tab remembers while the browser is at the provider. */
interface Pending {
  state: string;
  verifier: string;
  hash: string;
}

function base64Url(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");
}

function randomText(): string {
  return base64Url(crypto.getRandomValues(new Uint8Array(32)));
}

function redirectUri(): string {
  return location.origin + location.pathname;
}

export async function findProvider(): Promise<Provider | undefined> {
  const provider = await ask<Provider | Record<string, never>>("logship/login");
  return provider.authorizationEndpoint ? (provider as Provider) : undefined;
}

export async function goToProvider(provider: Provider): Promise<void> {
  const pending: Pending = { state: randomText(), verifier: randomText(), hash: location.hash };
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(pending.verifier));
  const url = new URL(provider.authorizationEndpoint);
  const params = {
    response_type: "code",
    client_id: provider.clientId,
    scope: provider.scope,
    redirect_uri: redirectUri(),
    state: pending.state,
    code_challenge: base64Url(new Uint8Array(digest)),
    code_challenge_method: "S256",
  };
  for (const [name, value] of Object.entries(params)) url.searchParams.set(name, value);
  sessionStorage.setItem(pendingKey, JSON.stringify(pending));
  location.assign(url);
}

/** If the provider has sent the browser back, stores the token and returns to the view that was asked for. */
export async function finishLogin(): Promise<void> {
  const response = new URLSearchParams(location.search);
  if (!response.has("state")) return;
  const pending = JSON.parse(sessionStorage.getItem(pendingKey) ?? "null") as Pending | null;
  sessionStorage.removeItem(pendingKey);
  history.replaceState(null, "", location.pathname + (pending?.hash ?? ""));
  // Otherwise a link could log its reader in as somebody else.
  if (pending?.state !== response.get("state")) throw new Error("This login did not start in this tab. Log in again.");
  const code = response.get("code");
  if (!code)
    throw new Error(
      `The identity provider rejected the login: ${response.get("error_description") ?? response.get("error")}`,
    );
  const body = { code, verifier: pending.verifier, redirectUri: redirectUri() };
  setToken((await ask<{ token: string }>("logship/login", { method: "POST", body })).token);
}
