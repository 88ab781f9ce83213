using System.IO.Pipelines;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Threading;
using Barnabas.Web;
using Barnabas.Web.Guard;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Pages;
using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Routes;

/// <summary>Handles the requests for one cluster. Rejects cross-site reads of the API, and enforces each route's permission before its handler runs.</summary>
/// <param name="routes">The routes.</param>
/// <param name="pages">The static files, which are public.</param>
/// <param name="sessions">The sessions.</param>
/// <param name="tokenOf">Reads the session cookie.</param>
/// <param name="isReadOnly">Whether write routes are rejected.</param>
/// <param name="guard">The server's guard, which has already checked the origin of a change.</param>
/// <param name="address">The base path.</param>
/// <param name="time">The clock.</param>
internal sealed class ConsoleHandler(
    IReadOnlyList<Route> routes,
    PageFolder pages,
    SessionStore sessions,
    Func<HttpRequest, string?> tokenOf,
    bool isReadOnly,
    RequestGuard guard,
    ConsoleAddress address,
    TimeProvider time
)
{
    private const string SessionClosed = "The session is no longer valid. Sign in again.";

    private static readonly TimeSpan PrerenderTimeout = TimeSpan.FromMilliseconds(300);

    /// <summary>Handles a request that <see cref="ClusterRouter"/> has accepted. Its path has no prefix.</summary>
    public async Task<HttpAnswer> HandleAsync(HttpRequest request, CancellationToken stop)
    {
        var isReading = request.Method is "GET" or "HEAD";
        if (!request.Path.StartsWith("/api/", StringComparison.Ordinal))
        {
            if (isReading && await PrerenderAsync(request, stop) is { } first)
                return first;
            if (isReading)
                return pages.Find(request.Path, request.Header("Accept-Encoding") ?? "", address.PrefixOf(request))
                    ?? ApiResults.Failed(404, "File not found.");
            var refused = ApiResults.Failed(405, "Only GET and HEAD are allowed.");
            refused.Allow = "GET, HEAD";
            return refused;
        }
        if (await guard.CheckOriginAsync(request) is { } rejection)
            return ApiResults.Failed(rejection.Status, rejection.Message);
        // Another site cannot send this content type without a CORS preflight, which is rejected.
        if (!request.Body.IsEmpty && !(request.Header("Content-Type") ?? "").StartsWith("application/json", StringComparison.OrdinalIgnoreCase))
            return ApiResults.Failed(415, "The request body must be JSON. Send Content-Type: application/json.");
        HttpAnswer response;
        try
        {
            response = await DispatchAsync(request, stop) ?? ApiResults.Failed(404, "The requested resource was not found in this cluster.");
        }
        catch (FormatException error)
        {
            response = ApiResults.Failed(400, error.Message);
        }
        catch (KafkaException error)
        {
            response = ApiResults.Failed(StatusOf(error), error.Message);
        }
        response.AddHeader("Cache-Control", "no-store");
        return response;
    }

    // Without a session, or if the cluster is slow, the browser gets the static page, which contains no data.
    private async Task<HttpAnswer?> PrerenderAsync(HttpRequest request, CancellationToken stop)
    {
        if (Route.Find(routes, request.Method, request.Path) is null)
            return null;
        using var timeout = new CancellationTokenSource(PrerenderTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        try
        {
            return await DispatchAsync(request, either.Token) is { Status: 200 } page ? page : null;
        }
        catch (Exception error) when (error is KafkaException or FormatException || (error is OperationCanceledException && timeout.IsCancellationRequested))
        {
            return null;
        }
    }

    private async Task<HttpAnswer?> DispatchAsync(HttpRequest request, CancellationToken stop)
    {
        var (route, segments) = Route.Find(routes, request.Method, request.Path) ?? (Unknown(request), []);
        if (request.Header(SlashEscaping.Header) is not null)
            segments = Array.ConvertAll(segments, SlashEscaping.Unescape);
        if (route.Permission == RoutePermission.Public)
            return await route.HandleAsync(new RouteContext(request, route, segments, null, stop) { Prefix = address.PrefixOf(request) });
        if (await sessions.FindAsync(tokenOf(request), route.Effect != RouteEffect.Read, stop) is not { } session)
            return ApiResults.Failed(401, "Sign in first.");
        if (isReadOnly && route.IsWrite(request))
            return ApiResults.Failed(403, "This console is read-only for this cluster.");
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, session.Closed);
        var context = new RouteContext(request, route, segments, session, either.Token) { Prefix = address.PrefixOf(request) };
        try
        {
            var response = await AuthorizeAndHandleAsync(context);
            if (response is { Status: < 300 } && route.IsWrite(request))
                await session.Cluster.Diagnoses.ClearAsync();
            if (response is { Stream: { } write } && sessions.RequiresSignIn)
                response.Stream = (output, aborted) => StreamAsync(context, write, response.ContentType == Events.ContentType, output, aborted);
            return response;
        }
        catch (Exception error)
            when (session.Closed.IsCancellationRequested && error is OperationCanceledException or ObjectDisposedException or KafkaException)
        {
            return ApiResults.Failed(401, Wording.Of(SessionClosed, context.IsKorean));
        }
    }

    // An unknown path is rejected like a known one, so that it reveals nothing without a session.
    private static Route Unknown(HttpRequest request) =>
        new(request.Method, "/", RoutePermission.SignedIn, request.Method is "GET" or "HEAD" ? RouteEffect.Read : RouteEffect.Write, _ =>
            Task.FromResult<HttpAnswer?>(null)
        );

    private static async Task<HttpAnswer?> AuthorizeAndHandleAsync(RouteContext context)
    {
        if (context.Route.Permission == RoutePermission.SignedIn)
            return await context.Route.HandleAsync(context);
        var operation = context.Route.Permission switch
        {
            RoutePermission.DescribeClusterConfigs => AclOperation.DescribeConfigs,
            RoutePermission.AlterClusterConfigs => AclOperation.AlterConfigs,
            _ => throw new InvalidOperationException($"The route {context.Route.Pattern} declares no permission."),
        };
        // Never cached, so that a changed ACL applies to the next request. Brokers report the operations only to a user with DESCRIBE.
        var cluster = await context.Clients.Admin.DescribeClusterAsync(includeAuthorizedOperations: true, cancellationToken: context.Stop);
        if (context.Clients.IsAllowed(cluster, operation))
            return await context.Route.HandleAsync(context with { ClusterId = cluster.ClusterId });
        var reason = Wording.Of("This operation requires these ACLs on the cluster:", context.IsKorean);
        return ApiResults.Failed(403, $"{reason} DESCRIBE, {AclNames.Operation(operation)}");
    }

    // A stream must not outlive its session.
    private async Task StreamAsync(
        RouteContext context,
        Func<PipeWriter, CancellationToken, Task> write,
        bool isEvents,
        PipeWriter output,
        CancellationToken stop
    )
    {
        var session = context.Session!;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, session.Closed);
        var invalid = sessions.WaitUntilInvalidAsync(session, either.Token);
        var writing = write(output, either.Token);
        await Task.WhenAny(writing, invalid);
        await either.CancelAsync();
        await Task.WhenAll(writing, invalid).Ended();
        var reason = invalid.Exception?.InnerException is KafkaException error ? error.Message : Wording.Of(SessionClosed, context.IsKorean);
        // A download is aborted by the exception, so that a truncated file does not look complete.
        if (!writing.IsCanceled || !isEvents || stop.IsCancellationRequested)
            await writing;
        else
            await Events.WriteFailureAsync(output, reason, stop);
    }

    private static int StatusOf(KafkaException error) =>
        error.ErrorCode switch
        {
            ErrorCode.TopicAuthorizationFailed
            or ErrorCode.GroupAuthorizationFailed
            or ErrorCode.ClusterAuthorizationFailed
            or ErrorCode.TransactionalIdAuthorizationFailed => 403,
            ErrorCode.UnknownTopicOrPartition or ErrorCode.GroupIdNotFound => 404,
            ErrorCode.TopicAlreadyExists or ErrorCode.NonEmptyGroup => 409,
            ErrorCode.ThrottlingQuotaExceeded => 429,
            ErrorCode.InvalidTopicException
            or ErrorCode.InvalidPartitions
            or ErrorCode.InvalidReplicationFactor
            or ErrorCode.InvalidConfig
            or ErrorCode.InvalidRequest
            or ErrorCode.PolicyViolation
            or ErrorCode.SecurityDisabled
            or ErrorCode.MessageTooLarge
            or ErrorCode.InvalidRecord => 400,
            _ => 502,
        };
}
