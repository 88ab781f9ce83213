using Microsoft.Extensions.Logging;

namespace Barnabas.Web;

/// <summary>Options for an HTTP server. Immutable.</summary>
public sealed record HttpServerOptions
{
    /// <summary>The server's name in log messages, such as "REST API".</summary>
    public required string Name { get; init; }

    /// <summary>The size limits and timeouts.</summary>
    public HttpLimits Limits { get; init; } = new();

    /// <summary>The log level of access log entries.</summary>
    public LogLevel RequestLevel { get; init; } = LogLevel.Information;
}
