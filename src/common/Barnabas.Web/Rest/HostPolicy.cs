using System.Net;
using Barnabas.Configuration;
using Microsoft.AspNetCore.Http;

namespace Barnabas.Web.Rest;

/// <summary>Checks the Host header to prevent DNS rebinding, in which a web page resolves its own name to a loopback address. Immutable.</summary>
/// <param name="Names">The configured host names. If there are any, every request is checked.</param>
internal sealed record HostPolicy(IReadOnlyList<string> Names)
{
    public const string Key = "barnabas.rest.allowed.hosts";

    private const string AnyHost = "*";
    private const int DefaultPort = 80;

    // Public DNS cannot serve these names. Containers reach the host's loopback interface through the last two.
    private static readonly string[] LocalNames = ["localhost", "host.docker.internal", "host.containers.internal"];

    /// <summary>The name under which the server's peers reach it, if any.</summary>
    public string? AdvertisedHost { get; init; }

    /// <summary>Whether a loopback server accepts any name with another port. Browsers send the real port, so this indicates a proxy.</summary>
    public bool TrustsProxies { get; init; }

    /// <exception cref="ConfigException">An entry is not a host name.</exception>
    public static HostPolicy Parse(IReadOnlyList<string> names) =>
        names.FirstOrDefault(name => name != AnyHost && Uri.CheckHostName(name) == UriHostNameType.Unknown) is { } invalid
            ? throw new ConfigException(Key, invalid, "Expected a host name without a scheme or port, or *")
            : new(names);

    /// <summary>Wraps the handler of the given listeners. HTTPS needs no check by default, because the certificate does not match a rebound name.</summary>
    public IHttpHandler Protect(IHttpHandler handler, IReadOnlyList<RestListener> listeners, IEnumerable<IPEndPoint> bound)
    {
        var ports = bound.Where((endPoint, index) => !listeners[index].IsTls && IPAddress.IsLoopback(endPoint.Address)).Select(local => local.Port).ToList();
        if (Names.Contains(AnyHost) || (Names.Count == 0 && ports.Count == 0))
            return handler;
        var checksAllPorts = Names.Count > 0 || (!TrustsProxies && ports.Count == listeners.Count);
        string?[] known = [.. LocalNames, .. Names, AdvertisedHost, .. listeners.Select(listener => listener.Host)];
        return new Filter(handler, host => IsKnown(host.Host, known) || !(checksAllPorts || ports.Contains(host.Port ?? DefaultPort)));
    }

    // Rebinding needs a name, so an IP address or a missing header is safe.
    private static bool IsKnown(string host, string?[] known) =>
        host.Length == 0
        || known.Contains(host, StringComparer.OrdinalIgnoreCase)
        || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
        || IPAddress.TryParse(host, out _);

    private sealed class Filter(IHttpHandler inner, Func<HostString, bool> allows) : IHttpHandler
    {
        public HttpAnswer Refuse(HttpException error) => inner.Refuse(error);

        public Task<HttpAnswer> AnswerAsync(HttpRequest request, CancellationToken stop) =>
            allows(new HostString(request.Header("Host")))
                ? inner.AnswerAsync(request, stop)
                : Task.FromResult(Refuse(new HttpException(421, $"This host name is not allowed. Use localhost or an IP address, or add the name to {Key}.")));
    }
}
