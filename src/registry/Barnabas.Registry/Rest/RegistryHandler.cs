using Barnabas.Client.Memory;
using Barnabas.Registry.Rules;
using Barnabas.Registry.Security;
using Barnabas.Registry.State;
using Barnabas.Registry.Store;
using Barnabas.Schemas;
using Barnabas.Web;
using Barnabas.Web.Rest;
using Microsoft.Extensions.Logging;

namespace Barnabas.Registry.Rest;

/// <summary>Authenticates and routes requests, and returns every error as JSON. Thread-safe.</summary>
internal sealed class RegistryHandler : IHttpHandler
{
    private const string MediaType = "application/vnd.schemaregistry.v1+json";

    // A schema is held as JSON, as text, parsed and normalized. A small one is parsed too quickly for its memory to matter.
    private const int ParsedWeight = 16;
    private const int MaxUnclaimedBodyBytes = 64 * 1024;

    private static readonly string[] MediaTypes = [MediaType, "application/vnd.schemaregistry+json", "application/json"];

    private readonly RouteTable _routes = new();
    private readonly Authenticator? _authenticator;
    private readonly MemoryBudget _memory;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    public RegistryHandler(SchemaStore store, RegistryOptions options, MemoryBudget memory, TimeProvider time, ILogger logger)
    {
        (_authenticator, _memory, _time, _logger) = (options.Rest.Authenticator, memory, time, logger);
        new SchemaRoutes(store).Map(_routes);
        new SubjectRoutes(store).Map(_routes);
        new RegistrationRoutes(store, options).Map(_routes);
        new SettingRoutes(store, options).Map(_routes);
    }

    public HttpAnswer Refuse(HttpException error) => ToResponse(new RegistryException(error.Status, error.Message));

    public async Task<HttpAnswer> AnswerAsync(HttpRequest request, CancellationToken stop)
    {
        RestContext? context = null;
        try
        {
            var access = _authenticator is null ? SubjectAccess.Full : await _authenticator.AuthenticateAsync(request, stop);
            CheckContentType(request);
            context = CreateContext(request, access, stop);
            context.Response.ContentType = Negotiate(request.Header("Accept"));
            var bodyBytes = request.Body.Length;
            using var parsing = bodyBytes > MaxUnclaimedBodyBytes ? await RequestBudget.ClaimAsync(_memory, (long)ParsedWeight * bodyBytes, _time) : null;
            await _routes.DispatchAsync(context);
            return context.Response;
        }
        catch (Exception cause) when (Translate(cause) is { } error)
        {
            if (error.Status >= 500)
                RegistryLogMessages.RequestFailed(_logger, request.Method, request.Path, error.Message);
            var response = ToResponse(error.Redaction is var (subject, redacted) && !context!.Access().MayRead(subject) ? new(error.Code, redacted) : error);
            response.Allow = context?.Response.Allow;
            return response;
        }
    }

    private static RegistryException? Translate(Exception error) =>
        error switch
        {
            InvalidSchemaException or MissingReferenceException => RegistryException.InvalidSchema(error.Message),
            HttpException http => new RegistryException(http.Status, http.Message),
            _ => error as RegistryException,
        };

    // Clients select a context with the base URL /contexts/NAME. A base URL with a trailing slash makes some of them send two slashes.
    private static RestContext CreateContext(HttpRequest request, SubjectAccess access, CancellationToken stop)
    {
        var path = UrlText.Path(request.Path.StartsWith("//", StringComparison.Ordinal) ? request.Path[1..] : request.Path);
        var hasContext = path is ["contexts", _, _, ..];
        var context = new RestContext(request, hasContext ? path[2..] : path, stop) { Caller = access };
        context.Set(Requests.ContextParameter, hasContext ? Requests.ParseContext(path[1]) : SubjectNames.DefaultContext);
        return context;
    }

    private static void CheckContentType(HttpRequest request)
    {
        if (request.Body.IsEmpty)
            return;
        var type = request.Header("Content-Type")?.Split(';')[0].Trim().ToLowerInvariant();
        if (type is not (null or "application/octet-stream") && !MediaTypes.Contains(type))
            throw new RegistryException(415, "HTTP 415 Unsupported Media Type");
    }

    private static string Negotiate(string? accept) =>
        string.IsNullOrEmpty(accept)
            ? MediaType
            : Array.Find(MediaTypes, type => accept.Contains(type, StringComparison.OrdinalIgnoreCase))
                ?? (
                    accept.Split(',', StringSplitOptions.TrimEntries).Any(IsWildcard) ? MediaType : throw new RegistryException(406, "HTTP 406 Not Acceptable")
                );

    private static bool IsWildcard(string range) => range.StartsWith('*') || range.StartsWith("application/*", StringComparison.OrdinalIgnoreCase);

    private static HttpAnswer ToResponse(RegistryException error)
    {
        var response = new HttpAnswer { Status = error.Status, ContentType = MediaType };
        response.Body = JsonText.Object(json =>
        {
            json.WriteNumber("error_code", error.Code);
            json.WriteString("message", error.Message);
        });
        if (error.Status == 401)
            response.AddHeader("WWW-Authenticate", "Basic realm=\"SchemaRegistry\"");
        return response;
    }
}
