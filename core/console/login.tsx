import { useState } from "hono/jsx/dom";
import { errorText, logIn, settle } from "./agent.ts";

/** The login form, which takes an API token. */
export function Login({ onDone }: { onDone(): void }) {
  const [problem, setProblem] = useState("");
  const submit = (event: Event) => {
    event.preventDefault();
    const token = String(new FormData(event.target as HTMLFormElement).get("token")).trim();
    void settle(logIn(token), onDone, (thrown) => setProblem(errorText(thrown)));
  };
  return (
    <form onSubmit={submit}>
      <p>
        To create a token, run <code>baton token view</code> or <code>baton token operate</code> on this server.
      </p>
      <label>
        Token{" "}
        <input name="token" type="password" autocomplete="current-password" pattern="\s*[!-~]+\s*" required autofocus />
      </label>
      <p role="alert" class="refusal">{problem}</p>
      <button type="submit" class="primary">Log in</button>
    </form>
  );
}
