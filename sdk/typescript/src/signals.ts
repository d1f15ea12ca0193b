// Thousands of calls can share one signal. With a listener for each, Node would warn of a leak,
// and would search all of them whenever a call begins or ends.
const followers = new WeakMap<AbortSignal, Set<AbortController>>();

/** Makes a signal abort a controller, until the returned function is called. */
export function follow(signal: AbortSignal, controller: AbortController): () => void {
  const controllers = followers.get(signal) ?? new Set();
  followers.set(signal, controllers.add(controller));
  signal.addEventListener("abort", abortFollowers); // adding it again has no effect
  return () => {
    controllers.delete(controller);
    if (controllers.size === 0) signal.removeEventListener("abort", abortFollowers);
  };
}

function abortFollowers(this: AbortSignal): void {
  for (const controller of followers.get(this) ?? []) controller.abort(this.reason);
}
