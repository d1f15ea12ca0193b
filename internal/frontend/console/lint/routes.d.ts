// Derives from a method and a route what a request may contain, and what its response is.

declare namespace routes {
  interface Json<T> { content: { "application/json": T } }
  interface Returns<T> { responses: { 200: Json<T> } }

  type Public = import("./openapi.js").paths;
  type Entries = Public["/v1/accounts/{account}/entries"]["get"];

  /** A public GET route with further query parameters. */
  type Extended<R extends "/v1/transfers" | "/v1/holds" | "/v1/books/group", Q> = {
    get: Omit<Public[R]["get"], "parameters"> & { parameters: { query?: Public[R]["get"]["parameters"]["query"] & Q } };
  };

  /** The routes that are not in the OpenAPI document, in the form of those that are. */
  interface Private {
    "/console/login": {
      get: Returns<api.Holder>;
      post: Returns<{ key: string }> & { requestBody: Json<{ token: string }> };
    };
    "/console/logout": { post: Returns<unknown> };
    "/console/live": { get: Returns<api.Live> };
    "/console/activity": { get: Returns<api.Activities> & { parameters: { query?: { time_zone?: string } } } };
    "/console/owed": { get: Returns<api.Owed> & { parameters: { query?: { at?: string } } } };
    "/console/order": { get: Returns<api.PaymentSums> & { parameters: { query?: { payments?: string; payer?: string } } } };
    "/console/shop": { get: Returns<api.ShopSums> & { parameters: { query?: { time_zone?: string } } } };
    "/console/shop/{list}": {
      get: Returns<api.ShopPage> & { parameters: { path: { list: api.ShopList }; query?: { limit?: number; after?: string; allow_partial?: boolean } } };
    };
    "/console/statement/{account}": {
      get: Omit<Entries, "parameters"> & { parameters: { path: { account: string }; query?: Entries["parameters"]["query"] & { kind?: string; text?: string } } };
    };
    "/console/transfers": Extended<"/v1/transfers", { payee?: string }>;
    "/console/holds": Extended<"/v1/holds", { payee?: string }>;
    "/console/group": Extended<"/v1/books/group", { currency?: string; in_credit?: boolean; account_type?: string }>;
    "/console/zones": { get: Returns<Record<string, string | undefined>> };
    "/console/ranking": Public["/v1/accounts"];
    "/console/seen/{id}": { get: Returns<api.Seen> & { parameters: { path: { id: string } } } };
    "/console/in-doubt": { get: Returns<api.InDoubt> };
    "/demo": { get: Returns<api.Demo> & { parameters: { query?: { page?: "overview" } } } };
    "/demo/consensus": { get: Returns<api.Consensus> & { parameters: { query?: { action?: number } } } };
    "/demo/recording": { get: Returns<unknown> };
    "/demo/marketplace": { post: Returns<unknown> & { requestBody: Json<{ on: boolean }> } };
    "/demo/faults": { post: Returns<{ text: string }> & { requestBody: Json<{ line: string }> } };
  }

  type Paths = Public & Private;
  type Method = "GET" | "PUT" | "POST" | "PATCH" | "DELETE";

  /** The routes that answer a method with JSON. */
  type Route<M extends Method> = {
    [R in keyof Paths]: Paths[R] extends Record<Lowercase<M>, Returns<unknown>> ? R : never;
  }[keyof Paths];

  type Operation<M extends Method, R> =
    R extends keyof Paths ? Paths[R][Lowercase<M> & keyof Paths[R]] : never;

  /** The body of a successful response. */
  type Response<M extends Method, R> = Operation<M, R> extends Returns<infer T> ? T : never;

  /** An optional query parameter may also be null, which leaves it out. */
  type Nullable<Q> = { [K in keyof Q]: undefined extends Q[K] ? Q[K] | null : Q[K] };

  type PathOf<O> = O extends { parameters: { path: infer P } } ? { path: P } : unknown;
  type BodyOf<O> = O extends { requestBody: Json<infer B> } ? { body: B } : unknown;
  type QueryOf<O> =
    O extends { parameters: { query: infer Q } } ? { query: Nullable<Q> } :
    O extends { parameters: { query?: infer Q extends object } } ? { query?: Nullable<Q> } : unknown;

  /** The path parameters, query parameters and body of a request. */
  type Input<M extends Method, R> =
    object & PathOf<Operation<M, R>> & QueryOf<Operation<M, R>> & BodyOf<Operation<M, R>>;
  type Options<M extends Method, R> = Input<M, R> & { signal?: AbortSignal };

  /** The query parameters of a GET route. */
  type Query<R extends Route<"GET">> = Input<"GET", R> extends { query?: infer Q } ? Q : never;

  /** The names of the fields of Given, at any depth, that Wanted does not have. */
  type Excess<Given, Wanted> =
    Given extends AbortSignal ? never :
    Given extends readonly (infer Item)[] ? Excess<Item, Wanted[number & keyof Wanted]> :
    Given extends object ? {
      [K in keyof Given]-?: K extends keyof Wanted ? Excess<Given[K], NonNullable<Wanted[K]>> : K;
    }[keyof Given] : never;

  /**
   * Accepts Given unless it has a field that Wanted lacks. By itself, TypeScript reports such a
   * field only in an object literal, and not in a variable or a spread.
   */
  type Exact<Given, Wanted> = Given & NoInfer<
    [Excess<Given, Wanted>] extends [never] ? unknown : { unknownField: Excess<Given, Wanted> }>;

  /** The address of a checked request. Only prepare in api.js returns one. */
  type Address<T> = string & { readonly respondsWith: T };

  /** A checked request whose response is a T. */
  interface Prepared<M extends Method, T = unknown> { method: M; path: Address<T>; body?: object }
}
