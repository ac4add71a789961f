using Microsoft.AspNetCore.Routing.Matching;

namespace Paxos.AspNetCore.Http;

/// <summary>Writes the response and returns null, or returns the error.</summary>
internal delegate Task<Problem?> Handler(HttpContext context);

/// <summary>
/// Maps the endpoints of one path, and is their metadata. A request reaches only endpoints that have a resource, so each has an access rule.
/// </summary>
internal sealed class Resource
{
    private readonly RouteGroupBuilder endpoints;
    private readonly List<string> allowed = [];
    private Handler otherMethods;

    private Resource(IEndpointRouteBuilder app, string path, Rule rule, bool hasName)
    {
        (Path, Rule) = (path, rule);
        endpoints = app.MapGroup(IsPrefix ? path + "{**rest}" : path).WithMetadata(this);
        otherMethods = context =>
        {
            if (hasName)
                _ = RequestTarget.Name(context);
            return Task.FromResult<Problem?>(Problem.MethodNotAllowed(context.Request.Method, string.Join(", ", allowed)));
        };
        // The router's own 405 has no problem document, and would be sent before the access check.
        endpoints.Map("", Adapt(context => otherMethods(context)));
    }

    /// <summary>The whole path, or its prefix if it ends with a slash. <c>/</c> is a whole path.</summary>
    public string Path { get; }

    public Rule Rule { get; }

    public bool IsPrefix => Path is [_, .., '/'];

    /// <param name="hasName">The rest of the path is a key or a name. If it is invalid, every method returns 400.</param>
    public static Resource Map(IEndpointRouteBuilder app, string path, Rule rule, bool hasName = false) => new(app, path, rule, hasName);

    /// <summary>Returns null if no endpoint matches the request.</summary>
    public static Resource? Of(HttpContext context) => context.GetEndpoint()?.Metadata.GetMetadata<Resource>();

    /// <summary>Compares letter case and a trailing slash too, which the router ignores.</summary>
    public bool Matches(string path) => IsPrefix ? path.StartsWith(Path, StringComparison.Ordinal) : path == Path;

    public Resource GetAndHead(Handler handler, RequestInputs? inputs = null) => On(handler, inputs, HttpMethods.Get, HttpMethods.Head);

    public Resource Get(Handler handler) => On(handler, null, HttpMethods.Get);

    public Resource Put(Handler handler, RequestInputs? inputs = null) => On(handler, inputs, HttpMethods.Put);

    public Resource Post(Handler handler, RequestInputs? inputs = null) => On(handler, inputs, HttpMethods.Post);

    public Resource Delete(Handler handler, RequestInputs? inputs = null) => On(handler, inputs, HttpMethods.Delete);

    /// <summary>Handles the methods that would otherwise return 405.</summary>
    public void Otherwise(Handler handler) => otherMethods = handler;

    private Resource On(Handler handler, RequestInputs? inputs, params string[] methods)
    {
        inputs ??= RequestInputs.None;
        allowed.AddRange(methods);
        endpoints.MapMethods("", methods, Adapt(async context =>
        {
            await inputs.CheckAsync(context);
            return await handler(context);
        })).WithMetadata(inputs);
        return this;
    }

    // For any other type of delegate, ASP.NET Core would compile an expression tree.
    private static RequestDelegate Adapt(Handler handler) => async context =>
    {
        if (await handler(context) is { } problem)
            await problem.WriteAsync(context);
    };

    /// <summary>Makes the router match paths exactly. By default, it ignores case and a trailing slash.</summary>
    public sealed class ExactPathPolicy : MatcherPolicy, IEndpointSelectorPolicy
    {
        public override int Order => 0;

        public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) => true;

        public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
        {
            var path = httpContext.Request.Path.Value!;
            for (var i = 0; i < candidates.Count; i++)
            {
                if (candidates[i].Endpoint.Metadata.GetMetadata<Resource>()?.Matches(path) != true)
                    candidates.SetValidity(i, false);
            }
            return Task.CompletedTask;
        }
    }
}
