using System.Net;
using Barnabas.Transport;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Barnabas.Web;

/// <summary>Runs Kestrel on a transport without an ASP.NET Core host. Serves a node's metrics and a worker's REST API.</summary>
public sealed class HttpServer : IAsyncDisposable
{
    // Many clients read the response only after they have sent the whole body. HttpApplication therefore enforces the body limit, and Kestrel then
    // discards the rest of a rejected body, up to this size and for about five seconds.
    private const long MaxDrainBytes = 64 * 1024 * 1024;

    private readonly KestrelServer _kestrel;
    private readonly TimeSpan _shutdownTimeout;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stopping;
    private bool _isDisposed;

    private HttpServer(
        KestrelServer kestrel,
        IReadOnlyList<IPEndPoint> endPoints,
        TimeSpan shutdownTimeout,
        TimeProvider time,
        CancellationTokenSource stopping
    )
    {
        _kestrel = kestrel;
        _stopping = stopping;
        _shutdownTimeout = shutdownTimeout;
        _time = time;
        EndPoints = endPoints;
    }

    /// <summary>The bound endpoints, with the actual port if port 0 was requested.</summary>
    public IReadOnlyList<IPEndPoint> EndPoints { get; }

    /// <summary>Starts the server, which takes ownership of the listeners.</summary>
    /// <param name="listeners">The listeners, which also handle TLS.</param>
    /// <param name="handler">The request handler.</param>
    /// <param name="options">The server's name and limits.</param>
    /// <param name="time">The clock for the access log.</param>
    /// <param name="logger">The logger for the access log.</param>
    public static async Task<HttpServer> StartAsync(
        IReadOnlyList<ITransportListener> listeners,
        IHttpHandler handler,
        HttpServerOptions options,
        TimeProvider time,
        ILogger logger
    )
    {
        var limits = options.Limits;
        var settings = new KestrelServerOptions { AddServerHeader = false };
        settings.Limits.MaxRequestLineSize = limits.LineBytes;
        settings.Limits.MaxRequestHeadersTotalSize = limits.HeaderBytes;
        settings.Limits.MaxRequestHeaderCount = limits.Headers;
        settings.Limits.MaxRequestBodySize = limits.BodyBytes + MaxDrainBytes;
        settings.Limits.KeepAliveTimeout = limits.Idle;
        settings.Limits.RequestHeadersTimeout = limits.Head;
        foreach (var listener in listeners)
            settings.Listen(new BoundEndPoint(listener), endPoint => endPoint.Protocols = HttpProtocols.Http1);
        var kestrel = new KestrelServer(Options.Create(settings), new BoundListeners(options, time, logger), NullLoggerFactory.Instance);
        var stopping = new CancellationTokenSource();
        await kestrel.StartAsync(new HttpApplication(handler, options, time, logger, stopping.Token), CancellationToken.None);
        return new HttpServer(kestrel, [.. listeners.Select(listener => listener.LocalEndPoint)], limits.Stop, time, stopping);
    }

    /// <summary>Stops accepting connections, waits for in-flight requests up to the shutdown timeout, and closes the remaining connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        await _stopping.CancelAsync();
        using (var timeout = new CancellationTokenSource(_shutdownTimeout, _time))
            await _kestrel.StopAsync(timeout.Token);
        _kestrel.Dispose();
        _stopping.Dispose();
    }
}
