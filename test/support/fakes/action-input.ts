/** One request after its checks, for `run` of an endpoint in lib/api/actions. */
export function inputOf<Params, Body>(params: Params, body: Body, signal = new AbortController().signal) {
  return { params, query: {}, body, signal };
}
