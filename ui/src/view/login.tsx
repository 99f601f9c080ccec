import { useEffect, useState } from "preact/hooks";
import { isRefusal, setToken } from "../api.ts";
import { findProvider, goToProvider, type Provider } from "../sso.ts";

/** Offers the provider's login page, if the master has one. */
function SingleSignOn() {
  const [provider, setProvider] = useState<Provider>();
  const [failure, setFailure] = useState<Error>();
  useEffect(() => {
    findProvider().then(setProvider, (error: Error) => isRefusal(error, 503) && setFailure(error));
  }, []);
  if (failure) return <p class="quiet">Single sign-on is not available: {failure.message}</p>;
  return provider ? (
    <button type="button" class="primary" onClick={() => goToProvider(provider).catch(setFailure)}>
      Log in with single sign-on
    </button>
  ) : null;
}

/** On a master's own address, where nobody has logged in yet. */
export function Login({ problem, entered }: { problem: string; entered: () => void }) {
  const [text, setText] = useState("");
  const submit = (event: Event): void => {
    event.preventDefault();
    setToken(text.trim());
    entered();
  };
  return (
    <main class="login">
      <form onSubmit={submit}>
        <h1>Logship</h1>
        <SingleSignOn />
        <label for="token">Token</label>
        <input
          id="token"
          type="password"
          autocomplete="off"
          spellcheck={false}
          required
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
          aria-describedby="token-help"
        />
        {problem && (
          <p class="error" role="alert">
            {problem}
          </p>
        )}
        <button type="submit" class="primary">
          Log in
        </button>
        <p id="token-help" class="quiet">
          For example <code>kubectl create token NAME</code>. This tab keeps it until it is closed. With a kubeconfig,{" "}
          <code>logship ui</code> opens the web UI without a token.
        </p>
      </form>
    </main>
  );
}
