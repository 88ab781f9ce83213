using Barnabas.Protocol;
using Barnabas.Web;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Pages;
using Barnabas.WebConsole.Visitors;

namespace Barnabas.WebConsole.Routes;

/// <summary>Answers the pages' questions below <c>/api</c>, and gives out the pages themselves for all else. Keeps other sites out.</summary>
/// <param name="pages">The pages.</param>
/// <param name="visitors">Who looks.</param>
/// <param name="worker">Kafka Connect; null without.</param>
/// <param name="options">What the console is for.</param>
/// <param name="hosts">The names that browsers know this server by; null for any.</param>
/// <param name="cookie">The name of the cookie that knows a visitor again.</param>
internal sealed class ConsoleHandler(
    PageFolder pages, VisitorList visitors, ConnectWorker? worker, ConsoleOptions options, IReadOnlyCollection<string>? hosts, string cookie) : IHttpHandler
{
    // As many as a list's page has.
    private const int MostAtFirst = 100;

    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(300);

    private readonly Func<Asked, Task<HttpAnswer?>>[] _routes =
    [
        new ClusterRoutes(worker).AnswerAsync, new RecordRoutes().AnswerAsync, new TopicRoutes().AnswerAsync,
        new GroupRoutes(options.LockedRecords).AnswerAsync, new AccessRoutes().AnswerAsync, new ConnectRoutes(worker).AnswerAsync,
    ];

    public async Task<HttpAnswer> AnswerAsync(HttpRequest request, CancellationToken stop)
    {
        var answer = await ChooseAsync(request, stop);
        answer.AddHeader("X-Content-Type-Options", "nosniff");
        answer.AddHeader("Referrer-Policy", "no-referrer");
        answer.AddHeader("Cross-Origin-Resource-Policy", "same-origin");
        return answer;
    }

    public HttpAnswer Refuse(HttpException error) => Answers.Failed(error.Status, error.Message);

    private async Task<HttpAnswer> ChooseAsync(HttpRequest request, CancellationToken stop)
    {
        // Another site may give its own name the address of this machine: a browser then takes this console for a part of that site.
        if (hosts is not null && !hosts.Contains(HostOf(request.Header("Host") ?? ""), StringComparer.OrdinalIgnoreCase))
            return Answers.Failed(421, $"This console is known as {hosts.First()}, not by that name.");
        var isReading = request.Method is "GET" or "HEAD";
        if (!request.Path.StartsWith("/api/", StringComparison.Ordinal))
        {
            if (isReading && FirstView.IsFor(request.Path) && await FirstViewAsync(request, stop) is { } first) return first;
            if (isReading) return pages.Find(request.Path, request.Header("Accept-Encoding") ?? "") ?? Answers.Failed(404, "There is no such file.");
            var refused = Answers.Failed(405, "Only GET is served here.");
            refused.Allow = "GET, HEAD";
            return refused;
        }
        if (IsFromElsewhere(request)) return Answers.Failed(403, "Pages of other sites may not ask.");
        // A form of another site cannot send that without asking first, and is refused then.
        if (!request.Body.IsEmpty && !(request.Header("Content-Type") ?? "").StartsWith("application/json", StringComparison.OrdinalIgnoreCase))
            return Answers.Failed(415, "A body is JSON here: send Content-Type: application/json.");
        HttpAnswer answer;
        try
        {
            answer = await AskAsync(request, isReading, stop) ?? Answers.Failed(404, "There is no such thing in this cluster.");
        }
        catch (FormatException error)
        {
            answer = Answers.Failed(400, error.Message);
        }
        catch (KafkaException error)
        {
            answer = Answers.Failed(StatusOf(error), error.Message);
        }
        answer.AddHeader("Cache-Control", "no-store");
        return answer;
    }

    // Only what is there at once: a page that waits would be no help.
    private async Task<HttpAnswer?> FirstViewAsync(HttpRequest request, CancellationToken stop)
    {
        if (visitors.Find(CookieOf(request, cookie)) is not { } visitor) return null;
        try
        {
            var picture = await visitor.Watch.NowAsync(stop).WaitAsync(Patience, visitor.Time, stop);
            var language = CookieOf(request, "language") ?? request.Header("Accept-Language") ?? "";
            var query = new Query($"{request.Query}&most={MostAtFirst}");
            return pages.First(
                FirstView.Write(request.Path, query, picture, worker?.IsThere ?? false, language.StartsWith("ko", StringComparison.OrdinalIgnoreCase)));
        }
        catch (Exception error) when (error is KafkaException or TimeoutException)
        {
            return null;
        }
    }

    private async Task<HttpAnswer?> AskAsync(HttpRequest request, bool isReading, CancellationToken stop)
    {
        var names = request.Path["/api/".Length..].Split('/').Select(Uri.UnescapeDataString).ToArray();
        var token = CookieOf(request, cookie);
        if (names is ["session"]) return await SessionAsync(request, token, stop);
        if (visitors.Find(token) is not { } visitor) return Answers.Failed(401, "Sign in first.");
        if (options.IsReadOnly && !isReading && names is not ([.., "validate"] or ["groups", _, "offsets"]))
            return Answers.Failed(403, "This console was started with --read-only: it changes nothing.");
        var asked = new Asked(request, names, visitor, stop);
        if (options.IsReadOnly && names is ["groups", _, "offsets"] && !asked.Read(ConsoleJson.Default.GroupReset).IsPreview)
            return Answers.Failed(403, "This console was started with --read-only: it changes nothing.");
        foreach (var route in _routes)
        {
            if (await route(asked) is { } answer) return answer;
        }
        return null;
    }

    private async Task<HttpAnswer?> SessionAsync(HttpRequest request, string? token, CancellationToken stop)
    {
        if (request.Method == "POST")
        {
            if (!visitors.NeedsLogin) return Answers.Failed(400, "Nobody has to sign in here.");
            var login = new Asked(request, [], null!, stop).Read(ConsoleJson.Default.Login);
            if (await visitors.LogInAsync(login, stop) is not { } given) return Answers.Failed(401, "User or password is wrong.");
            return WithCookie(Answers.Json(new Session(login.User, true, options.IsReadOnly), ConsoleJson.Default.Session), given);
        }
        if (request.Method == "DELETE")
        {
            if (token is not null) await visitors.LogOutAsync(token);
            return WithCookie(Answers.Done(""), "; Max-Age=0");
        }
        return Answers.Json(new Session(visitors.Find(token)?.User, visitors.NeedsLogin, options.IsReadOnly), ConsoleJson.Default.Session);
    }

    private HttpAnswer WithCookie(HttpAnswer answer, string value)
    {
        answer.AddHeader("Set-Cookie", $"{cookie}={value}; Path=/; HttpOnly; SameSite=Strict");
        return answer;
    }

    private static string? CookieOf(HttpRequest request, string name) =>
        (request.Header("Cookie") ?? "").Split(';', ',').Select(part => part.Trim().Split('=', 2))
            .FirstOrDefault(part => part.Length == 2 && part[0] == name)?[1];

    // Browsers say it themselves; older ones name at least the site that a change comes from.
    private static bool IsFromElsewhere(HttpRequest request) => request.Header("Sec-Fetch-Site") is { } site
        ? site is not ("same-origin" or "none")
        : request.Header("Origin") is { } origin
        && !(Uri.TryCreate(origin, UriKind.Absolute, out var from) && from.Authority.Equals(request.Header("Host"), StringComparison.OrdinalIgnoreCase));

    private static int StatusOf(KafkaException error) => error.ErrorCode switch
    {
        ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed
            or ErrorCode.TransactionalIdAuthorizationFailed => 403,
        ErrorCode.UnknownTopicOrPartition or ErrorCode.GroupIdNotFound => 404,
        ErrorCode.TopicAlreadyExists or ErrorCode.NonEmptyGroup => 409,
        ErrorCode.InvalidTopicException or ErrorCode.InvalidPartitions or ErrorCode.InvalidReplicationFactor or ErrorCode.InvalidConfig
            or ErrorCode.InvalidRequest or ErrorCode.PolicyViolation
            or ErrorCode.SecurityDisabled or ErrorCode.MessageTooLarge or ErrorCode.InvalidRecord => 400,
        _ => 502,
    };

    private static string HostOf(string header) =>
        header.StartsWith('[') ? header[..(header.IndexOf(']', StringComparison.Ordinal) + 1)] : header.Split(':')[0];
}
