// The cluster that an undo or a restore writes to. On a recording, `logship ui` passes these requests to the source.
import { ask, commandOptions, isRefusal, type Question, sourceName } from "./api.ts";
import { visible } from "./model/change.ts";
import { type Doc, rebase } from "./model/document.ts";

/** This is empty for an ordinary cluster. */
export interface Destination {
  cluster?: string;
  user?: string;
  problem?: unknown; // Why nothing can be written.
}

type Review = { status?: { userInfo?: { username?: string } } };

let headers: Record<string, string> = {};

export function askCluster<T>(path: string, q: Question = {}): Promise<T> {
  return ask(path, { ...q, headers });
}

/** Call this with each plan, before any request for it. */
export async function openDestination(recorded: boolean | undefined): Promise<Destination> {
  if (!recorded) return {};
  headers = { "Logship-Source": "true" };
  let review: Review = {};
  try {
    review = await askCluster("apis/authentication.k8s.io/v1/selfsubjectreviews", { method: "POST", body: {} });
  } catch (problem) {
    if (!isRefusal(problem, 404)) return { problem }; // Kubernetes has this review since 1.28.
  }
  if (!sourceName()) return { problem: "that needs your own credentials. Run 'logship ui', or the command below" };
  return { cluster: visible(sourceName()), user: visible(review.status?.userInfo?.username ?? "") };
}

/** Completes a command of `past` as the command line does in its hints, so that it goes to the same history. */
export function pastCommand(words: string): string {
  const options = commandOptions();
  if (options !== undefined) return `logship past ${words}${options}`;
  // A recorder does not know where the user keeps its kubeconfig.
  return "Logship-Source" in headers
    ? `logship past ${words} --kubeconfig RECORDING/kubeconfig`
    : `kubectl past ${words}`;
}

/** Returns the body for the source's current version, or throws if more than the status has changed there. */
export async function rebaseOnSource(path: string, recorded: Doc, body: Doc): Promise<Doc> {
  // Any new version of a Secret is a change, and reading one would bring its values into the browser.
  return recorded.kind === "Secret" ? body : rebase(body, recorded, await askCluster<Doc>(path));
}
